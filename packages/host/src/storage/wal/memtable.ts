import type { DurableImage } from '@hypersync/interface';
import { giveBack } from '../../primitives/buffer-memory.ts';
import { readGroup, type WriteGroup } from './write-group.ts';

/** A value's range within a shared buffer. One buffer per value would cost more than the rest of a write. */
interface Place {
  readonly content: Uint8Array;
  readonly from: number;
  readonly to: number;
}

/** A write group that only puts new keys, in ascending order. */
interface Run {
  readonly content: Uint8Array;
  readonly first: string;
  readonly last: string;
  readonly bytes: number;
}

/** The in-memory table of the live keys and values, which results from applying all durable write groups. */
export class LiveImage {
  readonly #places = new Map<string, Place>();
  /**
   * Runs in ascending key order, whose keys are not indexed yet. Most are entries of a mechanism's log that a range
   * delete removes before any key is looked up. No key is both in a run and in the index.
   */
  #runs: Run[] = [];
  #bytes = 0;

  /** The total size of all keys (one byte per UTF-16 code unit) and values. */
  get bytes(): number {
    return this.#bytes;
  }

  get size(): number {
    this.#placeRuns();
    return this.#places.size;
  }

  /** Applies a write group. Takes ownership of its buffer, which stays alive as long as one of its values does. */
  apply(group: WriteGroup): void {
    const run = this.#runOf(group);
    if (run === null) return this.#applyEach(group);
    this.#runs.push(run);
    this.#bytes += run.bytes;
  }

  /** Iterates over the entries. The table may change meanwhile: new keys come last or not at all. */
  *entries(): Generator<readonly [string, Uint8Array]> {
    this.#placeRuns();
    for (const [key, place] of this.#places) yield [key, valueAt(place)];
  }

  /** Returns the entries with keys in UTF-16 order. */
  sorted(): DurableImage {
    return new Map([...this.entries()].sort(([a], [b]) => (a < b ? -1 : 1)));
  }

  /**
   * Returns the group as a run if it can be appended to the runs, otherwise null. If it is a run that is out of order,
   * the existing runs are indexed.
   */
  #runOf({ content, writes }: WriteGroup): Run | null {
    let first: string | null = null;
    let [last, bytes] = ['', 0];
    for (const write of writes) {
      if (write.op !== 'put' || write.key <= last || this.#places.has(write.key)) return null;
      first ??= write.key;
      last = write.key;
      bytes += last.length + write.to - write.from;
    }
    if (first === null) return null;
    if (first > (this.#runs.at(-1)?.last ?? '')) return { content, first, last, bytes };
    this.#placeRuns();
    return null;
  }

  #applyEach({ content, writes }: WriteGroup): void {
    for (const write of writes) {
      if (write.op === 'delete-range') {
        this.#deleteRange(write.from, write.to);
        continue;
      }
      const { key } = write;
      if (this.#runs.length > 0 && key >= this.#runs[0]!.first && key <= this.#runs.at(-1)!.last) this.#placeRuns();
      if (write.op === 'put') this.#put(key, { content, from: write.from, to: write.to });
      else this.#delete(key);
    }
  }

  #deleteRange(from: string, to: string): void {
    const kept: Run[] = [];
    for (const run of this.#runs.splice(0)) {
      if (run.last < from || run.first >= to) kept.push(run);
      else if (run.first >= from && run.last < to) this.#drop(run);
      else this.#place(run);
    }
    this.#runs = kept;
    for (const key of this.#places.keys()) if (key >= from && key < to) this.#delete(key);
  }

  /** Drops a run and frees its buffer, which is safe because no view of it has been handed out. */
  #drop({ content, bytes }: Run): void {
    this.#bytes -= bytes;
    giveBack(content);
  }

  #placeRuns(): void {
    for (const run of this.#runs.splice(0)) this.#place(run);
  }

  #place({ content, bytes }: Run): void {
    this.#bytes -= bytes;
    this.#applyEach(readGroup(content));
  }

  #put(key: string, place: Place): void {
    const before = this.#places.get(key);
    this.#bytes += lengthOf(place) - (before === undefined ? -key.length : lengthOf(before));
    this.#places.set(key, place);
  }

  #delete(key: string): void {
    const place = this.#places.get(key);
    if (place === undefined) return;
    this.#bytes -= key.length + lengthOf(place);
    this.#places.delete(key);
  }
}

const lengthOf = ({ from, to }: Place): number => to - from;
const valueAt = ({ content, from, to }: Place): Uint8Array => content.subarray(from, to);
