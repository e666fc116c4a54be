import { codes, fromUtf8, HyperSyncError, toUtf8 } from '@hypersync/base';

/** Bytes in JSON: text where they are UTF-8, which is also how they came in; else base64. */
export type JsonValueOfBytes = string | { readonly base64: string };

export function toJson(bytes: Uint8Array): JsonValueOfBytes {
  try {
    return fromUtf8(bytes);
  } catch {
    return { base64: Buffer.from(bytes).toString('base64') };
  }
}

/** Throws HS-2306 for text that no bytes stand for. */
export function fromJson(value: JsonValueOfBytes): Uint8Array {
  if (typeof value !== 'string') return new Uint8Array(Buffer.from(value.base64, 'base64'));
  if (value.isWellFormed()) return toUtf8(value);
  throw new HyperSyncError(codes.invalidRequest, 'The value has a lone surrogate: it is no text.', {
    hint: 'Send bytes as {"base64": "..."}.',
  });
}
