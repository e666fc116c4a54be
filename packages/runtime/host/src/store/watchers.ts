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

/** Changes queued for one watcher. Beyond that it reads them from the log, so a slow one costs no memory. */
const MAX_QUEUED = 4096;
const BATCH_CHANGES = 1000;
/** Low enough that one more change, with its previous value, fits into a message. */
const BATCH_BYTES = LIMITS.proposalBytes;

/** A cursor over the changes to a range of keys. */
export class Watcher {
  readonly bounds: Bounds;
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
    if (this.#queue.length >= MAX_QUEUED) {
      this.#scanFrom = locator;
      this.#scanRevision = revision;
    } else if (this.#queue.push({ locator, revision }) === 1) this.#wake();
  }

  /** Makes the watcher look for the changes after `revision` in the log. */
  detach(revision: number): void {
    this.#revision = Math.max(this.#revision, this.#pendingRevision(revision + 1) - 1);
    this.#queue = [];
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
    const { historyStart, state } = keyspace;
    if (this.#pendingRevision(state.revision + 1) < historyStart) throw new Refusal('compacted', historyStart);
    if (this.#scanFrom !== null && this.#ready === 0) this.#scan(keyspace, this.#scanFrom);
    const changes = this.#read(keyspace, Math.min(this.#ready, BATCH_CHANGES));
    this.#returned = this.#queue.splice(0, changes.length).at(-1)?.locator ?? this.#returned;
    this.#revision = Math.max(this.#revision, this.#pendingRevision(state.revision + 1) - 1);
    if ((changes.at(-1)?.entry.modRevision ?? Infinity) <= this.#revision) this.#returned = 0;
    return { changes, revision: this.#revision };
  }

  /**
   * The number of queued changes that may be returned. The revision at which a scan has stopped is held back, at least
   * in part, because it may have no further change, and then no batch would report it as complete.
   */
  get #ready(): number {
    const { length } = this.#queue;
    if (this.#scanFrom === null) return length;
    const complete = this.#queue.findLastIndex(({ revision }) => revision < this.#scanRevision) + 1;
    return length - complete > BATCH_CHANGES ? length - 1 : complete;
  }

  /** Reads up to `limit` queued changes. It splits a revision only if that is too large for a batch. */
  #read(keyspace: Keyspace, limit: number): KeyChange[] {
    const changes: KeyChange[] = [];
    for (let bytes = 0; changes.length < limit && bytes < BATCH_BYTES;) {
      const change = this.#changeOf(keyspace, keyspace.recordAt(this.#queue[changes.length]!.locator)!);
      bytes += 2 * change.entry.key.length + change.entry.value.length + (change.previous?.value.length ?? 0);
      changes.push(change);
    }
    const following = this.#queue[changes.length]?.revision;
    const split = changes.findIndex(({ entry }) => entry.modRevision === following);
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
    const records = this.#revision >= state.revision ? [] : log.records(number, start % SEGMENT_SPAN);
    for (const { kind, key, locator, modRevision: revision } of records) {
      if ((kind !== 'put' && kind !== 'delete') || revision <= this.#revision || locator <= this.#returned) continue;
      this.#scanRevision = revision;
      if (!this.covers(key)) continue;
      if (this.#queue.length >= MAX_QUEUED) return void (this.#scanFrom = locator);
      this.#queue.push({ locator, revision });
    }
    this.#scanFrom = number >= open || this.#revision >= state.revision ? null : (number + 1) * SEGMENT_SPAN;
  }

  #changeOf(keyspace: Keyspace, record: LogRecord): KeyChange {
    const change = {
      type: record.size === DELETED ? 'delete' : 'put',
      entry: entryOf(record.key, record, record.value),
    } as const;
    if (!this.#wantsPrevious) return change;
    const previous = keyspace.recordAt(record.previous);
    // The values that the compaction revision has replaced may have been reclaimed.
    const replacedValue = record.size === DELETED || record.version > 1;
    if (previous === null && replacedValue) throw new Refusal('compacted', record.modRevision + 1);
    return previous === null || previous.size === DELETED
      ? change
      : { ...change, previous: entryOf(previous.key, previous, previous.value) };
  }
}

/** Routes each change to the watchers of its key. */
export class Watchers {
  readonly #byKey = new Map<Key, Set<Watcher>>();
  readonly #ofRanges = new Set<Watcher>();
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
    this.#size++;
    return () => {
      if (!set.delete(watcher)) return;
      this.#size--;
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
