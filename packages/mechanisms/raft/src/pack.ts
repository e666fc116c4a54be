import { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import { memoryOfEntry, readEntry, sizeOfEntry, writeEntry, type Entry } from './entry.ts';

/** Entries per pack. It is small so that simulated runs fill some packs. */
export const PACK_ENTRIES = 32;
/** Values above this size stay unpacked, because copying them costs more than packing saves. */
const MAX_PACKED_VALUE_BYTES = 2048;

export function isPackable(entry: Entry): boolean {
  return entry.value.length <= MAX_PACKED_VALUE_BYTES;
}

/**
 * A run of delivered entries of one term, stored in a single byte array. Tens of thousands of such entries are retained
 * for lagging followers. As separate objects, the garbage collector would copy each of them twice.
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

  /**
   * Packs `entries`, or returns null if they span several terms or include a large value.
   * @param first Log index of the first entry.
   */
  static of(first: number, entries: readonly Entry[]): Pack | null {
    return entries[0]!.term === entries.at(-1)!.term && entries.every(isPackable) ? new Pack(first, entries) : null;
  }

  /** Decodes the entry at a log index. Each call returns a new object. */
  at(index: number): Entry {
    return readEntry(new ByteReader(this.#bytes.subarray(this.#starts[index - this.#first])));
  }

  /** Returns `memoryOfEntry` for the entry at a log index. */
  memoryAt(index: number): number {
    return this.#memory[index - this.#first]!;
  }
}
