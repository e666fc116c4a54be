import { inspect, type InspectOptions } from 'node:util';
import { isAnyArrayBuffer, isDataView, isUint8Array } from 'node:util/types';
import { bytesToJson, hasInexactNumber, toUtf8, type JsonBytes } from '@hypersync/base';
import { checkOptions } from '@hypersync/base/options';
import { encodeWrite } from '@hypersync/network';
import { invalidArgument } from './arguments/complaints.ts';
import { jsonText } from './arguments/json-text.ts';

/**
 * A value that an application can write: text, bytes, a `Value` it has read, or data that JSON represents. Any other
 * object, such as a Map or a promise, is refused with HS-2406.
 */
export type Writable = string | Uint8Array | Value | number | boolean | null | object;

/** Marks a `Value`, also one from another copy of this library, which `instanceof` would miss. */
const IS_VALUE = Symbol.for('hypersync.Value');

export function isValue(value: unknown): value is Value {
  return typeof value === 'object' && value !== null && IS_VALUE in value;
}

/**
 * Encodes a value: text as UTF-8, bytes unchanged, everything else as JSON.
 * @throws HS-2406 if the bytes would not represent the value.
 */
export function bytesOf(value: Writable): Uint8Array {
  if (typeof value === 'string') {
    if (value.isWellFormed()) return textBytes(value);
    const message = 'The value is not valid Unicode: it contains a lone surrogate, which UTF-8 cannot represent.';
    throw invalidArgument(message, 'Cut text between characters, or replace the surrogate with toWellFormed().');
  }
  if (value === OMITTED_VALUE)
    throw invalidArgument('The entry was listed with keysOnly, so it has no value.', 'List it without keysOnly.');
  if (isValue(value)) return value.bytes;
  if (value instanceof Uint8Array && value.length > 0) return value;
  if (isAnyArrayBuffer(value)) return viewOf(value);
  if (isUint8Array(value) || isDataView(value)) return viewOf(value.buffer, value);
  if (typeof value === 'object' && value !== null) refuseReadResult(value);
  return toUtf8(jsonText(value));
}

/** Refuses the objects in which a read returns values, because JSON would store them in place of the value. */
function refuseReadResult(object: object): void {
  const { key, purpose, value, values, position, 0: first } = object as Readonly<Record<string, unknown>>;
  const isEntry = isValue(value) && (isValue(key) || (purpose !== undefined && 'writtenAt' in object));
  if (isEntry || (Array.isArray(values) && values.every(isValue) && position !== undefined))
    throw invalidArgument('The whole result of a read is not a value.', 'Pass its property value.');
  if (isValue(first) && !Array.isArray(object))
    throw invalidArgument(
      'The value is a spread array of Value objects.',
      'The function of update receives an array. Decode its element, as in ([value]) => ({ ...value?.json() }).',
    );
}

/**
 * Returns a Uint8Array of this realm, as the encoders need. A buffer that has been transferred to another thread looks
 * empty, and fails only here.
 */
function viewOf(buffer: ArrayBufferLike, part?: ArrayBufferView): Uint8Array {
  try {
    return new Uint8Array(buffer, part?.byteOffset, part?.byteLength);
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    throw invalidArgument('The buffer of the value is detached.', 'Write it before you transfer it, or write a copy.');
  }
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
  checkOptions('asDecided', options, { expected: 'any' });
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

const DECODER = new TextDecoder('utf-8', { ignoreBOM: true });

/** A value read from the cluster. The application chooses how to decode it. */
export class Value {
  readonly bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  /** Decodes the value as UTF-8. Invalid sequences become U+FFFD. */
  text(): string {
    return DECODER.decode(this.bytes);
  }

  /** @throws SyntaxError if the value is not valid JSON, and HS-2406 if parsing would change one of its numbers. */
  json(): unknown;
  /** Like `json()`, with a type that the caller asserts. The value is not checked against it. */
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters
  json<T>(): T;
  json(): unknown {
    const parsed: unknown = JSON.parse(this.text().replace(/^\uFEFF/, ''));
    if (!hasInexactNumber(this.bytes)) return parsed;
    throw invalidArgument(
      'The value contains a number that JavaScript would round to another one.',
      'Read it with text(), and use a parser that keeps such numbers. Or store the number as a string.',
    );
  }

  toString(): string {
    return this.text();
  }

  /** Returns the text, or `{ base64 }` if the bytes are not UTF-8. */
  toJSON(): JsonBytes {
    return bytesToJson(this.bytes);
  }

  /** @internal */
  [inspect.custom](_depth: number, options: InspectOptions): string {
    return `Value(${inspect(this.toJSON(), options)})`;
  }

  /** @internal */
  get [IS_VALUE](): true {
    return true;
  }
}

/** The empty value of an entry that was listed with `keysOnly`. It cannot be written or compared. */
export const OMITTED_VALUE: Value = new Value(new Uint8Array());
