/**
 * @file Reclaims the space of compacted records, oldest segment first, in two steps. A sweep copies the segment's
 * current records to the end of the log. The segment is dropped once no record in the history refers to it any more.
 */
import type { Work } from '../../machine/work.ts';
import { count, type Keyspace } from './keyspace.ts';
import { DELETED, HEADER_BYTES, type Key } from '../model/record.ts';
import { StepMeter } from './scans.ts';
import type { Segment } from '../log/segment-log.ts';
import type { Geometry } from '../model/settings.ts';

/** The cost of a segment's file, as a share of a full segment. It makes cleaning merge small segments eventually. */
const FILE_OVERHEAD = 1 / 64;
const MAX_SWEPT_SEGMENTS = 64;

/** One checkpoint's share of cleaning, which is about twice what a checkpoint adds. */
export class RoundBudget {
  readonly #geometry: Geometry;
  #segments = 0;
  #bytes = 0;
  #records = 0;

  constructor(geometry: Geometry) {
    this.#geometry = geometry;
  }

  get isLeft(): boolean {
    const { bytes, records } = this.#geometry;
    return this.#segments < MAX_SWEPT_SEGMENTS && this.#bytes < 2 * bytes && this.#records < 2 * records;
  }

  get isUntouched(): boolean {
    return this.#segments === 0;
  }

  spend({ size }: Segment, records: number): void {
    this.#segments++;
    this.#bytes += size;
    this.#records += records;
  }
}

/** Does one checkpoint's share of cleaning. */
export function* clean(keyspace: Keyspace, geometry: Geometry): Work {
  dropUnneeded(keyspace);
  for (const budget = new RoundBudget(geometry); budget.isLeft;) {
    const segment = nextToSweep(keyspace, geometry);
    if (segment === null) return;
    budget.spend(segment, yield* sweep(keyspace, segment));
  }
}

/** Drops the segments that were swept before the history starts. */
export function dropUnneeded(keyspace: Keyspace): void {
  while (canDrop(keyspace)) keyspace.log.dropOldest();
}

/** Whether a segment can be dropped or is worth sweeping. */
export function needsCleaning(keyspace: Keyspace, geometry: Geometry): boolean {
  return canDrop(keyspace) || nextToSweep(keyspace, geometry) !== null;
}

function canDrop({ log, state, historyStart }: Keyspace): boolean {
  const sweptAt = log.segments[0]?.sweptAt ?? 0;
  return state.mergeCursor === null && sweptAt !== 0 && sweptAt < historyStart;
}

/** Sweeps only while more than half of the compacted part of the log is garbage, which bounds the copying per write. */
function nextToSweep(keyspace: Keyspace, geometry: Geometry): Segment | null {
  const { log, state, historyStart } = keyspace;
  if (state.mergeCursor !== null) return null;
  const candidates = log.segments.filter(({ sweptAt, lastRevision }) => sweptAt === 0 && lastRevision < historyStart);
  const bytes = candidates.reduce((sum, segment) => sum + costOf(segment, geometry), 0);
  return bytes > 2 * (liveBytesOf(keyspace) + geometry.bytes) ? candidates[0]! : null;
}

/** Returns the bytes that dropping a segment is worth. */
export function costOf({ size }: Segment, geometry: Geometry): number {
  return size + FILE_OVERHEAD * geometry.bytes;
}

/** Returns about the size of the current records. */
export function liveBytesOf({ state }: Keyspace): number {
  const spaces = [state.active, ...(state.staged === null ? [] : [state.staged.space])];
  return spaces.reduce((sum, space) => sum + space.bytes + HEADER_BYTES * space.keys, 0);
}

/** Copies the current records of a segment to the end of the log. Returns the number of all its records. */
export function* sweep(keyspace: Keyspace, segment: Segment): Work<number> {
  const { log, index, state } = keyspace;
  let records = 0;
  for (const record of log.records(segment.number)) {
    records++;
    const isInUse = record.space === state.active.id || record.space === state.staged?.space.id;
    if (isInUse && record.size !== DELETED && index.get(record.space, record.key)?.locator === record.locator)
      keyspace.append({ ...record, kind: 'moved', previous: 0 });
    yield;
  }
  segment.sweptAt = state.revision;
  return records;
}

/** Copies the next keys of the former space into the active one, after a merging restore. */
export function* continueMerge(keyspace: Keyspace, geometry: Geometry): Work {
  const { state } = keyspace;
  if (state.mergeCursor === null) return;
  const { keys, isComplete } = yield* nextToMerge(keyspace, geometry, state.mergeCursor);
  for (const key of keys) {
    yield;
    const version = keyspace.get(key);
    if (version?.space !== state.former.id) continue;
    keyspace.append({ ...keyspace.recordAt(version.locator)!, space: state.active.id, kind: 'moved', previous: 0 });
    count(state.former, -1, key, version);
    count(state.active, 1, key, version);
  }
  state.mergeCursor = isComplete ? null : `${keys.at(-1)!}\0`;
}

function* nextToMerge(
  { state, index }: Keyspace,
  geometry: Geometry,
  cursor: Key,
): Work<{ readonly keys: readonly Key[]; readonly isComplete: boolean }> {
  const meter = new StepMeter();
  const keys: Key[] = [];
  let bytes = 0;
  for (let from: Key | null = cursor; from !== null; yield) {
    const scan = index.scan(state.former.id, { from, to: null });
    from = null;
    for (const [key, { size }] of scan) {
      if (size !== DELETED) {
        if (keys.length >= geometry.records / 2 || bytes >= geometry.bytes / 2) return { keys, isComplete: false };
        keys.push(key);
        bytes += size;
      }
      if (!meter.isFullAfter()) continue;
      from = `${key}\0`;
      break;
    }
  }
  return { keys, isComplete: true };
}
