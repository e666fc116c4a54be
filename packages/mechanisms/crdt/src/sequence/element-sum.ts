import { sha256, type ByteWriter } from '@hypersync/consensus-kit';
import type { Content } from './content.ts';
import type { ValueCursor } from './value-list.ts';

/** Four hash seeds that are specific to one sequence. */
export type Seeds = readonly [number, number, number, number];

/** The preceding visible element. At the start of a sequence, `author` is -1. */
export interface Predecessor {
  readonly author: number;
  readonly counter: number;
}

const TWO_32 = 0x1_0000_0000;

/**
 * An incremental digest of all sequences: the sum, over all visible elements, of a 128-bit hash of (sequence, dot,
 * value, dot of the preceding visible element). It covers both content and order. It is additive like AdHash (Bellare
 * and Micciancio 1997), but its hash is not cryptographic, so it detects only accidental divergence.
 */
export class ElementSum {
  readonly #sums = new Int32Array(4);

  /** Adds (`sign` 1) or subtracts (-1) the first `count` elements of a run whose first element follows `before`. */
  run(
    sign: 1 | -1,
    seeds: Seeds,
    author: number,
    start: number,
    content: Content,
    before: Predecessor,
    count: number = content.length,
  ): void {
    const cursor = typeof content === 'string' ? null : content.cursor();
    const sums = this.#sums;
    const by = scramble(author);
    for (let i = 0; i < count; i++) {
      const counter = start + i;
      const beforeCounter = i === 0 ? before.counter : counter - 1;
      // The mixer takes 32-bit words, so fold the high bits of both counters into `link`.
      const high = ((counter / TWO_32) << 11) ^ (beforeCounter / TWO_32);
      const link = scramble(Math.imul((i === 0 ? before.author : author) + 1, 0x85eb_ca6b) ^ high);
      const at = scramble(counter | 0);
      const after = scramble(beforeCounter | 0);
      const unit = typeof content === 'string' ? scramble(content.charCodeAt(i)) : 0;
      cursor?.next();
      for (let lane = 0; lane < 4; lane++) {
        const seed = seeds[lane]!;
        const value = cursor === null ? unit : scramble(hashValue(seed, cursor));
        const hash = finish(mix(mix(mix(mix(mix(seed, value), by), at), link), after));
        sums[lane] = sums[lane]! + Math.imul(sign, hash);
      }
    }
  }

  writeTo(writer: ByteWriter): void {
    for (const word of this.#sums) writer.u32(word >>> 0);
  }
}

/** Derives the seeds from the encoded address of a sequence. */
export function seedsOf(address: Uint8Array): Seeds {
  const digest = sha256(address);
  const word = (i: number): number =>
    (digest[i]! << 24) | (digest[i + 1]! << 16) | (digest[i + 2]! << 8) | digest[i + 3]!;
  return [word(0), word(4), word(8), word(12)];
}

/** `mix(hash, scramble(word))` is one round of MurmurHash3 (Appleby 2011). */
function scramble(word: number): number {
  const w = Math.imul(word, 0xcc9e_2d51);
  return Math.imul((w << 15) | (w >>> 17), 0x1b87_3593);
}

function mix(hash: number, scrambled: number): number {
  const h = hash ^ scrambled;
  return (Math.imul((h << 13) | (h >>> 19), 5) + 0xe654_6b64) | 0;
}

function finish(hash: number): number {
  let h = hash ^ (hash >>> 16);
  h = Math.imul(h, 0x85eb_ca6b);
  h ^= h >>> 13;
  h = Math.imul(h, 0xc2b2_ae35);
  return h ^ (h >>> 16);
}

function hashValue(seed: number, { bytes, from, to }: ValueCursor): number {
  let h = seed;
  for (let i = from; i < to; i++) h = mix(h, scramble(bytes[i]!));
  return mix(h, scramble(to - from));
}
