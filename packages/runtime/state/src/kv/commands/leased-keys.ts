/** @file What the end of a lease does with its keys. */
import { rangeContains, type KeyRange } from '@hypersync/kv-model';
import type { Work } from '../../machine/work.ts';
import type { IsolatedKeyspace } from '../keyspace/isolated-keyspace.ts';
import { visitLeased } from '../keyspace/queries.ts';
import { StepMeter } from '../keyspace/scans.ts';
import type { Lease } from '../leases/leases.ts';
import { bytesOfKey, type Key } from '../model/record.ts';
import { Refusal } from '../model/refusal.ts';

/**
 * Checks that all keys of a lease are within the ranges.
 * @throws Refusal if one is not.
 */
export function* requireKeysWithin(keyspace: IsolatedKeyspace, { id }: Lease, ranges: readonly KeyRange[]): Work {
  let isWithin = true;
  yield* visitLeased(keyspace, id, (key) => {
    const bytes = bytesOfKey(key);
    isWithin = ranges.some((range) => rangeContains(range, bytes));
    return isWithin;
  });
  if (!isWithin) throw new Refusal('lease-forbidden', id);
}

/** Deletes the keys of a lease under one revision. Returns their number. */
export function* deleteKeysOf(keyspace: IsolatedKeyspace, { id }: Lease): Work<number> {
  const keys: Key[] = [];
  yield* visitLeased(keyspace, id, (key) => keys.push(key) > 0);
  if (keys.length > 0) keyspace.state.revision++;
  const meter = new StepMeter();
  for (const key of keys) {
    keyspace.write(key, null, 0);
    if (meter.isFullAfter(key.length)) yield;
  }
  return keys.length;
}
