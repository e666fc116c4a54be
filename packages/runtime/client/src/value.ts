import { toUtf8 } from '@hypersync/base';
import { encodeWrite } from '@hypersync/network';

/** A value that an application can write: text, bytes, a `Value` it has read, or anything JSON-serializable. */
export type Writable = string | Uint8Array | Value | number | boolean | null | object;

/** Encodes a value: text as UTF-8, bytes unchanged, everything else as JSON. */
export function bytesOf(value: Writable): Uint8Array {
  if (value instanceof Value) return value.bytes; // Its JSON form would never equal the stored bytes.
  if (value instanceof Uint8Array) return value;
  return typeof value === 'string' ? textBytes(value) : toUtf8(JSON.stringify(value));
}

/** V8 keeps a typed array up to this size on its heap, which is much cheaper than what `TextEncoder` returns. */
const MAX_SHORT_BYTES = 64;

/** Encodes text as UTF-8. */
export function textBytes(text: string): Uint8Array {
  if (text.length > MAX_SHORT_BYTES) return toUtf8(text);
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit >= 0x80) return toUtf8(text);
    bytes[i] = unit;
  }
  return bytes;
}

/**
 * Returns the bytes that a total-order cluster decides for `propose(key, value, options)`, which `Written.certificate`
 * certifies.
 */
export function asDecided(
  key: string,
  value: Writable,
  options: { readonly expected?: Writable | undefined } = {},
): Uint8Array {
  return encodeWrite({ key, value: bytesOf(value), ...comparisonOf(options) }).slice();
}

/**
 * Encodes the `expected` option. An explicit undefined, as read from a missing key, means "no value". An absent
 * property means no comparison.
 */
export function comparisonOf(options: { readonly expected?: Writable | undefined }): {
  readonly expected?: Uint8Array | null;
} {
  if (!('expected' in options)) return {};
  return { expected: options.expected == null ? null : bytesOf(options.expected) };
}

/** A value read from the cluster. The application chooses how to decode it. */
export class Value {
  readonly bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  text(): string {
    return new TextDecoder().decode(this.bytes);
  }

  /** @throws SyntaxError if the value is not valid JSON. */
  json(): unknown {
    return JSON.parse(this.text());
  }
}
