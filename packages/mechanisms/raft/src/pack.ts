import { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import { memoryOfEntry, readEntry, sizeOfEntry, writeEntry, type Entry } from './entry.ts';

/** Few enough for simulated runs to fill some. */
export const PACK_ENTRIES = 32;
/** Larger values cost more to copy than to keep as they are. */
const MOST_BYTES = 2048;

export function isPackable(entry: Entry): boolean {
  return entry.value.length <= MOST_BYTES;
}

/**
 * Delivered entries of one term, as bytes. They are kept only for followers that fall behind, by the ten thousand: as objects the collector
 * copies each of them twice, which was a quarter of all the work.
 */
export class Pack {
  readonly term: number;
  readonly #first: number;
  readonly #bytes: Uint8Array;
  readonly #starts: readonly number[];
  readonly #memory: readonly number[];

  private constructor(first: number, entries: readonly Entry[]) {
    const writer = new ByteWriter(entries.reduce((sum, entry) => sum + sizeOfEntry(entry), 0));
    this.term = entries[0]!.term;
    this.#first = first;
    this.#memory = entries.map(memoryOfEntry);
    this.#starts = entries.map((entry) => {
      const start = writer.length;
      writeEntry(writer, entry);
      return start;
    });
    this.#bytes = writer.finish();
  }

  /** `first`: the log index of the first one. Null where they are of several terms, or large. */
  static of(first: number, entries: readonly Entry[]): Pack | null {
    return entries[0]!.term === entries.at(-1)!.term && entries.every(isPackable) ? new Pack(first, entries) : null;
  }

  /** By log index; made anew each time. */
  at(index: number): Entry {
    return readEntry(new ByteReader(this.#bytes.subarray(this.#starts[index - this.#first])));
  }

  /** `memoryOfEntry` of it. */
  memoryAt(index: number): number {
    return this.#memory[index - this.#first]!;
  }
}
