/**
 * @file Returns the space that a requested compaction has freed, from feature version 3 on. Ordinary cleaning drops a
 * swept segment only once the history has moved past the sweep, which takes further writes. Here the few records that
 * the history still refers to are relocated instead, and the segment is dropped at once.
 */
import type { Work } from '../../machine/work.ts';
import { costOf, dropUnneeded, liveBytesOf, RoundBudget, sweep } from './cleaner.ts';
import type { IsolatedKeyspace } from './isolated-keyspace.ts';
import { DELETED, type LogRecord } from '../model/record.ts';
import type { Segment } from '../log/segment-log.ts';
import type { Geometry } from '../model/settings.ts';

/** The space of relocated records. It is never active, so they hide no key. */
const RELOCATED_SPACE = 0;
/** Limits on all relocated records, in segments' worth of records and of bytes. */
const MAX_RELOCATED = { records: 2, bytes: 16 } as const;
/** The most changes of a key to follow. A key with more is assumed to refer to each of its earlier records. */
const MAX_FOLLOWED_CHANGES = 32;
/**
 * The values that the changes of the compaction revision have replaced belong to a compacted revision. They are kept
 * for watches only if they make up no more than this share of their segment.
 */
const MAX_OPTIONAL_SHARE = 1 / 16;

interface Referenced {
  readonly record: LogRecord;
  /** No change after this revision refers to it. */
  readonly neededUntil: number;
}

/**
 * Does one checkpoint's share of reclaiming the segments that were closed before a compacted revision. Returns false if
 * nothing was left that can be reclaimed.
 */
export function* reclaim(keyspace: IsolatedKeyspace, geometry: Geometry, before: number): Work<boolean> {
  const { log } = keyspace;
  const oldestSwept = (): Segment | null => {
    const [oldest] = log.segments;
    return oldest !== undefined && oldest.sweptAt !== 0 && oldest.lastRevision < before ? oldest : null;
  };
  dropUnneeded(keyspace);
  const budget = new RoundBudget(geometry);
  // A round never drops what it has swept, so that the results of its own log entry can still be read.
  const isDropping = oldestSwept() !== null;
  while (budget.isLeft) {
    const segment = isDropping ? oldestSwept() : nextToSweep(keyspace, geometry, before);
    if (segment === null) break;
    const records = yield* isDropping ? drop(keyspace, geometry, segment) : sweep(keyspace, segment);
    if (records === null) break;
    budget.spend(segment, records);
  }
  return !budget.isUntouched;
}

/** Sweeps while about a quarter or more of the compacted part of the log is garbage. */
function nextToSweep(keyspace: IsolatedKeyspace, geometry: Geometry, before: number): Segment | null {
  const unswept = keyspace.log.segments.filter(({ sweptAt }) => sweptAt === 0);
  // The current records that earlier rounds have moved are in later segments.
  const compactedBytesOf = (segment: Segment): number =>
    segment.lastRevision < before ? costOf(segment, geometry) : segment.size - segment.writtenBytes;
  const liveBytes = liveBytesOf(keyspace);
  const garbageBytes = unswept.reduce((sum, segment) => sum + compactedBytesOf(segment), 0) - liveBytes;
  const [oldest] = unswept;
  if (oldest === undefined || oldest.lastRevision >= before) return null;
  return garbageBytes > liveBytes / 3 + geometry.bytes / 4 ? oldest : null;
}

/** Drops the oldest segment and returns the number of its records, or null if the history needs too many of them. */
function* drop(keyspace: IsolatedKeyspace, geometry: Geometry, segment: Segment): Work<number | null> {
  const { log, relocations, state } = keyspace;
  const lastOfKey = new Map<string, LogRecord>();
  let records = 0;
  for (const record of log.records(segment.number)) {
    records++;
    if (record.space !== RELOCATED_SPACE) lastOfKey.set(`${record.space} ${record.key}`, record);
    yield;
  }
  const referenced: Referenced[] = [];
  for (const record of lastOfKey.values()) {
    const neededUntil = record.size === DELETED ? null : lastReferenceTo(keyspace, record, segment);
    if (neededUntil !== null) referenced.push({ record, neededUntil });
    yield;
  }
  const required = referenced.filter(({ neededUntil }) => neededUntil > state.compactRevision);
  const fits = (some: readonly Referenced[], share: number): boolean =>
    relocations.size + some.length <= share * MAX_RELOCATED.records * geometry.records &&
    relocations.bytes + bytesOf(some) <= share * MAX_RELOCATED.bytes * geometry.bytes;
  if (!fits(required, 1)) return null;
  const optionalBytes = bytesOf(referenced) - bytesOf(required);
  const keepsAll = optionalBytes <= MAX_OPTIONAL_SHARE * segment.size && fits(referenced, 1 / 2);
  for (const { record, neededUntil } of keepsAll ? referenced : required) {
    // Unlike `records`, `recordAt` fills in the revisions of a restored key.
    const dated = keyspace.recordAt(record.locator)!;
    const { locator: to } = keyspace.append({ ...dated, space: RELOCATED_SPACE, kind: 'moved', previous: 0 });
    relocations.add(record.locator, { to, bytes: record.length, neededUntil });
    yield;
  }
  log.dropOldest();
  return records;
}

/** Returns the latest revision in the history whose change may have replaced a record, or null if none did. */
function lastReferenceTo(keyspace: IsolatedKeyspace, { key, locator }: LogRecord, { sweptAt }: Segment): number | null {
  const { index, state, historyStart } = keyspace;
  const latest = index.get(state.active.id, key);
  if (latest === undefined || latest.modRevision < historyStart) return null;
  let change = keyspace.recordAt(latest.locator);
  for (let followed = 0; followed < MAX_FOLLOWED_CHANGES; followed++) {
    if (change === null || change.modRevision < historyStart) return null;
    if (change.previous === locator) return change.modRevision;
    change = keyspace.recordAt(change.previous);
  }
  // Changes after the sweep refer to the moved records.
  return sweptAt;
}

const bytesOf = (some: readonly Referenced[]): number => some.reduce((sum, { record }) => sum + record.length, 0);
