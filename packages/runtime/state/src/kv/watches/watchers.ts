import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import {
  aroundReserved,
  isReserved,
  type KeyChange,
  type KeyWatchBatch,
  type KeyWatchRequest,
} from '@hypersync/kv-model';
import { boundsOf, entryOf, type Keyspace } from '../keyspace/keyspace.ts';
import { isWithin, type Bounds } from '../index/memtable.ts';
import { DELETED, SEGMENT_SPAN, type Key, type Locator, type LogRecord } from '../model/record.ts';
import { Refusal } from '../model/refusal.ts';
import type { Segment, SegmentLog } from '../log/segment-log.ts';
import { SharedRecord, SharedRecords } from './shared-records.ts';

/** The most changes queued for one watcher. A watcher that lags further reads the log, so it costs no more memory. */
const MAX_QUEUED = 4096;
/** While all watchers together have queued this many, the limit for each is `MIN_QUEUED`. */
const MAX_QUEUED_TOTAL = 1_000_000;
const MIN_QUEUED = 128;
const BATCH_CHANGES = 1000;
/** A batch ends with the change that reaches this size. */
const BATCH_BYTES = LIMITS.proposalBytes;
/** A batch ends before a change that would take it beyond this size, so that it fits into a message. */
const MAX_BATCH_BYTES = 3 * LIMITS.proposalBytes;
/** An upper bound on what the encoding of a change adds to its keys and values. */
const CHANGE_OVERHEAD = 128;

/** A change that is waiting to be returned. All watchers of its key queue the same object. */
interface QueuedChange {
  readonly locator: Locator;
  readonly revision: number;
  /** An upper bound on its encoded size, which is infinite if it was found in the log. */
  readonly bytes: number;
}

type RecordHead = Pick<LogRecord, 'key' | 'size' | 'modRevision' | 'version' | 'previous'>;

/** The record of a put or a delete, and that of the value which it replaced, if there was one and it is wanted. */
export interface RecordChange<Head> {
  readonly record: Head;
  readonly previous: Head | null;
}

/** A batch of a watch, as records of the log. */
export interface RecordBatch<Head> {
  readonly changes: readonly RecordChange<Head>[];
  /** All changes up to this revision have been returned. */
  readonly revision: number;
}

/** The keys of a watch. */
interface Coverage extends Bounds {
  readonly skipsReserved: boolean;
}

const covers = (coverage: Coverage, key: Key): boolean =>
  isWithin(coverage, key) && !(coverage.skipsReserved && isReserved(key));

type LoggedChange = Pick<LogRecord, 'key' | 'locator' | 'modRevision'>;

/** What the watchers of one store have in common. */
class SharedState {
  /** The number of changes in all queues. */
  queued = 0;
  readonly records = new SharedRecords();
  /** Watchers that catch up together take turns on the same segment, which is then read and verified only once. */
  #scanned: WeakRef<{ readonly segment: Segment; readonly changes: readonly LoggedChange[] }> | null = null;

  /** Counts changes that have left a queue. Once all queues are empty, nobody needs the records any more. */
  dequeue(count: number): void {
    this.queued -= count;
    if (this.queued === 0) this.records.clear();
  }

  /** Like `Keyspace.recordAt`, but it reads a record only for the first watcher that asks. */
  recordAt(keyspace: Keyspace, locator: Locator): SharedRecord | null {
    const known = this.records.get(locator);
    if (known !== undefined) return known;
    const record = keyspace.recordAt(locator);
    if (record === null) return null;
    const shared = new SharedRecord(record, entryOf(record.key, record, record.value));
    this.records.add(locator, shared);
    return shared;
  }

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

/** How a watcher treats compacted values. */
export interface WatcherOptions {
  /**
   * Leaves out the values that the changes of the compaction revision have replaced, as etcd does. Otherwise a watch
   * gets them if they still exist, and fails if they have been reclaimed.
   */
  readonly omitsCompactedPrevious?: boolean | undefined;
}

/** A cursor over the changes to a range of keys. */
export class Watcher {
  readonly coverage: Coverage;
  /** Set when the watcher is added to a store. */
  shared = new SharedState();
  readonly #wantsPrevious: boolean;
  readonly #omitsCompactedPrevious: boolean;
  readonly #wake: () => void;
  /** All changes up to this revision have been returned. */
  #revision: number;
  /** The last change returned, if its revision is not complete yet. */
  #returned: Locator = 0;
  #queue: QueuedChange[] = [];
  /** Where to continue reading the log; null while new changes go straight into the queue. */
  #scanFrom: Locator | null = 0;
  /** No change from `#scanFrom` on is older than this. */
  #scanRevision = 0;

  /** `wake` is called when `next` may have something new. It must not call the store. */
  constructor(request: KeyWatchRequest, revision: number, wake: () => void, options: WatcherOptions = {}) {
    this.coverage = { ...boundsOf(request), skipsReserved: aroundReserved(request) !== null };
    this.#wantsPrevious = request.previous === true;
    this.#omitsCompactedPrevious = options.omitsCompactedPrevious === true;
    this.#revision = revision;
    this.#wake = wake;
  }

  /** Whether `next` should be called again without waiting for a wake-up. */
  get isBehind(): boolean {
    return this.#scanFrom !== null || this.#queue.length > 0;
  }

  changed(change: QueuedChange): void {
    const { locator, revision } = change;
    // After a restart of the mechanism, the store makes the changes since its last checkpoint again.
    if (this.#scanFrom !== null || revision <= this.#revision || locator <= this.#returned) return;
    if (this.#isFull) {
      this.#scanFrom = locator;
      this.#scanRevision = revision;
    } else if (this.#enqueue(change) === 1) this.#wake();
  }

  /** Drops the queued changes. */
  clear(): void {
    this.shared.dequeue(this.#queue.length);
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
   * @throws HS-2401 if a previous value that it wants has been reclaimed.
   */
  next(keyspace: Keyspace): KeyWatchBatch {
    const { changes, revision } = this.nextRecords(keyspace, (locator) => keyspace.recordAt(locator));
    return { changes: changes.map(changeOf), revision };
  }

  /** Like `next`, for up to `limit` changes. Other watchers get the same objects, so nobody may modify them. */
  nextShared(keyspace: Keyspace, limit = BATCH_CHANGES): KeyWatchBatch {
    const { changes, revision } = this.nextRecords(keyspace, (at) => this.shared.recordAt(keyspace, at), limit);
    return { changes: changes.map(({ record, previous }) => record.toChange(previous)), revision };
  }

  /**
   * Returns how many of the next changes form whole revisions that fit into one batch and into `maxBytes`, as far as
   * that is known without reading them. The store must not be busy.
   */
  countWithin(maxBytes: number): number {
    if (this.#scanFrom !== null) return 0;
    const queue = this.#queue;
    let count = 0;
    let room = Math.min(maxBytes, BATCH_BYTES);
    for (let at = 0; at < queue.length && at < BATCH_CHANGES; at++) {
      const { bytes, revision } = queue[at]!;
      room -= bytes;
      if (room < 0) break;
      if (at + 1 === queue.length || queue[at + 1]!.revision !== revision) count = at + 1;
    }
    return count;
  }

  /** Like `next`, with the records as `recordAt` returns them. */
  nextRecords<Head extends RecordHead>(
    keyspace: Keyspace,
    recordAt: (at: Locator) => Head | null,
    limit = BATCH_CHANGES,
  ): RecordBatch<Head> {
    const { historyStart, state } = keyspace;
    if (this.#pendingRevision(state.revision + 1) < historyStart) throw new Refusal('compacted', historyStart);
    if (this.#scanFrom !== null && this.#ready === 0) this.#scan(keyspace, this.#scanFrom);
    const changes = this.#read(recordAt, Math.min(this.#ready, limit), state.compactRevision);
    this.shared.dequeue(changes.length);
    this.#returned = this.#queue.splice(0, changes.length).at(-1)?.locator ?? this.#returned;
    this.#revision = Math.max(this.#revision, this.#pendingRevision(state.revision + 1) - 1);
    if ((changes.at(-1)?.record.modRevision ?? Infinity) <= this.#revision) this.#returned = 0;
    return { changes, revision: this.#revision };
  }

  get #isFull(): boolean {
    return this.#queue.length >= (this.shared.queued < MAX_QUEUED_TOTAL ? MAX_QUEUED : MIN_QUEUED);
  }

  /** Returns the new length of the queue. */
  #enqueue(change: QueuedChange): number {
    this.shared.queued++;
    return this.#queue.push(change);
  }

  /**
   * The number of queued changes that may be returned. At least one change of the revision at which a scan has stopped
   * is held back. If that revision had no further change, no later batch could report it as complete.
   */
  get #ready(): number {
    const { length } = this.#queue;
    if (this.#scanFrom === null) return length;
    const complete = this.#queue.findLastIndex(({ revision }) => revision < this.#scanRevision) + 1;
    return length - complete > BATCH_CHANGES || (complete === 0 && this.#isFull) ? length - 1 : complete;
  }

  /** Reads up to `limit` queued changes. It splits a revision only if that is too large for a batch. */
  #read<Head extends RecordHead>(
    recordAt: (at: Locator) => Head | null,
    limit: number,
    compactRevision: number,
  ): RecordChange<Head>[] {
    const changes: RecordChange<Head>[] = [];
    for (let bytes = 0; changes.length < limit && bytes < BATCH_BYTES;) {
      const record = recordAt(this.#queue[changes.length]!.locator)!;
      const isOmitted = this.#omitsCompactedPrevious && record.modRevision <= compactRevision;
      const previous = this.#wantsPrevious && !isOmitted ? replacedBy(record, recordAt(record.previous)) : null;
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
      if (!covers(this.coverage, key)) continue;
      if (this.#isFull) return void (this.#scanFrom = locator);
      this.#enqueue({ locator, revision, bytes: Number.POSITIVE_INFINITY });
    }
    this.#scanFrom = number >= open || this.#revision >= state.revision ? null : (number + 1) * SEGMENT_SPAN;
  }
}

/** Returns the record that a change refers to, unless that is a delete. */
function replacedBy<Head extends RecordHead>(change: Head, previous: Head | null): Head | null {
  // The values that the compaction revision has replaced may have been reclaimed.
  const replacedValue = change.size === DELETED || change.version > 1;
  if (previous === null && replacedValue) throw previousCompactedError(change.modRevision);
  return previous?.size === DELETED ? null : previous;
}

/** As for any compacted revision, `details.revision` is the oldest at which the same request can succeed. */
function previousCompactedError(compactRevision: number): HyperSyncError {
  const next = compactRevision + 1;
  return new HyperSyncError(
    codes.revisionCompacted,
    `The values that revision ${compactRevision} replaced have been compacted; the oldest available revision is ${compactRevision}. Watch from it without previous values, or from revision ${next} with them.`,
    { details: { reason: 'compacted', revision: next } },
  );
}

function changeOf({ record, previous }: RecordChange<LogRecord>): KeyChange {
  const type = record.size === DELETED ? 'delete' : 'put';
  const entry = entryOf(record.key, record, record.value);
  if (previous === null) return { type, entry };
  return { type, entry, previous: entryOf(previous.key, previous, previous.value) };
}

/** The watchers of the same keys. */
interface Group extends Coverage {
  readonly watchers: Set<Watcher>;
}

/** Routes each change to the watchers of its key. It tests each range once, however many watchers that has. */
export class Watchers {
  readonly #byKey = new Map<Key, Group>();
  readonly #byRange = new Map<string, Group>();
  readonly #shared = new SharedState();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Returns the function that removes the watcher. */
  add(watcher: Watcher): () => void {
    const { from, to } = watcher.coverage;
    const isOfKey = to === `${from}\0`;
    const groups = isOfKey ? this.#byKey : this.#byRange;
    const name = isOfKey ? from : JSON.stringify([from, to]);
    const group = groups.get(name) ?? { ...watcher.coverage, watchers: new Set<Watcher>() };
    groups.set(name, group);
    group.watchers.add(watcher);
    watcher.shared = this.#shared;
    this.#size++;
    return () => {
      if (!group.watchers.delete(watcher)) return;
      this.#size--;
      watcher.clear();
      if (group.watchers.size === 0) groups.delete(name);
    };
  }

  readonly changed = (key: Key, locator: Locator, revision: number, valueBytes: number): void => {
    if (this.#size === 0) return;
    const change = { locator, revision, bytes: 2 * key.length + valueBytes + CHANGE_OVERHEAD };
    for (const watcher of this.#byKey.get(key)?.watchers ?? []) watcher.changed(change);
    for (const group of this.#byRange.values())
      if (covers(group, key)) for (const watcher of group.watchers) watcher.changed(change);
  };

  /**
   * Makes all watchers read the log, before changes that `changed` will not report. `revision` is the last reported.
   */
  detach(revision: number): void {
    for (const { watchers } of [...this.#byRange.values(), ...this.#byKey.values()])
      for (const watcher of watchers) watcher.detach(revision);
    this.#shared.records.clear();
  }
}
