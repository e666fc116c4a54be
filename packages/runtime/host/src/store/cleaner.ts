/**
 * @file Reclaims the space of compacted records, oldest segment first, in two steps. A sweep copies the segment's
 * current records to the end of the log. The segment is dropped once no record in the history refers to it any more.
 */
import { count, type Keyspace } from './keyspace.ts';
import { DELETED, HEADER_BYTES, type Key } from './record.ts';
import type { Segment } from './segment-log.ts';
import type { Geometry } from './settings.ts';

/** Each segment counts as this share of a full one larger than it is, so that small ones are merged in time. */
const FILE_OVERHEAD = 1 / 64;
const MAX_SWEPT_SEGMENTS = 64;

/** Does one checkpoint's share of cleaning, which is about twice what a checkpoint adds. */
export function clean(keyspace: Keyspace, geometry: Geometry): void {
  while (canDrop(keyspace)) keyspace.log.dropOldest();
  let [bytes, records] = [0, 0];
  for (
    let swept = 0;
    swept < MAX_SWEPT_SEGMENTS && bytes < 2 * geometry.bytes && records < 2 * geometry.records;
    swept++
  ) {
    const segment = nextToSweep(keyspace, geometry);
    if (segment === null) return;
    bytes += segment.size;
    records += sweep(keyspace, segment);
  }
}

export function needsCleaning(keyspace: Keyspace, geometry: Geometry): boolean {
  return canDrop(keyspace) || nextToSweep(keyspace, geometry) !== null;
}

function canDrop({ log, state, historyStart }: Keyspace): boolean {
  const sweptAt = log.segments[0]?.sweptAt ?? 0;
  return state.mergeCursor === null && sweptAt !== 0 && sweptAt < historyStart;
}

/** Sweeps only while more than half of the compacted part of the log is garbage, which bounds the copying per write. */
function nextToSweep({ log, state, historyStart }: Keyspace, geometry: Geometry): Segment | null {
  if (state.mergeCursor !== null) return null;
  const candidates = log.segments.filter(({ sweptAt, lastRevision }) => sweptAt === 0 && lastRevision < historyStart);
  const bytes = candidates.reduce((sum, { size }) => sum + size + FILE_OVERHEAD * geometry.bytes, 0);
  const spaces = [state.active, ...(state.staged === null ? [] : [state.staged.space])];
  const liveBytes = spaces.reduce((sum, space) => sum + space.bytes + HEADER_BYTES * space.keys, 0);
  return bytes > 2 * (liveBytes + geometry.bytes) ? candidates[0]! : null;
}

/** Returns the number of records in the segment. */
function sweep(keyspace: Keyspace, segment: Segment): number {
  const { log, index, state } = keyspace;
  let records = 0;
  for (const record of log.records(segment.number)) {
    records++;
    const isInUse = record.space === state.active.id || record.space === state.staged?.space.id;
    if (isInUse && record.size !== DELETED && index.get(record.space, record.key)?.locator === record.locator)
      keyspace.append({ ...record, kind: 'moved', previous: 0 });
  }
  segment.sweptAt = state.revision;
  return records;
}

/** Copies the next keys of the former space into the active one, after a merging restore. */
export function continueMerge(keyspace: Keyspace, geometry: Geometry): void {
  const { state, index } = keyspace;
  if (state.mergeCursor === null) return;
  const keys: Key[] = [];
  let [bytes, isComplete] = [0, true];
  for (const [key, { size }] of index.scan(state.former.id, { from: state.mergeCursor, to: null })) {
    if (size === DELETED) continue;
    isComplete = keys.length < geometry.records / 2 && bytes < geometry.bytes / 2;
    if (!isComplete) break;
    keys.push(key);
    bytes += size;
  }
  for (const key of keys) {
    const version = keyspace.get(key);
    if (version?.space !== state.former.id) continue;
    keyspace.append({ ...keyspace.recordAt(version.locator)!, space: state.active.id, kind: 'moved', previous: 0 });
    count(state.former, -1, key, version);
    count(state.active, 1, key, version);
  }
  state.mergeCursor = isComplete ? null : `${keys.at(-1)!}\0`;
}
