import type { IncomingHttpHeaders } from 'node:http';
import { brotliDecompressSync, gunzipSync, inflateRawSync, inflateSync, zstdDecompressSync } from 'node:zlib';
import { hasSystemCode } from '@hypersync/base/system-error';
import { broken, tooLarge } from './failures.ts';

type Decoder = (bytes: Uint8Array, options: { maxOutputLength: number }) => Uint8Array;

const DECODERS: ReadonlyMap<string, Decoder> = new Map<string, Decoder>([
  ['gzip', gunzipSync],
  ['x-gzip', gunzipSync],
  // Some servers send `deflate` without its zlib header, whose low four bits name compression method 8.
  ['deflate', (bytes, options) => (((bytes[0] ?? 0) & 0x0f) === 8 ? inflateSync : inflateRawSync)(bytes, options)],
  ['br', brotliDecompressSync],
  ['zstd', zstdDecompressSync],
]);

const MAX_CODINGS = 3;

/** Lists the content codings of a response in the order in which they were applied. Like npm, it skips unknown ones. */
export function codingsOf(headers: IncomingHttpHeaders): readonly string[] {
  const names = headers['content-encoding']?.toLowerCase().split(/\s*,\s*/) ?? [];
  return names.filter((name) => DECODERS.has(name)).slice(-MAX_CODINGS);
}

/** Returns how many bytes to accept on the wire for content of `size` bytes. Encoding enlarges compressed data. */
export function wireLimit(size: number, codings: readonly string[]): number {
  return codings.length === 0 ? size : size + Math.ceil(size / 8) + 1024;
}

/**
 * Removes the content codings from a body.
 * @throws HS-1008 if the content exceeds `maxBytes`, or HS-1407 if it cannot be decoded.
 */
export function decodeBody(body: Uint8Array, codings: readonly string[], maxBytes: number, url: URL): Uint8Array {
  if (codings.length === 0) return body;
  const options = { maxOutputLength: wireLimit(maxBytes, codings) };
  let content = body;
  try {
    for (const coding of codings.toReversed()) content = DECODERS.get(coding)?.(content, options) ?? content;
  } catch (thrown) {
    if (hasSystemCode(thrown, 'ERR_BUFFER_TOO_LARGE')) throw tooLarge(url, maxBytes);
    throw broken(url, `it is not valid ${codings.join(', ')} data`);
  }
  if (content.length > maxBytes) throw tooLarge(url, maxBytes);
  return new Uint8Array(content);
}
