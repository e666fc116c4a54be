import { toUtf8 } from '@hypersync/base';
import { encodeWrite } from '@hypersync/network';

/** What an application may write: text, bytes, a value that it has read, or anything that JSON can say. */
export type Writable = string | Uint8Array | Value | number | boolean | null | object;

/** Text as it is, bytes as they are, everything else as JSON. */
export function bytesOf(value: Writable): Uint8Array {
  if (value instanceof Value) return value.bytes; // as JSON it would never be what the key holds
  if (value instanceof Uint8Array) return value;
  return toUtf8(typeof value === 'string' ? value : JSON.stringify(value));
}

/**
 * What a cluster with one order of all operations decides for `propose(key, value, options)`: the bytes that `Written.certificate` is about.
 */
export function asDecided(
  key: string,
  value: Writable,
  options: { readonly expected?: Writable | undefined } = {},
): Uint8Array {
  return encodeWrite({ key, value: bytesOf(value), ...comparisonOf(options) }).slice();
}

/** Given as undefined, `expected` means what a read says of a key that holds nothing; not given, that nothing is compared. */
export function comparisonOf(options: { readonly expected?: Writable | undefined }): {
  readonly expected?: Uint8Array | null;
} {
  if (!('expected' in options)) return {};
  return { expected: options.expected == null ? null : bytesOf(options.expected) };
}

/** A value out of the cluster. Only its reader knows what it is. */
export class Value {
  readonly bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  text(): string {
    return new TextDecoder().decode(this.bytes);
  }

  /** Throws SyntaxError for what is no JSON. */
  json(): unknown {
    return JSON.parse(this.text());
  }
}
