import { LIMITS } from '@hypersync/base';
import {
  aroundReserved,
  isReserved,
  type KeyChange,
  type KeyWatchBatch,
  type KeyWatchRequest,
} from '@hypersync/kv-model';
import { boundsOf, entryOf, type Keyspace } from './keyspace.ts';
import { isWithin, type Bounds } from './memtable.ts';
import { DELETED, SEGMENT_SPAN, type Key, type Locator, type LogRecord } from './record.ts';
import { Refusal } from './refusal.ts';
import type { Segment, SegmentLog } from './segment-log.ts';

/** Changes queued for one watcher. Beyond that it reads them from the log, so a slow one costs no memory. */
const MAX_QUEUED = 4096;
/** While all watchers together have queued this many, the limit for each is `MIN_QUEUED`. */
const MAX_QUEUED_TOTAL = 1_000_000;
const MIN_QUEUED = 128;
const BATCH_CHANGES = 1000;
/** A batch ends with the change that reaches this size. */
const BATCH_BYTES = LIMITS.proposalBytes;
/** It ends before a change that would take it beyond this size, so that it fits into a message. */
const MAX_BATCH_BYTES = 3 * LIMITS.proposalBytes;

type RecordHead = Pick<LogRecord, 'key' | 'size' | 'modRevision' | 'version' | 'previous'>;

/** The record of a put or a delete, and that of the value which it replaced, if there was one and it is wanted. */
export interface RecordChange<Head> {
  readonly record: Head;
  readonly previous: Head | null;
}

export interface RecordBatch<Head> {
  readonly changes: readonly RecordChange<Head>[];
  /** All changes up to this revision have been returned. */
  readonly revision: number;
}

type LoggedChange = Pick<LogRecord, 'key' | 'locator' | 'modRevision'>;

/** What the watchers of one store have in common. */
class SharedState {
  /** The number of changes in all queues. */
  queued = 0;
  /** Watchers that catch up together take turns on the same segment, which is then read and verified only once. */
  #scanned: WeakRef<{ readonly segment: Segment; readonly changes: readonly LoggedChange[] }> | null = null;

  /** Returns at least the changes in a segment from an offset on. */
  changesIn(log: SegmentLog, number: number, offset: number): Iterable<LoggedChange> {
    const changesFrom = (from: number): IteratorObject<LogRecord> =>
      log.records(number, from).filter(({ kind }) => kind === 'put' || kind === 'delete');
    const segment = log.segment(number);
    if (segment === undefined) return changesFrom(offset);
    const scanned = this.#scanned?.deref();
    if (scanned?.segment === segment) return scanned.changes;
    const changes = Array.from(changesFrom(0), ({ key, locator, modRevision }) => ({ key, locator, modRevision }));
    this.#scanned = new WeakRef({ segment, changes });
    return changes;
  }
}

/** A cursor over the changes to a range of keys. */
export class Watcher {
  readonly bounds: Bounds;
  /** Set when the watcher is added to a store. */
  shared = new SharedState();
  readonly #skipsReserved: boolean;
  readonly #wantsPrevious: boolean;
  readonly #wake: () => void;
  /** All changes up to this revision have been returned. */
  #revision: number;
  /** The last change returned, if its revision is not complete yet. */
  #returned: Locator = 0;
  #queue: { readonly locator: Locator; readonly revision: number }[] = [];
  /** Where to continue reading the log; null while new changes go straight into the queue. */
  #scanFrom: Locator | null = 0;
  /** No change from `#scanFrom` on is older than this. */
  #scanRevision = 0;

  /** `wake` is called when `next` may have something new. It must not call the store. */
  constructor(request: KeyWatchRequest, revision: number, wake: () => void) {
    this.bounds = boundsOf(request);
    this.#skipsReserved = aroundReserved(request) !== null;
    this.#wantsPrevious = request.previous === true;
    this.#revision = revision;
    this.#wake = wake;
  }

  /** Whether `next` should be called again without waiting for a wake-up. */
  get isBehind(): boolean {
    return this.#scanFrom !== null || this.#queue.length > 0;
  }

  covers(key: Key): boolean {
    return isWithin(this.bounds, key) && !(this.#skipsReserved && isReserved(key));
  }

  changed(locator: Locator, revision: number): void {
    // After a restart of the mechanism, the store makes the changes since its last checkpoint again.
    if (this.#scanFrom !== null || revision <= this.#revision || locator <= this.#returned) return;
    if (this.#isFull) {
      this.#scanFrom = locator;
      this.#scanRevision = revision;
    } else if (this.#enqueue(locator, revision) === 1) this.#wake();
  }

  /** Drops the queued changes. */
  clear(): void {
    this.shared.queued -= this.#queue.length;
    this.#queue = [];
  }

  /** Makes the watcher look for the changes after `revision` in the log. */
  detach(revision: number): void {
    this.#revision = Math.max(this.#revision, this.#pendingRevision(revision + 1) - 1);
    this.clear();
    this.#scanFrom = 0;
    this.#scanRevision = 0;
    this.#wake();
  }

  /**
   * Returns the next changes, or none if it has found none yet. One call reads at most one segment. The store must not
   * be busy.
   *
   * @throws Refusal if changes have been compacted before they were returned.
   */
  next(keyspace: Keyspace): KeyWatchBatch {
    const { changes, revision } = this.nextRecords(keyspace, (locator) => keyspace.recordAt(locator));
    return { changes: changes.map(changeOf), revision };
  }

  /** Like `next`, with the records as `recordAt` returns them. */
  nextRecords<Head extends RecordHead>(keyspace: Keyspace, recordAt: (at: Locator) => Head | null): RecordBatch<Head> {
    const { historyStart, state } = keyspace;
    if (this.#pendingRevision(state.revision + 1) < historyStart) throw new Refusal('compacted', historyStart);
    if (this.#scanFrom !== null && this.#ready === 0) this.#scan(keyspace, this.#scanFrom);
    const changes = this.#read(recordAt, Math.min(this.#ready, BATCH_CHANGES));
    this.shared.queued -= changes.length;
    this.#returned = this.#queue.splice(0, changes.length).at(-1)?.locator ?? this.#returned;
    this.#revision = Math.max(this.#revision, this.#pendingRevision(state.revision + 1) - 1);
    if ((changes.at(-1)?.record.modRevision ?? Infinity) <= this.#revision) this.#returned = 0;
    return { changes, revision: this.#revision };
  }

  get #isFull(): boolean {
    return this.#queue.length >= (this.shared.queued < MAX_QUEUED_TOTAL ? MAX_QUEUED : MIN_QUEUED);
  }

  /** Returns the new length of the queue. */
  #enqueue(locator: Locator, revision: number): number {
    this.shared.queued++;
    return this.#queue.push({ locator, revision });
  }

  /**
   * The number of queued changes that may be returned. The revision at which a scan has stopped is held back, at least
   * in part, because it may have no further change, and then no batch would report it as complete.
   */
  get #ready(): number {
    const { length } = this.#queue;
    if (this.#scanFrom === null) return length;
    const complete = this.#queue.findLastIndex(({ revision }) => revision < this.#scanRevision) + 1;
    return length - complete > BATCH_CHANGES || (complete === 0 && this.#isFull) ? length - 1 : complete;
  }

  /** Reads up to `limit` queued changes. It splits a revision only if that is too large for a batch. */
  #read<Head extends RecordHead>(recordAt: (at: Locator) => Head | null, limit: number): RecordChange<Head>[] {
    const changes: RecordChange<Head>[] = [];
    for (let bytes = 0; changes.length < limit && bytes < BATCH_BYTES;) {
      const record = recordAt(this.#queue[changes.length]!.locator)!;
      const previous = this.#wantsPrevious ? replacedBy(record, recordAt(record.previous)) : null;
      bytes += 2 * record.key.length + Math.max(record.size, 0) + (previous?.size ?? 0);
      if (bytes <= MAX_BATCH_BYTES || changes.length === 0) changes.push({ record, previous });
    }
    const following = this.#queue[changes.length]?.revision;
    const split = changes.findIndex(({ record }) => record.modRevision === following);
    return split > 0 ? changes.slice(0, split) : changes;
  }

  /** Returns the oldest revision that may have a change still to be returned. */
  #pendingRevision(next: number): number {
    return (
      this.#queue[0]?.revision ?? (this.#scanFrom === null ? next : Math.max(this.#scanRevision, this.#revision + 1))
    );
  }

  #scan({ log, state }: Keyspace, from: Locator): void {
    const open = Math.floor(log.end / SEGMENT_SPAN);
    const first = log.segments.find(({ lastRevision }) => lastRevision > this.#revision)?.number ?? open;
    const start = Math.max(from, first * SEGMENT_SPAN);
    const number = Math.floor(start / SEGMENT_SPAN);
    const changes = this.#revision >= state.revision ? [] : this.shared.changesIn(log, number, start % SEGMENT_SPAN);
    for (const { key, locator, modRevision: revision } of changes) {
      if (locator < start || revision <= this.#revision || locator <= this.#returned) continue;
      this.#scanRevision = revision;
      if (!this.covers(key)) continue;
      if (this.#isFull) return void (this.#scanFrom = locator);
      this.#enqueue(locator, revision);
    }
    this.#scanFrom = number >= open || this.#revision >= state.revision ? null : (number + 1) * SEGMENT_SPAN;
  }
}

/** Returns the record that a change refers to, unless that is a delete. */
function replacedBy<Head extends RecordHead>(change: Head, previous: Head | null): Head | null {
  // The values that the compaction revision has replaced may have been reclaimed.
  const replacedValue = change.size === DELETED || change.version > 1;
  if (previous === null && replacedValue) throw new Refusal('compacted', change.modRevision + 1);
  return previous?.size === DELETED ? null : previous;
}

function changeOf({ record, previous }: RecordChange<LogRecord>): KeyChange {
  const type = record.size === DELETED ? 'delete' : 'put';
  const entry = entryOf(record.key, record, record.value);
  if (previous === null) return { type, entry };
  return { type, entry, previous: entryOf(previous.key, previous, previous.value) };
}

/** Routes each change to the watchers of its key. */
export class Watchers {
  readonly #byKey = new Map<Key, Set<Watcher>>();
  readonly #ofRanges = new Set<Watcher>();
  readonly #shared = new SharedState();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Returns the function that removes the watcher. */
  add(watcher: Watcher): () => void {
    const { from, to } = watcher.bounds;
    const set = to === `${from}\0` ? (this.#byKey.get(from) ?? new Set<Watcher>()) : this.#ofRanges;
    if (set !== this.#ofRanges) this.#byKey.set(from, set);
    set.add(watcher);
    watcher.shared = this.#shared;
    this.#size++;
    return () => {
      if (!set.delete(watcher)) return;
      this.#size--;
      watcher.clear();
      if (set.size === 0 && set !== this.#ofRanges) this.#byKey.delete(from);
    };
  }

  readonly changed = (key: Key, locator: Locator, revision: number): void => {
    if (this.#size === 0) return;
    for (const watcher of this.#byKey.get(key) ?? []) watcher.changed(locator, revision);
    for (const watcher of this.#ofRanges) if (watcher.covers(key)) watcher.changed(locator, revision);
  };

  /** Call when changes are about to happen that `changed` does not report. `revision` is the last that it did. */
  detach(revision: number): void {
    for (const set of [this.#ofRanges, ...this.#byKey.values()]) for (const watcher of set) watcher.detach(revision);
  }
}
