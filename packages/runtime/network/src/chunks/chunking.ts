/**
 * @file Content-defined chunking with a gear hash, as in FastCDC. A boundary depends only on the bytes before it, so a
 * value yields nearly the same chunks in any message that contains it.
 */
import { createHash, hash } from 'node:crypto';

/** A range of a message. `end` is exclusive. */
export interface Range {
  readonly start: number;
  readonly end: number;
}

/** A range of a message, with the digest of its content. */
export interface Chunk extends Range {
  /** SHA-256, in hex. */
  readonly digest: string;
}

const MIN_CHUNK = 2 * 1024;
const MAX_CHUNK = 32 * 1024;
/** A boundary follows wherever these bits of the hash are zero, which is about every 4 KiB. */
const BOUNDARY_MASK = 0xfff0_0000;
/** The number of bytes on which the hash depends. */
const HASH_WINDOW = 32;

/** The table of the gear hash. It is derived from SHA-256, because all members need the same table. */
const GEAR = Int32Array.from({ length: 256 }, (_, byte) =>
  createHash('sha256').update(Uint8Array.of(byte)).digest().readInt32BE(),
);

/** Splits a message into chunks of 2 to 32 KiB. */
export function splitIntoChunks(bytes: Uint8Array): Chunk[] {
  const chunks: Chunk[] = [];
  for (let start = 0; start < bytes.length;) {
    const end = findBoundary(bytes, start);
    chunks.push({ start, end, digest: digestOf(bytes.subarray(start, end)) });
    start = end;
  }
  return chunks;
}

/** Returns the digest of a chunk: its SHA-256, in hex. */
export function digestOf(bytes: Uint8Array): string {
  return hash('sha256', bytes);
}

function findBoundary(bytes: Uint8Array, start: number): number {
  const earliest = start + MIN_CHUNK;
  const latest = Math.min(bytes.length, start + MAX_CHUNK);
  let rolling = 0;
  for (let at = earliest - HASH_WINDOW; at < latest; at++) {
    rolling = ((rolling << 1) + GEAR[bytes[at]!]!) | 0;
    if ((rolling & BOUNDARY_MASK) === 0 && at >= earliest) return at;
  }
  return latest;
}
