import { aroundReserved, hasFeature, keyAfter, RESERVED_KEYS, type DeleteRequest } from '@hypersync/kv-model';
import type { Work } from '../../machine/work.ts';
import type { IsolatedKeyspace } from '../keyspace/isolated-keyspace.ts';
import { boundsOf, quotaSize } from '../keyspace/keyspace.ts';
import { isWithin, type Bounds } from '../index/memtable.ts';
import { bytesOfKey, type Key } from '../model/record.ts';
import { Refusal } from '../model/refusal.ts';
import { StepMeter, visitRange, type ReadScope } from '../keyspace/scans.ts';
import { maxKeysAt } from '../model/settings.ts';

/** The most keys that are held in memory between finding and deleting them. */
const BATCH_KEYS = 1024;

const RESERVED_BOUNDS = boundsOf(RESERVED_KEYS);

/** What a delete will remove. */
export interface PlannedDelete {
  readonly request: DeleteRequest;
  readonly count: number;
  /** The quota size of its keys. */
  readonly bytes: number;
  /** Whether its limit leaves keys in the range. */
  readonly more: boolean;
  readonly firstBatch: readonly Key[];
}

/**
 * Checks the number of keys that a request deletes or compares.
 * @throws Refusal if one request may not cover this many keys.
 */
export function checkKeyCount(keys: number, featureVersion: number): void {
  const most = maxKeysAt(featureVersion);
  if (keys > most) throw new Refusal('too-many-keys', hasFeature(featureVersion, 'etcdLimits') ? most : 0);
}

/** The deletes of one command. All are planned before the first is performed, and both happen in the same order. */
export class Deletions {
  readonly #keyspace: IsolatedKeyspace;
  readonly #scope: ReadScope;
  readonly #featureVersion: number;
  /** The ranges that the planned deletes will have emptied. */
  readonly #emptied: Bounds[] = [];
  #total = 0;

  constructor(keyspace: IsolatedKeyspace, scope: ReadScope, featureVersion: number) {
    this.#keyspace = keyspace;
    this.#scope = scope;
    this.#featureVersion = featureVersion;
  }

  /** @throws Refusal if the command would delete too many keys. */
  *plan(request: DeleteRequest): Work<PlannedDelete> {
    const bounds = boundsOf(request);
    const earlier = this.#emptied.filter((other) => isWithin(other, bounds.from) || isWithin(bounds, other.from));
    const planned = { request, count: 0, bytes: 0, more: false, firstBatch: [] as Key[] };
    let run: { from: Key; to: Key } | null = null;
    yield* visitRange(this.#keyspace, request, this.#scope, (key, { size }) => {
      if (earlier.some((other) => isWithin(other, key))) return true;
      planned.more = planned.count === request.limit;
      if (planned.more) return false;
      checkKeyCount(++this.#total, this.#featureVersion);
      if (planned.count++ < BATCH_KEYS) planned.firstBatch.push(key);
      planned.bytes += quotaSize(key, size);
      // A range that skips the reserved keys must not count as having emptied them.
      if (run === null || (run.from < RESERVED_BOUNDS.from && key >= RESERVED_BOUNDS.from))
        this.#emptied.push((run = { from: key, to: key }));
      run.to = `${key}\0`;
      return true;
    });
    return planned;
  }

  /** Calls `remove` for each planned key, in order. The earlier deletes must have been performed. */
  *perform({ request, count, firstBatch }: PlannedDelete, remove: (key: Key) => void): Work {
    const meter = new StepMeter();
    let left = count;
    for (let batch = firstBatch; batch.length > 0;) {
      for (const key of batch) {
        remove(key);
        if (meter.isFullAfter(key.length)) yield;
      }
      left -= batch.length;
      if (left === 0) return;
      const next: Key[] = [];
      const rest = { key: keyAfter(bytesOfKey(batch.at(-1)!)), end: request.end };
      const skipsReserved = this.#scope.skipsReserved && aroundReserved(request) !== null;
      yield* visitRange(
        this.#keyspace,
        rest,
        { ...this.#scope, skipsReserved },
        (key) => next.push(key) < Math.min(left, BATCH_KEYS),
      );
      batch = next;
    }
  }
}
