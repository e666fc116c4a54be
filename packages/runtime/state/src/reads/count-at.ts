/**
 * @file Counts the keys of a range without visiting them. The index knows how many keys any range has now. The count at
 * an earlier revision differs only by the keys that have been created or deleted since, and the summaries of the
 * index's blocks locate these keys.
 */
import type { Work } from '../machine/work.ts';
import type { IsolatedKeyspace } from '../kv/keyspace/isolated-keyspace.ts';
import { isWithin, type Bounds } from '../kv/index/memtable.ts';
import { DELETED, type Key, type Version } from '../kv/model/record.ts';
import { nearVersion, StepMeter, versionAt, visitKeys } from '../kv/keyspace/scans.ts';
import { RecentCounts } from './recent-counts.ts';

/**
 * Returns the number of keys at a revision, which must stay available across the pauses. For the next page of a list,
 * it subtracts the keys of the last page from that page's count, so the changes to the rest are examined only once.
 */
export function* countAt(keyspace: IsolatedKeyspace, bounds: Bounds, revision: number): Work<number> {
  const recentCounts = RecentCounts.of(keyspace);
  const known = recentCounts.take(bounds, revision);
  const count =
    known === undefined || !isWithin(bounds, bounds.from)
      ? yield* countAnew(keyspace, bounds, revision)
      : known.count - (yield* countAnew(keyspace, { from: known.from, to: bounds.from }, revision));
  recentCounts.add(bounds, revision, count);
  return count;
}

function* countAnew(keyspace: IsolatedKeyspace, bounds: Bounds, revision: number): Work<number> {
  if (!isWithin(bounds, bounds.from)) return 0;
  if (keyspace.state.mergeCursor === null) return yield* countInIndex(keyspace, bounds, revision);
  // During a merge the keys are in two spaces, and no summary says how many are in both.
  let count = 0;
  yield* visitKeys(keyspace, bounds, revision, () => ++count > 0);
  return count;
}

/** Counts part by part. Each part ends after a step's share of changed keys, and is read from the index at once. */
function* countInIndex(keyspace: IsolatedKeyspace, bounds: Bounds, revision: number): Work<number> {
  const { index, state } = keyspace;
  const space = state.active.id;
  let count = 0;
  for (let from: Key | null = bounds.from; from !== null && from !== bounds.to;) {
    const meter = new StepMeter();
    const changed: Version[] = [];
    let { to } = bounds;
    for (const [key, latest] of index.createdOrDeletedAfter(space, { from, to }, revision)) {
      changed.push(latest);
      if (!meter.isFullAfter(latest.size)) continue;
      to = `${key}\0`;
      break;
    }
    count += index.count(space, { from, to });
    for (const latest of changed) {
      const near = nearVersion(keyspace, latest, revision, meter);
      const earlier = near === null ? null : yield* versionAt(keyspace, near, revision, meter);
      count += Number(earlier !== null && earlier.size !== DELETED) - Number(latest.size !== DELETED);
    }
    from = to;
    if (to !== bounds.to) yield;
  }
  return count;
}
