/** @file Sorts entries in steps, without holding their values. */
import type { Entry, EntrySource } from './wire.ts';

const STEP_MS = 2;
/** The clock is read once in this many comparisons. */
const CLOCK_INTERVAL = 8;

/** Returns the numbers from 0 to `count` - 1 in order, with a stable merge sort that pauses between short steps. */
export function* sortedIndexes(count: number, compare: (a: number, b: number) => number): Generator<void, Uint32Array> {
  let from = new Uint32Array(count).map((_, index) => index);
  let to = new Uint32Array(count);
  let pauseAt = performance.now() + STEP_MS;
  for (let width = 1; width < count; width *= 2) {
    for (let start = 0; start < count; start += 2 * width) {
      const middle = Math.min(start + width, count);
      const end = Math.min(middle + width, count);
      for (let at = start, left = start, right = middle; at < end; at++) {
        const takesLeft = right === end || (left < middle && compare(from[left]!, from[right]!) <= 0);
        to[at] = from[takesLeft ? left++ : right++]!;
        if (at % CLOCK_INTERVAL !== 0 || performance.now() < pauseAt) continue;
        yield;
        pauseAt = performance.now() + STEP_MS;
      }
    }
    [from, to] = [to, from];
  }
  return from;
}

/** The bytes at the start of a value that fit into a number. */
const RANK_BYTES = 6;
/** The bytes at the start of a value that are cached, because they decide most comparisons. */
const START_BYTES = 256;
const CACHED_VALUES = 16_384;
/** An upper bound on the memory for a cached start with a key of ordinary length. */
const CACHED_VALUE_BYTES = 1024;
const MAX_READ_BYTES = 256 * 1024;

/** Compares values, and reads only as much of each value as the comparison needs. */
export class ValueOrder {
  readonly #source: EntrySource;
  readonly #cache = new Map<number, { readonly entry: Entry; readonly start: Uint8Array }>();

  constructor(source: EntrySource) {
    this.#source = source;
  }

  /** Returns the memory that comparing this many values takes. */
  static memoryFor(count: number): number {
    return Math.min(count, CACHED_VALUES) * CACHED_VALUE_BYTES;
  }

  /** Returns a number that orders values by their first bytes. Values with the same rank need `compare`. */
  static rankOf(source: EntrySource, entry: Entry): number {
    const start = Buffer.alloc(RANK_BYTES);
    start.set(source.readValue(entry, 0, Math.min(entry.size, RANK_BYTES)));
    return start.readUIntBE(0, RANK_BYTES);
  }

  compare(first: number, second: number): number {
    const a = this.#load(first);
    const b = this.#load(second);
    const common = Math.min(a.entry.size, b.entry.size);
    let order = Buffer.compare(a.start, b.start);
    for (let at = START_BYTES; order === 0 && at < common;) {
      const length = Math.min(common - at, 8 * at, MAX_READ_BYTES);
      order = Buffer.compare(this.#source.readValue(a.entry, at, length), this.#source.readValue(b.entry, at, length));
      at += length;
    }
    return order || a.entry.size - b.entry.size;
  }

  clear(): void {
    this.#cache.clear();
  }

  #load(locator: number): { readonly entry: Entry; readonly start: Uint8Array } {
    let loaded = this.#cache.get(locator);
    if (loaded !== undefined) return loaded;
    const entry = this.#source.entryAt(locator);
    loaded = { entry, start: new Uint8Array(this.#source.readValue(entry, 0, Math.min(entry.size, START_BYTES))) };
    if (this.#cache.size === CACHED_VALUES) this.clear();
    this.#cache.set(locator, loaded);
    return loaded;
  }
}
