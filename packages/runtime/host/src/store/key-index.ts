import { backgroundErrorHandler } from '@hypersync/base/background-errors';
import { endOfTurn } from '../primitives/time.ts';
import { IndexFile } from './index-file.ts';
import { Memtable, merged, type Bounds, type IndexEntry } from './memtable.ts';
import { versionOf, type Key, type Version } from './record.ts';
import type { Segment, SegmentLog } from './segment-log.ts';
import type { Geometry } from './settings.ts';

/** Rows written per turn of the event loop, which takes about 10 ms. */
const SLICE_ROWS = 2048;
/**
 * Entries go to the file in sorted batches. A batch ends after this many segments, or at half as many keys as they can
 * hold. Random keys touch most pages of the file, so writing each segment by itself would saturate the disk.
 */
const BATCH_SEGMENTS = 16;

/** The entries of consecutive segments. */
interface Batch {
  readonly table: Memtable;
  readonly first: number;
  last: Segment;
}

/** The entries that the index no longer needs. */
export interface Obsolete {
  /** Keys deleted before this revision. */
  readonly deletedBefore: number;
  /** The key spaces in use, in ascending order. */
  readonly spaces: readonly number[];
}

/**
 * Maps each key to its latest record, which may be a delete. Recent entries are in memory, and move to the index file
 * some time after their segment has become part of a durable checkpoint. The index is local: nothing replicated may
 * depend on whether it still has an obsolete entry.
 */
export class KeyIndex {
  readonly #onBackgroundWriteFailed = backgroundErrorHandler('Updating the key index');
  readonly #path: string;
  readonly #batchEntries: number;
  /** Null if no entry has been written yet. */
  #file: IndexFile | null = null;
  #active = new Memtable();
  /** The tables of sealed segments that are not durable yet, newest first. */
  #frozen: readonly { readonly table: Memtable; readonly segment: Segment }[] = [];
  /** The batch that is being filled, and the one before it while that is being written. */
  #filling: Batch | null = null;
  #writing: Batch | null = null;
  #background: Promise<void> = Promise.resolve();
  #isClosed = false;

  constructor(path: string, { records }: Geometry) {
    this.#path = path;
    this.#batchEntries = (BATCH_SEGMENTS / 2) * records;
  }

  get(space: number, key: Key): Version | undefined {
    let found = this.#active.get(space, key);
    for (let i = 0; found === undefined && i < this.#frozen.length; i++) found = this.#frozen[i]!.table.get(space, key);
    return (
      found ??
      this.#filling?.table.get(space, key) ??
      this.#writing?.table.get(space, key) ??
      this.#file?.get(space, key)
    );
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

  /**
   * Call when the segments up to a number are durable. A full batch is written in the background; only the next one
   * waits for it. Calls must not overlap.
   */
  async flush(upTo: number, obsolete: Obsolete): Promise<void> {
    for (const { table, segment } of this.#frozen.filter((one) => one.segment.number <= upTo).reverse()) {
      const batch = this.#extend(segment);
      for (const [key, version] of table.unsorted()) batch.table.set(key, version);
      this.#frozen = this.#frozen.slice(0, -1);
    }
    const batch = this.#filling;
    if (batch === null) return;
    if (this.#file === null) return this.#writeFirst(batch);
    if (batch.table.size < this.#batchEntries && batch.last.number - batch.first + 1 < BATCH_SEGMENTS) return;
    await this.#background;
    // A batch that is still there has failed. This time its error reaches the caller.
    if (this.#writing !== null) await this.#write(this.#writing);
    [this.#writing, this.#filling] = [batch, null];
    this.#background = this.#write(batch)
      .then(() => this.#remove(obsolete))
      .catch(this.#onBackgroundWriteFailed);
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
      await this.#closeFile();
      await this.#catchUp(log);
    }
  }

  /** Abandons a write in progress, which the next `open` repeats. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#background;
    await this.#closeFile();
  }

  async #closeFile(): Promise<void> {
    const file = this.#file;
    this.#file = null;
    await file?.close();
  }

  get #sources(): readonly (Memtable | IndexFile)[] {
    const older = [this.#filling?.table, this.#writing?.table, this.#file].filter((source) => source != null);
    return [this.#active, ...this.#frozen.map(({ table }) => table), ...older];
  }

  /** The first batch is written whatever its size, so that a file which SQLite cannot use is noticed early. */
  async #writeFirst(batch: Batch): Promise<void> {
    await this.#write(batch);
    this.#filling = null;
  }

  #extend(segment: Segment): Batch {
    this.#filling ??= { table: new Memtable(), first: segment.number, last: segment };
    this.#filling.last = segment;
    return this.#filling;
  }

  async #catchUp(log: SegmentLog): Promise<void> {
    const through = await this.#resume(log);
    this.#filling = null;
    for (const segment of log.segments.filter(({ number }) => number > through)) {
      const batch = this.#extend(segment);
      for (const record of log.records(segment.number)) batch.table.set(record.key, versionOf(record, record.locator));
      await endOfTurn();
      if (batch.table.size < 2 * this.#batchEntries) continue;
      await this.#write(batch);
      this.#filling = null;
    }
    if (this.#file === null && this.#filling !== null) await this.#writeFirst(this.#filling);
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
    await this.#closeFile();
    return beforeFirst;
  }

  async #write({ table, first, last: { number, hash } }: Batch): Promise<void> {
    if (this.#file === null) IndexFile.remove(this.#path);
    const file = (this.#file ??= new IndexFile(this.#path));
    const entries = [...table.entries()];
    // An interrupted rebuild may have written entries of even later segments.
    const known = file.progress;
    const reach =
      known !== null && known.upTo > number ? { upTo: known.upTo, hash: known.hash } : { upTo: number, hash };
    for (let at = 0; at < entries.length; at += SLICE_ROWS) {
      await endOfTurn();
      if (this.#isClosed) return;
      const isLast = at + SLICE_ROWS >= entries.length;
      file.write(entries.slice(at, at + SLICE_ROWS), { ...reach, through: isLast ? number : first - 1 });
    }
    this.#writing = null;
    await file.checkpoint();
  }

  /** Removes a bounded number of obsolete entries, about twice as many as a batch adds. */
  async #remove({ deletedBefore, spaces }: Obsolete): Promise<void> {
    const file = this.#file;
    if (file === null) return;
    const removals = [
      () => file.removeDeleted(deletedBefore, SLICE_ROWS),
      ...spaces.map((space, i) => () => file.removeSpaces((spaces[i - 1] ?? -1) + 1, space, SLICE_ROWS)),
    ];
    for (const remove of removals)
      for (let slice = 0; slice < 64 && !this.#isClosed && remove() === SLICE_ROWS; slice++) await endOfTurn();
  }
}
