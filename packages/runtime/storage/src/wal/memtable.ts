import { freeBuffer } from '@hypersync/base/buffer-memory';
import type { DurableImage } from '@hypersync/interface';
import { readGroup, type WriteGroup } from './write-group.ts';

/** From this size on, values are copied out of their group, so that a small value cannot keep a large buffer alive. */
const LARGE_VALUE_BYTES = 32 * 1024;

/** A value's range within a shared buffer. One buffer per value would cost more than the rest of a write. */
interface ValueRef {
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
export class Memtable {
  readonly #index = new Map<string, ValueRef>();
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
    this.#indexRuns();
    return this.#index.size;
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
    this.#indexRuns();
    for (const [key, ref] of this.#index) yield [key, valueAt(ref)];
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
    let last = '';
    let bytes = 0;
    for (const write of writes) {
      if (write.op !== 'put' || write.key <= last || this.#index.has(write.key)) return null;
      first ??= write.key;
      last = write.key;
      bytes += last.length + write.to - write.from;
    }
    if (first === null) return null;
    if (first > (this.#runs.at(-1)?.last ?? '')) return { content, first, last, bytes };
    this.#indexRuns();
    return null;
  }

  #applyEach({ content, writes }: WriteGroup): void {
    const hasLargeValue = writes.some((write) => write.op === 'put' && write.to - write.from >= LARGE_VALUE_BYTES);
    const refTo = hasLargeValue ? separateRef : sharedRef;
    for (const write of writes) {
      if (write.op === 'delete-range') {
        this.#deleteRange(write.from, write.to);
        continue;
      }
      const { key } = write;
      if (this.#runs.length > 0 && key >= this.#runs[0]!.first && key <= this.#runs.at(-1)!.last) this.#indexRuns();
      if (write.op === 'put') this.#put(key, refTo(content, write.from, write.to));
      else this.#delete(key);
    }
  }

  #deleteRange(from: string, to: string): void {
    const kept: Run[] = [];
    for (const run of this.#runs.splice(0)) {
      if (run.last < from || run.first >= to) kept.push(run);
      else if (run.first >= from && run.last < to) this.#drop(run);
      else this.#indexRun(run);
    }
    this.#runs = kept;
    for (const key of this.#index.keys()) if (key >= from && key < to) this.#delete(key);
  }

  /** Drops a run and frees its buffer, which is safe because no view of it has been handed out. */
  #drop({ content, bytes }: Run): void {
    this.#bytes -= bytes;
    freeBuffer(content);
  }

  #indexRuns(): void {
    for (const run of this.#runs.splice(0)) this.#indexRun(run);
  }

  #indexRun({ content, bytes }: Run): void {
    this.#bytes -= bytes;
    this.#applyEach(readGroup(content));
  }

  #put(key: string, ref: ValueRef): void {
    const before = this.#index.get(key);
    this.#bytes += lengthOf(ref) - (before === undefined ? -key.length : lengthOf(before));
    this.#index.set(key, ref);
  }

  #delete(key: string): void {
    const ref = this.#index.get(key);
    if (ref === undefined) return;
    this.#bytes -= key.length + lengthOf(ref);
    this.#index.delete(key);
  }
}

const sharedRef = (content: Uint8Array, from: number, to: number): ValueRef => ({ content, from, to });

/** Copies a value unless it takes most of its buffer. */
function separateRef(content: Uint8Array, from: number, to: number): ValueRef {
  if (to - from >= 0.9 * content.length) return sharedRef(content, from, to);
  return sharedRef(new Uint8Array(content.subarray(from, to)), 0, to - from);
}

const lengthOf = ({ from, to }: ValueRef): number => to - from;
const valueAt = ({ content, from, to }: ValueRef): Uint8Array => content.subarray(from, to);
