import type { DurableImage } from '@hypersync/interface';
import { giveBack } from '../../primitives/buffer-memory.ts';
import { readGroup, type WriteGroup } from './write-group.ts';

/** Where a value lies. Many share one piece of memory: one each would cost more than all the rest of a write. */
interface Place {
  readonly content: Uint8Array;
  readonly from: number;
  readonly to: number;
}

/** A group of nothing but new keys, in ascending order. */
interface Run {
  readonly content: Uint8Array;
  readonly first: string;
  readonly last: string;
  readonly bytes: number;
}

/** What a node's batches have come to: the keys that live, with their bytes. */
export class LiveImage {
  readonly #places = new Map<string, Place>();
  /**
   * What a log appends, ascending, and without places: most of it is dropped as a range before anybody asks for a key. No key is both here
   * and among the places.
   */
  #runs: Run[] = [];
  #bytes = 0;

  /** Of all keys (a byte a unit) and values. */
  get bytes(): number {
    return this.#bytes;
  }

  get size(): number {
    this.#placeRuns();
    return this.#places.size;
  }

  /** Takes the group's memory over, and holds it for as long as one of its values lives. */
  apply(group: WriteGroup): void {
    const run = this.#runOf(group);
    if (run === null) return this.#applyEach(group);
    this.#runs.push(run);
    this.#bytes += run.bytes;
  }

  /** Changes in between are allowed: what is new comes last, or not at all. */
  *entries(): Generator<readonly [string, Uint8Array]> {
    this.#placeRuns();
    for (const [key, place] of this.#places) yield [key, valueAt(place)];
  }

  /** Keys in UTF-16 order. */
  sorted(): DurableImage {
    return new Map([...this.entries()].sort(([a], [b]) => (a < b ? -1 : 1)));
  }

  /** Null unless the group can follow the runs; those that are in its way get their places. */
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

  /** Nobody has seen its memory. */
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
