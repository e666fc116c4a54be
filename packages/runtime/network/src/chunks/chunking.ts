/** @file Splits messages by their content, so that a value yields nearly the same chunks in any message. */
import { hash } from 'node:crypto';
import { chunkEnd } from '@hypersync/base/content-chunks';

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

/** Splits a message into chunks of 2 to 32 KiB. */
export function splitIntoChunks(bytes: Uint8Array): Chunk[] {
  const chunks: Chunk[] = [];
  for (let start = 0; start < bytes.length;) {
    const end = chunkEnd(bytes, start, MIN_CHUNK);
    chunks.push({ start, end, digest: digestOf(bytes.subarray(start, end)) });
    start = end;
  }
  return chunks;
}

/** Returns the digest of a chunk: its SHA-256, in hex. */
export function digestOf(bytes: Uint8Array): string {
  return hash('sha256', bytes);
}
