import { codes, fromUtf8, HyperSyncError, toUtf8 } from '@hypersync/base';

/** JSON form of bytes: a string if they are valid UTF-8, otherwise base64. */
export type JsonValueOfBytes = string | { readonly base64: string };

export function toJson(bytes: Uint8Array): JsonValueOfBytes {
  try {
    return fromUtf8(bytes);
  } catch {
    return { base64: Buffer.from(bytes).toString('base64') };
  }
}

/** @throws HS-2306 for a string that cannot be encoded as UTF-8. */
export function fromJson(value: JsonValueOfBytes): Uint8Array {
  if (typeof value !== 'string') return new Uint8Array(Buffer.from(value.base64, 'base64'));
  if (value.isWellFormed()) return toUtf8(value);
  throw new HyperSyncError(codes.invalidRequest, 'The value is not valid Unicode: it contains a lone surrogate.', {
    hint: 'Send binary data as {"base64": "..."}.',
  });
}
