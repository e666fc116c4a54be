import { endOfTurn } from '../primitives/time.ts';
import { IndexFile } from './index-file.ts';
import { Memtable, merged, type Bounds, type IndexEntry } from './memtable.ts';
import { versionOf, type Key, type Version } from './record.ts';
import type { Segment, SegmentLog } from './segment-log.ts';

/** Rows written per turn of the event loop, which takes about 10 ms. */
const SLICE_ROWS = 2048;
/** Entries sorted together when indexing stored segments. Larger batches rewrite fewer pages. */
const REBUILD_ENTRIES = 65_536;

/** The entries that the index no longer needs. */
export interface Obsolete {
  /** Keys deleted before this revision. */
  readonly deletedBefore: number;
  /** The key spaces in use, in ascending order. */
  readonly spaces: readonly number[];
}

/**
 * Maps each key to its latest record, which may be a delete. Recent entries are in memory, one table per segment, and
 * move to the index file once their segment is part of a durable checkpoint. The index is local: nothing replicated
 * may depend on whether it still has an obsolete entry.
 */
export class KeyIndex {
  readonly #path: string;
  /** Null if no entry has been written yet. */
  #file: IndexFile | null = null;
  #active = new Memtable();
  /** The tables of sealed segments, newest first. */
  #frozen: readonly { readonly table: Memtable; readonly segment: Segment }[] = [];

  constructor(path: string) {
    this.#path = path;
  }

  get(space: number, key: Key): Version | undefined {
    let found = this.#active.get(space, key);
    for (let i = 0; found === undefined && i < this.#frozen.length; i++) found = this.#frozen[i]!.table.get(space, key);
    return found ?? this.#file?.get(space, key);
  }

  set(key: Key, version: Version): void {
    this.#active.set(key, version);
  }

  /** Yields entries in key order. The index must not change until the scan has ended. */
  scan(space: number, bounds: Bounds): Generator<IndexEntry> {
    return merged(this.#sources.map((source) => source.scan(space, bounds)));
  }

  /** Returns a superset of the keys that have this lease, sorted. */
  leased(lease: number): Key[] {
    return [...new Set(this.#sources.flatMap((source) => [...source.leased(lease)]))].sort();
  }

  /** Call when a segment has been sealed. */
  freeze(segment: Segment): void {
    this.#frozen = [{ table: this.#active, segment }, ...this.#frozen];
    this.#active = new Memtable();
  }

  /** Moves the entries of the segments up to a number into the file. Calls must not overlap. */
  async flush(upTo: number, obsolete: Obsolete): Promise<void> {
    for (const { table, segment } of this.#frozen.filter((one) => one.segment.number <= upTo).reverse()) {
      await this.#write(table, segment.number, segment);
      this.#frozen = this.#frozen.slice(0, -1);
    }
    await this.#remove(obsolete);
  }

  /**
   * Opens the file and adds the segments that it lacks. It starts over if the file is unreadable, belongs to another
   * history, or has missed segments that no longer exist.
   */
  async open(log: SegmentLog): Promise<void> {
    if (log.segments.length === 0) return;
    try {
      await this.#catchUp(log);
    } catch (thrown) {
      if (this.#file?.isDamaged !== true) throw thrown;
      await this.close();
      await this.#catchUp(log);
    }
  }

  async close(): Promise<void> {
    const file = this.#file;
    this.#file = null;
    await file?.close();
  }

  get #sources(): readonly (Memtable | IndexFile)[] {
    return [this.#active, ...this.#frozen.map(({ table }) => table), ...(this.#file === null ? [] : [this.#file])];
  }

  async #catchUp(log: SegmentLog): Promise<void> {
    const { segments } = log;
    const through = await this.#resume(log);
    let [table, first] = [new Memtable(), through + 1];
    for (const segment of segments.filter(({ number }) => number > through)) {
      for (const record of log.records(segment.number)) table.set(record.key, versionOf(record, record.locator));
      await endOfTurn();
      if (table.size < REBUILD_ENTRIES && segment !== segments.at(-1)) continue;
      await this.#write(table, first, segment);
      [table, first] = [new Memtable(), segment.number + 1];
    }
  }

  /** Returns the number of the last segment that need not be indexed. */
  async #resume(log: SegmentLog): Promise<number> {
    const beforeFirst = log.segments[0]!.number - 1;
    try {
      this.#file = new IndexFile(this.#path);
      const { progress } = this.#file;
      if (progress !== null && progress.through >= beforeFirst && log.segment(progress.upTo)?.hash === progress.hash)
        return progress.through;
    } catch {
      // The file is rebuilt. If the disk is at fault, that reports the error.
    }
    await this.close();
    return beforeFirst;
  }

  /** Writes the entries of the segments from number `first` to `last`. */
  async #write(table: Memtable, first: number, { number, hash }: Segment): Promise<void> {
    if (this.#file === null) IndexFile.remove(this.#path);
    const file = (this.#file ??= new IndexFile(this.#path));
    const entries = [...table.entries()];
    // An interrupted rebuild may have written entries of even later segments.
    const known = file.progress;
    const reach =
      known !== null && known.upTo > number ? { upTo: known.upTo, hash: known.hash } : { upTo: number, hash };
    for (let at = 0; at < entries.length; at += SLICE_ROWS) {
      await endOfTurn();
      const isLast = at + SLICE_ROWS >= entries.length;
      file.write(entries.slice(at, at + SLICE_ROWS), { ...reach, through: isLast ? number : first - 1 });
    }
    await file.checkpoint();
  }

  /** Removes a bounded number of obsolete entries, more than one checkpoint can add. */
  async #remove({ deletedBefore, spaces }: Obsolete): Promise<void> {
    const file = this.#file;
    if (file === null) return;
    const removals = [
      () => file.removeDeleted(deletedBefore, SLICE_ROWS),
      ...spaces.map((space, i) => () => file.removeSpaces((spaces[i - 1] ?? -1) + 1, space, SLICE_ROWS)),
    ];
    for (const remove of removals)
      for (let slice = 0; slice < 32 && remove() === SLICE_ROWS; slice++) await endOfTurn();
  }
}
