/** @file The encoding of `offer` and `held` in a frame. peer.proto describes both. */
import type { Chunk } from './chunking.ts';

/** Consecutive chunks of the message that a lane is sending. */
export interface Offer {
  /** How long the receiver may delay its answer while another peer is sending some of the chunks. */
  readonly patienceMs: number;
  readonly chunks: readonly Chunk[];
}

/** Keeps an offer within a frame. A message of the largest size has about 700 chunks. */
export const MAX_OFFERED_CHUNKS = 1024;
/** The longest that a receiver may delay its answer to an offer. */
export const MAX_PATIENCE_MS = 60_000;

const HEADER_BYTES = 6;
const ENTRY_BYTES = 34;

/** Encodes the field `offer`. */
export function encodeOffer({ patienceMs, chunks }: Offer): Uint8Array {
  const bytes = Buffer.alloc(HEADER_BYTES + chunks.length * ENTRY_BYTES);
  bytes.writeUInt16BE(patienceMs, 0);
  bytes.writeUInt32BE(chunks[0]?.start ?? 0, 2);
  for (const [i, { start, end, digest }] of chunks.entries()) {
    const at = HEADER_BYTES + i * ENTRY_BYTES;
    bytes.writeUInt16BE(end - start, at);
    bytes.write(digest, at + 2, 'hex');
  }
  return bytes;
}

/** Decodes the field `offer`. Returns null if it is malformed or empty. */
export function decodeOffer(encoded: Uint8Array): Offer | null {
  const count = (encoded.length - HEADER_BYTES) / ENTRY_BYTES;
  if (!Number.isInteger(count) || count < 1 || count > MAX_OFFERED_CHUNKS) return null;
  const bytes = Buffer.from(encoded.buffer, encoded.byteOffset, encoded.length);
  const chunks: Chunk[] = [];
  let start = bytes.readUInt32BE(2);
  for (let at = HEADER_BYTES; at < bytes.length; at += ENTRY_BYTES) {
    const end = start + bytes.readUInt16BE(at);
    chunks.push({ start, end, digest: bytes.toString('hex', at + 2, at + ENTRY_BYTES) });
    start = end;
  }
  return { patienceMs: Math.min(MAX_PATIENCE_MS, bytes.readUInt16BE(0)), chunks };
}

/** Encodes the field `held`, which has one bit for each offered chunk. */
export function encodeHeld(isHeld: readonly boolean[]): Uint8Array {
  const bits = new Uint8Array(Math.ceil(isHeld.length / 8));
  for (const [i, held] of isHeld.entries()) if (held) bits[i >> 3]! |= 1 << (i & 7);
  return bits;
}

/** Returns the offered chunks that the receiver holds. Missing bits count as zero. */
export function decodeHeld(bits: Uint8Array, offered: readonly Chunk[]): Chunk[] {
  return offered.filter((_, i) => ((bits[i >> 3] ?? 0) & (1 << (i & 7))) !== 0);
}
