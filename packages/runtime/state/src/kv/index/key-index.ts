import { setTimeout } from 'node:timers/promises';
import { codes, HyperSyncError } from '@hypersync/base';
import { backgroundErrorHandler } from '@hypersync/base/background-errors';
import { endOfTurn } from '@hypersync/base/event-loop';
import type { MemoryPlan } from '@hypersync/base/memory-plan';
import type { BlobStore } from '../../checkpoint/blob-store.ts';
import { damagedIndex } from '../../checkpoint/damage.ts';
import { restMs, sliceEntries } from './pace.ts';
import { IndexFile } from './index-file.ts';
import { isInUse, type IndexProgress, type Obsolete } from './index-root.ts';
import type { Change } from './index-tree.ts';
import { isCreatedOrDeletedAfter, Memtable, merged } from './memtable.ts';
import type { Bounds, IndexEntry, IsStored, Selection } from './memtable.ts';
import { DELETED, SEGMENT_SPAN, versionOf, type Key, type Version } from '../model/record.ts';
import type { Segment, SegmentLog } from '../log/segment-log.ts';
import type { Geometry } from '../model/settings.ts';

/**
 * Entries go to the file in sorted batches. A batch ends after this many segments, or at half as many keys as they can
 * hold, or sooner if memory is short. Random keys touch most blocks of the file, so writing each segment by itself
 * would saturate the disk.
 */
const BATCH_SEGMENTS = 16;
/** The memory of a memtable's entry with a short key. */
const ENTRY_BYTES = 256;
const SHORT_KEY_BYTES = 64;
/**
 * The removal of obsolete entries yields to a waiting batch after this many entries, which is twice what a batch adds.
 */
const REMOVAL_ENTRIES = 128 * 1024;
/** Chunks of a memtable whose keys are looked up in the file per turn of the event loop. */
const SLICE_CHUNKS = 8;

/**
 * Maps each key to its latest record, which may be a delete. Recent entries are in memory, and move to the index file
 * some time after their segment has become part of a durable checkpoint. The index is local: nothing replicated may
 * depend on whether it still has an obsolete entry.
 *
 * Whatever happens to the file, a lookup gives the right answer or throws. The first finding of damage is reported to
 * the blob store and deletes the file. From then on every lookup throws, and the state must be opened again.
 */
export class KeyIndex {
  readonly #warn = backgroundErrorHandler('Updating the key index');
  readonly #blobs: BlobStore;
  readonly #plan: MemoryPlan;
  readonly #batchBytes: number;
  readonly #currentObsolete: () => Obsolete;
  readonly #memtables = new Map<number, Memtable>();
  /** Null if no entry has been written yet. */
  #file: IndexFile | null = null;
  /** The closed segments that are not obsolete, oldest first. */
  #segments: Segment[] = [];
  /** The page checksums that the file does not have yet. */
  readonly #unwrittenChecksums = new Map<Segment, Buffer>();
  /** The last segment of the latest durable checkpoint, and what that checkpoint no longer needs. */
  #durable: { readonly last: Segment; readonly obsolete: Obsolete } | null = null;
  /** The number of the last segment in the latest batch, and the memory that the memtables have gained since. */
  #batched = 0;
  #addedBytes = 0;
  #background: Promise<void> = Promise.resolve();
  #isBatchWaiting = false;
  #isRemovalQueued = false;
  #damage: HyperSyncError | null = null;
  #isClosed = false;
  #isCatchingUp = false;

  /** @param currentObsolete Returns what the state no longer needs. */
  constructor(blobs: BlobStore, { records }: Geometry, plan: MemoryPlan, currentObsolete: () => Obsolete) {
    this.#plan = plan;
    this.#blobs = blobs;
    this.#batchBytes = Math.min((BATCH_SEGMENTS / 2) * records * ENTRY_BYTES, plan.indexBatchBytes);
    this.#currentObsolete = currentObsolete;
  }

  get(space: number, key: Key): Version | undefined {
    this.#checkUsable();
    return this.#memtables.get(space)?.get(key) ?? this.#file?.get(space, key);
  }

  /** Makes later lookups of these keys cheap. */
  prefetch(space: number, keys: readonly Key[]): void {
    this.#checkUsable();
    this.#file?.prefetch(space, keys);
  }

  set(key: Key, version: Version): void {
    const { space, locator } = version;
    let memtable = this.#memtables.get(space);
    if (memtable === undefined) this.#memtables.set(space, (memtable = new Memtable(this.#isStored)));
    if (memtable.set(key, version, Math.floor(locator / SEGMENT_SPAN) * SEGMENT_SPAN))
      this.#addedBytes += ENTRY_BYTES + Math.max(0, key.length - SHORT_KEY_BYTES);
  }

  /**
   * Yields the latest versions in key order, except for deletes up to a revision. It skips runs of those without
   * reading them. The index must not change until the scan has ended.
   */
  scan(space: number, bounds: Bounds, revision = Number.POSITIVE_INFINITY): Generator<IndexEntry> {
    this.#checkUsable();
    const memtable = this.#memtables.get(space) ?? EMPTY_MEMTABLE;
    const recent = memtable.scan(bounds, revision);
    if (this.#file === null) return recent;
    const stored = this.#file.scan(
      space,
      bounds,
      ({ live, newestDelete }, range) => newestDelete > revision || !memtable.hidesAll(range, live),
      (key, { size, modRevision }) => (size === DELETED ? modRevision > revision : !memtable.hides(key)),
    );
    return merged(recent, stored);
  }

  /** Counts the keys whose latest version is not a delete. Its cost does not depend on their number. */
  count(space: number, bounds: Bounds): number {
    this.#checkUsable();
    return (this.#file?.count(space, bounds) ?? 0) + (this.#memtables.get(space)?.gain(bounds) ?? 0);
  }

  /** Like `scan`, for the keys that were created or deleted after a revision. It skips runs of others. */
  createdOrDeletedAfter(space: number, bounds: Bounds, revision: number): Iterable<IndexEntry> {
    this.#checkUsable();
    const recent = (this.#memtables.get(space) ?? EMPTY_MEMTABLE).createdOrDeletedAfter(bounds, revision);
    if (this.#file === null) return recent;
    const stored = this.#file.scan(
      space,
      bounds,
      ({ newestCreate, newestDelete }) => Math.max(newestCreate, newestDelete) > revision,
      (_, version) => isCreatedOrDeletedAfter(version, revision),
    );
    return merged(recent, stored);
  }

  /** Returns a superset of the keys that have this lease, sorted. */
  leased(lease: number): Key[] {
    this.#checkUsable();
    const keys = new Set(this.#file?.leased(lease));
    for (const memtable of this.#memtables.values()) for (const key of memtable.leased(lease)) keys.add(key);
    return [...keys].sort();
  }

  /** Returns the page checksums of a segment, if the file has them. */
  checksumsOf(segment: Segment): Buffer | undefined {
    this.#checkUsable();
    return this.#file?.checksumsOf(segment);
  }

  /** Call when a segment has been closed. */
  addSegment(segment: Segment, checksums: Buffer): void {
    this.#segments.push(segment);
    this.#unwrittenChecksums.set(segment, checksums);
  }

  /**
   * Call when the segments up to a number are durable. A full batch is written in the background; only the next one
   * waits for it. Obsolete entries are removed in the background too, without further calls. Calls must not overlap.
   */
  async flush(upTo: number, obsolete: Obsolete): Promise<void> {
    if (this.#damage !== null) throw this.#damage;
    const last = this.#segments.findLast(({ number }) => number <= upTo);
    if (last === undefined || this.#isClosed) return;
    this.#markDurable(last, obsolete);
    // The first batch is written whatever its size, so that a file which SQLite cannot use is noticed early.
    if (this.#file === null) await this.#writeBatchNow(last);
    else if (this.#addedBytes >= this.#batchBytes || last.number - this.#batched >= BATCH_SEGMENTS)
      return this.#startBatch(last);
    this.#queueRemoval();
  }

  /**
   * Opens the file and adds the segments that it lacks. It starts over if the file is damaged, belongs to another
   * history, has missed segments that no longer exist, or has dropped entries that this state needs.
   */
  async open(log: SegmentLog): Promise<void> {
    const last = log.segments.at(-1);
    if (last === undefined) return;
    try {
      await this.#catchUp(log);
    } catch (thrown) {
      if (this.#damage === null) throw thrown;
      await this.#closeFile();
      this.#damage = null;
      await this.#catchUp(log, false);
    }
    await this.flush(last.number, this.#currentObsolete());
  }

  /**
   * Verifies the file as it is on disk, a small part in each step, and yields the number of bytes that the step read.
   * The index may change between steps. The scrub ends early if the index is closed.
   *
   * @throws HS-2024 if the file is damaged.
   */
  *scrub(): Generator<number> {
    const steps = this.#file?.scrub(() => this.#segments);
    while (!this.#isClosed) {
      this.#checkUsable();
      const step = steps?.next();
      if (step === undefined || step.done === true) return;
      yield step.value;
    }
  }

  /** Resolves when the background work that has been started so far has ended. */
  idle(): Promise<void> {
    return this.#background;
  }

  /** Abandons a write in progress, which the next `open` repeats. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.idle();
    await this.#closeFile();
  }

  async #closeFile(): Promise<void> {
    const file = this.#file;
    this.#file = null;
    await file?.close();
  }

  #checkUsable(): void {
    if (this.#damage !== null) throw this.#damage;
    if (this.#isClosed) throw new HyperSyncError(codes.nodeNotRunning, 'The key index has been closed.');
  }

  /**
   * Whether a key exists according to the file. A write has just looked its key up, so the answer is cached. Replayed
   * records have not, so they are looked up later, in `#lookUpReplayedKeys`.
   */
  readonly #isStored: IsStored = (space, key) =>
    !this.#isCatchingUp && (this.#file?.get(space, key)?.size ?? DELETED) !== DELETED;

  /** Deletes the file at once, so that even a restart does not open it again. */
  readonly #damaged = (what: string): HyperSyncError => {
    if (this.#damage !== null) return this.#damage;
    try {
      IndexFile.remove(this.#blobs.indexFile);
    } catch (thrown) {
      this.#warn(thrown);
    }
    return (this.#damage = damagedIndex(this.#blobs, what));
  };

  /** Warns about a failed write, unless the cause is damage, which has been reported already. */
  readonly #onBackgroundWriteFailed = (thrown: unknown): void => {
    if (thrown !== this.#damage) this.#warn(thrown);
  };

  #markDurable(last: Segment, obsolete: Obsolete): void {
    const { firstSegment } = obsolete;
    this.#durable = { last, obsolete };
    this.#segments = this.#segments.filter(({ number }) => number >= firstSegment);
    for (const segment of this.#unwrittenChecksums.keys())
      if (segment.number < firstSegment) this.#unwrittenChecksums.delete(segment);
    for (const space of this.#memtables.keys()) if (!isInUse(obsolete, space)) this.#memtables.delete(space);
  }

  async #catchUp(log: SegmentLog, mayResume = true): Promise<void> {
    const obsolete = this.#currentObsolete();
    if (mayResume) await this.#resume(log, obsolete);
    const through = this.#file?.progress.through ?? 0;
    this.#memtables.clear();
    this.#segments = log.segments.filter(({ number }) => number <= through);
    this.#batched = through;
    this.#addedBytes = 0;
    this.#markDurable(log.segments.at(-1)!, obsolete);
    this.#isCatchingUp = true;
    for (const segment of log.segments.filter(({ number }) => number > through)) {
      for (const record of log.records(segment.number))
        if (isInUse(obsolete, record.space)) this.set(record.key, versionOf(record, record.locator));
      this.addSegment(segment, log.computeChecksums(segment));
      await endOfTurn();
      if (this.#addedBytes >= 2 * this.#batchBytes) await this.#writeBatchNow(segment);
      this.#checkUsable();
    }
    this.#isCatchingUp = false;
    if (this.#file !== null) await this.#lookUpReplayedKeys();
  }

  /** Tells the memtables which of their keys the file has. In key order, that reads each block once. */
  async #lookUpReplayedKeys(): Promise<void> {
    let chunks = 0;
    for (const memtable of this.#memtables.values()) {
      for (const _ of memtable.recheckStored()) {
        if (++chunks % SLICE_CHUNKS === 0) await endOfTurn();
        this.#checkUsable();
      }
    }
  }

  /** Opens the file if it can be continued. */
  async #resume(log: SegmentLog, obsolete: Obsolete): Promise<void> {
    this.#file = await IndexFile.open(this.#blobs.indexFile, this.#damaged, this.#plan).catch((thrown: unknown) => {
      if (this.#damage !== null) throw thrown;
      // A file that cannot be opened is rebuilt. If the disk is at fault, the rebuild reports the error.
      return null;
    });
    if (this.#file === null) return;
    const { through, upTo, hash } = this.#file.progress;
    const isOfThisLog = through >= obsolete.firstSegment - 1 && log.segment(upTo)?.hash === hash;
    if (!isOfThisLog || !this.#file.retains(obsolete) || this.#isClosed) await this.#closeFile();
  }

  async #startBatch(last: Segment): Promise<void> {
    this.#isBatchWaiting = true;
    await this.#background;
    this.#isBatchWaiting = false;
    // If the previous batch has failed, the error reaches the caller this time.
    if ((this.#file?.progress.through ?? 0) < this.#batched) await this.#writeBatchNow(last);
    else this.#background = this.#writeBatch(last).catch(this.#onBackgroundWriteFailed);
    this.#queueRemoval(true);
  }

  /** Writes a batch for a caller who waits for it and receives its error. `close` waits for it as well. */
  async #writeBatchNow(last: Segment): Promise<void> {
    const batch = this.#writeBatch(last);
    // The caller gets the error through `batch`.
    this.#background = batch.catch(() => {});
    await batch;
  }

  /** Moves all entries up to the end of a durable segment to the file. */
  async #writeBatch(last: Segment): Promise<void> {
    if (!(await this.#nextSlice())) return;
    this.#batched = last.number;
    this.#addedBytes = 0;
    const file = (this.#file ??= IndexFile.create(this.#blobs.indexFile, this.#obsolete, this.#damaged, this.#plan));
    if (!(await this.#moveEntries(file, { before: (last.number + 1) * SEGMENT_SPAN }))) return;
    const checksums = [...this.#unwrittenChecksums].filter(([{ number }]) => number <= last.number);
    file.write({ obsolete: this.#obsolete, progress: this.#progress(last.number), checksums });
    for (const [segment] of checksums) this.#unwrittenChecksums.delete(segment);
    await file.checkpoint();
  }

  /** Returns false if the index was closed first. */
  async #moveEntries(file: IndexFile, selection: Selection): Promise<boolean> {
    for (const [space, memtable] of this.#memtables) {
      const write = (entries: readonly IndexEntry[]): void => {
        const obsolete = this.#obsolete;
        const changes = entries.map((entry): Change => {
          const [key, { size, modRevision }] = entry;
          return size === DELETED && modRevision < obsolete.deletedBefore ? [key, null] : entry;
        });
        file.write({ obsolete, progress: this.#progress(file.progress.through), entries: { space, changes } });
      };
      for (let from: Key | null = ''; from !== null && this.#memtables.has(space);) {
        const began = performance.now();
        from = memtable.moveOut(from, sliceEntries(this.#urgency), selection, write);
        if (!(await this.#nextSlice(from === null ? 0 : performance.now() - began))) return false;
      }
    }
    return true;
  }

  /** @param followsBatch Whether a batch is being written, which may add obsolete entries. */
  #queueRemoval(followsBatch = false): void {
    if (this.#isRemovalQueued || !(followsBatch || this.#hasObsolete)) return;
    this.#isRemovalQueued = true;
    this.#background = this.#background.then(() => this.#removeObsolete()).catch(this.#onBackgroundWriteFailed);
  }

  get #hasObsolete(): boolean {
    const obsolete = this.#obsolete;
    const isInMemory = this.#memtables.values().some((memtable) => memtable.hasDeleteBefore(obsolete.deletedBefore));
    return isInMemory || this.#file?.hasObsolete(obsolete) === true;
  }

  /**
   * Removes obsolete entries, including compacted deletes that are still in memory, because their batch may never fill.
   */
  async #removeObsolete(): Promise<void> {
    this.#isRemovalQueued = false;
    const file = this.#file;
    if (file === null || !this.#hasObsolete || !(await this.#nextSlice())) return;
    const { last, obsolete } = this.#durable!;
    const selection = { before: (last.number + 1) * SEGMENT_SPAN, deletedBefore: obsolete.deletedBefore };
    if (!(await this.#moveEntries(file, selection))) return;
    for (let removed = 0; file.hasObsolete(this.#obsolete);) {
      if (this.#isBatchWaiting && removed >= REMOVAL_ENTRIES) break;
      const limit = sliceEntries(this.#urgency);
      file.removeObsolete(this.#obsolete, limit);
      removed += limit;
      if (!(await this.#nextSlice())) return;
    }
    await file.checkpoint();
  }

  /** How full the next batch is, from 0 to 1. That batch cannot start before the current work has ended. */
  get #urgency(): number {
    if (this.#isCatchingUp || this.#isBatchWaiting) return 1;
    const segments = this.#durable!.last.number - this.#batched;
    return Math.min(1, Math.max(this.#addedBytes / this.#batchBytes, segments / BATCH_SEGMENTS));
  }

  /**
   * Lets other work run, and the disk catch up. Returns false if the index has been closed.
   *
   * @param sliceMs How long the last slice took, if more of its kind follow.
   */
  async #nextSlice(sliceMs = 0): Promise<boolean> {
    const rest = restMs(this.#urgency, sliceMs);
    if (this.#file?.isCheckpointDue === true) await this.#file.checkpoint();
    else await (rest > 0 ? setTimeout(rest) : endOfTurn());
    if (this.#damage !== null) throw this.#damage;
    return !this.#isClosed;
  }

  get #obsolete(): Obsolete {
    return this.#durable!.obsolete;
  }

  /** Ties the file to the latest durable segment, which covers whatever has been written or removed. */
  #progress(through: number): IndexProgress {
    const { number, hash } = this.#durable!.last;
    return { through, upTo: number, hash };
  }
}

const EMPTY_MEMTABLE = new Memtable();
