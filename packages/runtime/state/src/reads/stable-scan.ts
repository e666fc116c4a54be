/** @file Scans of one revision that go on when that revision is compacted. */
import { aroundReserved, type KeyRange } from '@hypersync/kv-model';
import { boundsOf } from '../kv/keyspace/keyspace.ts';
import { isWithin, Memtable, merged, type Bounds, type IndexEntry } from '../kv/index/memtable.ts';
import { DELETED, SEGMENT_SPAN, type Key, type LogRecord, type Version } from '../kv/model/record.ts';
import { Refusal } from '../kv/model/refusal.ts';
import { StepMeter, visitKeys } from '../kv/keyspace/scans.ts';
import { countAt } from './count-at.ts';
import type { HeldLog } from './held-log.ts';

/** Each step yields the keys that it has found, in order. The store may change between steps. */
export type Scan = Generator<readonly IndexEntry[], void, void>;

const NONE: readonly IndexEntry[] = [];

/**
 * Scans a range at a revision. Like every request, it skips the reserved keys unless it lies among them.
 *
 * @param written Ranges that are read at the next revision instead, as a transaction sees what it has written.
 * @param limit The scan ends with the step that reaches this number of keys.
 * @throws Refusal if the revision was compacted before the log was held.
 */
export function* scanRange(
  log: HeldLog,
  range: KeyRange,
  revision: number,
  written: readonly KeyRange[],
  limit: number,
): Scan {
  let left = limit;
  for (const part of partsOf(range, revision, written)) {
    for (const page of scanBounds(log, part.bounds, part.revision, left)) {
      left -= page.length;
      yield page;
      if (left <= 0) return;
    }
  }
}

/** Counts the keys that `scanRange` finds, in steps between which the store may change. */
export function* countRange(
  log: HeldLog,
  range: KeyRange,
  revision: number,
  written: readonly KeyRange[],
): Generator<void, number, void> {
  let count = 0;
  for (const part of partsOf(range, revision, written)) count += yield* countBounds(log, part.bounds, part.revision);
  return count;
}

/** Divides a range into the parts that are each read at one revision, in order. */
function* partsOf(
  range: KeyRange,
  revision: number,
  written: readonly KeyRange[],
): Generator<{ readonly bounds: Bounds; readonly revision: number }> {
  const later = written.map(boundsOf).sort((a, b) => (a.from < b.from ? -1 : 1));
  for (const part of aroundReserved(range) ?? [range]) {
    const { from: start, to } = boundsOf(part);
    let from: Key | null = start;
    for (const bounds of later) {
      if (from === null || (to !== null && bounds.from >= to)) break;
      if (bounds.to !== null && bounds.to <= from) continue;
      if (bounds.from > from) yield { bounds: { from, to: bounds.from }, revision };
      const end = to === null || (bounds.to !== null && bounds.to < to) ? bounds.to : to;
      yield { bounds: { from: bounds.from > from ? bounds.from : from, to: end }, revision: revision + 1 };
      from = end;
    }
    if (from !== null) yield { bounds: { from, to }, revision };
  }
}

function* countBounds(log: HeldLog, bounds: Bounds, revision: number): Generator<void, number, void> {
  const { keyspace } = log;
  const steps = countAt(keyspace, bounds, revision);
  while (revision >= keyspace.state.compactRevision) {
    const step = steps.next();
    if (step.done === true) return step.value;
    yield;
  }
  // The index no longer knows the revision.
  let count = 0;
  for (const page of scanBounds(log, bounds, revision)) {
    count += page.length;
    yield;
  }
  return count;
}

function* scanBounds(log: HeldLog, bounds: Bounds, revision: number, limit = Number.POSITIVE_INFINITY): Scan {
  const { keyspace } = log;
  if (revision < log.oldestRevision) throw new Refusal('compacted', keyspace.state.compactRevision);
  let { from } = bounds;
  if (bounds.to !== null && from >= bounds.to) return;
  let page: IndexEntry[] = [];
  let left = limit;
  const steps = visitKeys(keyspace, bounds, revision, (key, version) => {
    page.push([key, version]);
    return --left > 0;
  });
  while (revision >= keyspace.state.compactRevision) {
    page = [];
    const { done } = steps.next();
    const last = page.at(-1);
    if (last !== undefined) from = `${last[0]}\0`;
    yield page;
    if (done === true) return;
  }
  yield* scanCompacted(log, { from, to: bounds.to }, revision);
}

/** The index no longer knows the revision, so this scans the current keys and undoes the changes since then. */
function* scanCompacted(log: HeldLog, bounds: Bounds, revision: number): Scan {
  const undone = new UndoneChanges(log, bounds, revision);
  for (let rest: Bounds | null = bounds; rest !== null;) {
    yield* undone.catchUp();
    const meter = new StepMeter();
    const page: IndexEntry[] = [];
    const entries = merged(undone.versions.scan(rest, 0), log.keyspace.scan(rest));
    rest = null;
    for (const entry of entries) {
      if (entry[1].size !== DELETED) page.push(entry);
      if (!meter.isFullAfter()) continue;
      rest = { from: `${entry[0]}\0`, to: bounds.to };
      break;
    }
    yield page;
  }
}

/** Follows the log, and notes what each key that changes after a revision was at that revision. */
class UndoneChanges {
  /** A key that did not exist has a version that is deleted. */
  readonly versions = new Memtable();
  readonly #log: HeldLog;
  readonly #bounds: Bounds;
  readonly #revision: number;
  #segment: number;
  #offset = 0;

  constructor(log: HeldLog, bounds: Bounds, revision: number) {
    this.#log = log;
    this.#bounds = bounds;
    this.#revision = revision;
    this.#segment = log.firstSegmentAfter(revision);
  }

  /** Its last step reaches the end of the log. */
  *catchUp(): Scan {
    const { log } = this.#log.keyspace;
    for (;;) {
      const closed = this.#log.segment(this.#segment);
      const end = log.end;
      const meter = new StepMeter();
      for (const record of log.records(this.#segment, this.#offset, closed)) {
        this.#note(record);
        this.#offset = (record.locator % SEGMENT_SPAN) + record.length;
        if (meter.isFullAfter()) yield NONE;
      }
      if (closed === undefined && log.end === end) return;
      if (closed === undefined) continue;
      this.#segment++;
      this.#offset = 0;
      yield NONE;
    }
  }

  #note(change: LogRecord): void {
    const { kind, key, modRevision } = change;
    if ((kind !== 'put' && kind !== 'delete') || modRevision <= this.#revision) return;
    if (isWithin(this.#bounds, key) && this.versions.get(key) === undefined)
      this.versions.set(key, this.#replacedBy(change), 0);
  }

  #replacedBy({ locator, space, modRevision, version, previous }: LogRecord): Version {
    if (version === 1) return { locator, space, createRevision: 0, modRevision, version: 0, lease: 0, size: DELETED };
    const replaced = this.#log.follow(previous);
    if (replaced === null) throw new Refusal('compacted', this.#log.keyspace.state.compactRevision);
    return replaced;
  }
}
