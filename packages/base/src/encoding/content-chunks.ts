/**
 * @file Content-defined chunking with a gear hash, as in FastCDC. A boundary depends only on the bytes before it, so
 * the same content yields nearly the same chunks wherever it stands.
 */
import { hash } from 'node:crypto';

/** The longest chunk is this many times the shortest. */
export const MAX_CHUNK_FACTOR = 16;
/** The number of bytes on which the hash depends. */
const HASH_WINDOW = 32;

/** The table of the gear hash. It is derived from SHA-256, because all members need the same table. */
const GEAR = Int32Array.from({ length: 256 }, (_, byte) => hash('sha256', Uint8Array.of(byte), 'buffer').readInt32BE());

/**
 * Returns the end of the chunk that begins at `start`.
 *
 * @param minBytes A power of two. Only the last chunk is shorter, and the average chunk is three times as long.
 */
export function chunkEnd(bytes: Uint8Array, start: number, minBytes: number): number {
  const earliest = start + minBytes;
  const latest = Math.min(bytes.length, start + MAX_CHUNK_FACTOR * minBytes);
  // A boundary follows wherever these upper bits of the hash are zero.
  const mask = -1 << Math.clz32(minBytes);
  let rolling = 0;
  for (let at = earliest - HASH_WINDOW; at < latest; at++) {
    rolling = ((rolling << 1) + GEAR[bytes[at]!]!) | 0;
    if ((rolling & mask) === 0 && at >= earliest) return at;
  }
  return latest;
}
