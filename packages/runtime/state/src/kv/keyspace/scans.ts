/**
 * @file Scans that can pause. They keep no scan of the index open across a pause, because the index changes in the
 * background.
 */
import { LIMITS } from '@hypersync/base';
import { aroundReserved, type KeyRange, type RangeRequest } from '@hypersync/kv-model';
import type { Work } from '../../machine/work.ts';
import type { IsolatedKeyspace } from './isolated-keyspace.ts';
import { boundsOf } from './keyspace.ts';
import type { Bounds, IndexEntry } from '../index/memtable.ts';
import { DELETED, type Key, type LogRecord, type Version } from '../model/record.ts';

const STEP_KEYS = 256;
/** A record counts as one more key for each this many bytes, because its value may be read. */
const BYTES_PER_KEY = 4096;

/** Measures the work of a loop, and divides it into steps. */
export class StepMeter {
  #keys = 0;

  /** Counts a key or a record. */
  add(bytes: number): void {
    this.#keys += 1 + bytes / BYTES_PER_KEY;
  }

  /** Counts a key or a record, and returns whether the step is over. If so, the caller must pause. */
  isFullAfter(bytes = 0): boolean {
    this.add(bytes);
    if (this.#keys < STEP_KEYS) return false;
    this.#keys = 0;
    return true;
  }
}

/** What is left of the size limit of one response. */
export class ResponseBudget {
  #keys: number = LIMITS.rangeKeys;
  #bytes: number = LIMITS.rangeBytes;

  /** Returns whether the entry still fits. The first entry always does. */
  take(bytes: number): boolean {
    if (this.#keys === 0 || this.#bytes <= 0) return false;
    this.#keys--;
    this.#bytes -= bytes;
    return true;
  }
}

/** Receives a key, and returns whether to continue the scan. It must not write. */
type Visitor = (key: Key, version: Version) => boolean;

/**
 * Visits the keys that exist at a revision, in order. The revision must stay available across the pauses. A command
 * passes infinity to see its own writes.
 */
export function* visitKeys(keyspace: IsolatedKeyspace, bounds: Bounds, revision: number, visit: Visitor): Work {
  const meter = new StepMeter();
  let { from } = bounds;
  for (;;) {
    const pausedAt = visitUntilPause(keyspace, { from, to: bounds.to }, revision, meter, visit);
    if (pausedAt === null) return;

    const [key, later] = pausedAt;
    const version = yield* versionAt(keyspace, later, revision, meter);
    if (exists(version)) {
      const goesOn = visit(key, version);
      if (!goesOn) return;
    }
    from = `${key}\0`;
    if (from === bounds.to) return;
    yield;
  }
}

/** Visits keys for one step. Returns the next key with the oldest version read so far, or null if the visit is over. */
function visitUntilPause(
  keyspace: IsolatedKeyspace,
  bounds: Bounds,
  revision: number,
  meter: StepMeter,
  visit: Visitor,
): IndexEntry | null {
  for (const entry of keyspace.scanLatest(bounds, revision)) {
    const { 0: key, 1: latest } = entry;
    if (meter.isFullAfter(latest.size)) return entry;

    const version = latest.modRevision > revision ? nearVersion(keyspace, latest, revision, meter) : latest;
    if (version !== null && version.modRevision > revision) return [key, version];
    if (!exists(version)) continue;

    const goesOn = visit(key, version);
    if (!goesOn) break;
  }
  return null;
}

function exists(version: Version | null): version is Version {
  return version !== null && version.size !== DELETED;
}

/** How a request reads its ranges. */
export interface ReadScope {
  readonly revision: number;
  /** False only for the commands of feature version 2, which every release must apply alike. */
  readonly skipsReserved: boolean;
}

/** Like `visitKeys`, for the range of a request. */
export function* visitRange(keyspace: IsolatedKeyspace, range: KeyRange, scope: ReadScope, visit: Visitor): Work {
  const parts = scope.skipsReserved ? aroundReserved(range) : null;
  if (parts === null) return yield* visitKeys(keyspace, boundsOf(range), scope.revision, visit);
  let goesOn = true;
  const visitPart: Visitor = (key, version) => {
    goesOn = visit(key, version);
    return goesOn;
  };
  for (const part of parts) {
    yield* visitKeys(keyspace, boundsOf(part), scope.revision, visitPart);
    if (!goesOn) return;
  }
}

/**
 * Visits one page of a range, and returns whether more keys follow.
 *
 * @param revision The revision to read if the request names none.
 */
export function* visitPage(
  keyspace: IsolatedKeyspace,
  request: RangeRequest,
  { revision, skipsReserved, budget }: ReadScope & { readonly budget: ResponseBudget },
  visit: (key: Key, version: Version) => void,
): Work<boolean> {
  let left = request.limit || Number.POSITIVE_INFINITY;
  let more = false;
  yield* visitRange(keyspace, request, { revision: request.revision || revision, skipsReserved }, (key, version) => {
    const bytes = request.keysOnly === true ? key.length : key.length + version.size;
    if (left === 0 || !budget.take(bytes)) {
      more = true;
      return false;
    }

    left--;
    visit(key, version);
    return true;
  });
  return more;
}

/** Follows a key's earlier records toward a revision until the step is over. Returns null if it did not exist then. */
export function nearVersion(
  keyspace: IsolatedKeyspace,
  from: Version,
  revision: number,
  meter: StepMeter,
): LogRecord | null {
  let record = keyspace.recordAt(from.locator);
  while (record !== null && record.modRevision > revision) {
    const { length } = record;
    record = keyspace.recordAt(record.previous);
    // The caller pauses only if the revision has not been reached.
    if (record === null || record.modRevision <= revision) meter.add(length);
    else if (meter.isFullAfter(length)) break;
  }
  return record;
}

/** Returns the version that a key had at a revision, given a later one. Returns null if it had none. */
export function* versionAt(
  keyspace: IsolatedKeyspace,
  from: Version,
  revision: number,
  meter: StepMeter,
): Work<Version | null> {
  let version: Version | null = from;
  while (version !== null && version.modRevision > revision) {
    yield;
    version = nearVersion(keyspace, version, revision, meter);
  }
  return version;
}
