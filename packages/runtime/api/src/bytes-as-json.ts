import { isUtf8 } from 'node:buffer';
import { bytesToJson, codes, HyperSyncError, LIMITS, toUtf8, type JsonBytes, type JsonValue } from '@hypersync/base';

/**
 * Length up to which a string is returned however many escapes it needs. With this bound, a request has room for any
 * returned value, both as the new and as the expected one.
 */
const ESCAPED_BYTES = LIMITS.requestBytes / 4;

/** The longest JSON escape, such as `\u0000`, in bytes. */
const ESCAPE_BYTES = 6;
/** What each byte of UTF-8 takes in a JSON string. */
const BYTE_LENGTHS = Uint8Array.from(
  { length: 256 },
  (_, byte) => JSON.stringify(String.fromCharCode(byte)).length - 2,
);

/** Returns the JSON form of a value. Text that escaping would make too long to send back is returned as base64. */
export function toJson(bytes: Uint8Array): JsonBytes {
  if (ESCAPE_BYTES * bytes.length <= ESCAPED_BYTES) return bytesToJson(bytes);
  const maxLength = Math.max(ESCAPED_BYTES, 4 * Math.ceil(bytes.length / 3));
  if (isUtf8(bytes) && quotedLength(bytes) <= maxLength) return bytesToJson(bytes);
  return { base64: Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64') };
}

/** Returns the size of UTF-8 text as a JSON string, without building that. */
function quotedLength(text: Uint8Array): number {
  let length = 2;
  for (let at = 0; at < text.length; at++) length += BYTE_LENGTHS[text[at]!]!;
  return length;
}

/**
 * Returns the bytes of a value in a request: a string as UTF-8, `{"base64": "..."}` decoded, and anything else as
 * compact JSON text.
 *
 * @param path The value's place in the request body, for error messages.
 * @throws HS-2306 if the bytes would not be exactly what the client sent.
 */
export function fromJson(value: NonNullable<JsonValue>, path: string): Uint8Array {
  if (typeof value === 'string') {
    if (value.isWellFormed()) return toUtf8(value);
    throw invalid(path, 'is not valid Unicode: it contains a lone surrogate', 'Send binary data as {"base64": "..."}.');
  }
  if (typeof value === 'object' && 'base64' in value && Object.keys(value).length === 1)
    return fromBase64(value['base64'], `${path}.base64`);
  return toUtf8(JSON.stringify(value, (_name, inner: unknown) => exact(inner, path)));
}

/** Decodes base64, with or without padding. `Buffer` alone would skip whatever it does not understand. */
function fromBase64(text: unknown, path: string): Uint8Array {
  const bytes = Buffer.from(typeof text === 'string' ? text : '', 'base64');
  const padded = bytes.toString('base64');
  if (text === padded || text === padded.replace(/={1,2}$/, '')) return new Uint8Array(bytes);
  throw invalid(path, 'is not valid base64', 'Use the standard alphabet of RFC 4648, without spaces or line breaks.');
}

/** Rejects a number whose digits parsing may have changed. */
function exact(value: unknown, path: string): unknown {
  if (typeof value !== 'number' || Math.abs(value) <= Number.MAX_SAFE_INTEGER) return value;
  throw invalid(
    path,
    `contains a number beyond ±${Number.MAX_SAFE_INTEGER}, which cannot be stored exactly`,
    'Send the number, or the whole JSON text, as a string.',
  );
}

function invalid(path: string, problem: string, hint: string): HyperSyncError {
  return new HyperSyncError(codes.invalidRequest, `The request body: ${path} ${problem}.`, { hint, details: { path } });
}
