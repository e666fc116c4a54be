/**
 * @file Answers the requests that do not go through the log. Each query reads one revision, which must stay available
 * while the query is paused.
 */
import { setOwnedBuffers } from '@hypersync/base/buffer-memory';
import { FIRST_NARROWED_ID, type KeyEntry, type RangeRequest, type StoreResponse } from '@hypersync/kv-model';
import type { Work } from '../../machine/work.ts';
import type { IsolatedKeyspace } from './isolated-keyspace.ts';
import { EntryPool } from './entry-pool.ts';
import { entryOf } from './keyspace.ts';
import { bytesOfKey, keyOf, type Key, type Version } from '../model/record.ts';
import { ResponseBudget, StepMeter, visitKeys, visitPage } from './scans.ts';

/**
 * Reads one page of a range, without counting.
 *
 * @param poolsBytes Whether keys and values may share their buffers with other data. `freeOwnedBuffers` then
 * frees those of the entries.
 * @throws Refusal if the revision is not available.
 */
export function* readPage(
  keyspace: IsolatedKeyspace,
  request: RangeRequest,
  poolsBytes = false,
): Work<StoreResponse<RangeRequest>> {
  if (request.revision) keyspace.checkRevision(request.revision);
  const { revision } = keyspace.state;
  const entries: KeyEntry[] = [];
  const scope = { revision, skipsReserved: true, budget: new ResponseBudget() };
  const keysOnly = request.keysOnly === true;
  const pool = poolsBytes && !keysOnly ? new EntryPool() : null;
  const ownEntryOf = (key: Key, version: Version): KeyEntry => {
    const record = keysOnly && version.lease < FIRST_NARROWED_ID ? null : keyspace.recordAt(version.locator)!;
    return entryOf(key, record ?? version, keysOnly ? undefined : record?.value, poolsBytes);
  };
  const more = yield* visitPage(keyspace, request, scope, (key, version) => {
    entries.push(pool === null ? ownEntryOf(key, version) : pool.entryOf(keyspace.viewAt(version.locator)));
  });
  if (pool !== null && pool.ownChunks.length > 0) setOwnedBuffers(entries, pool.ownChunks);
  return { type: 'range', entries, more, revision };
}

/**
 * Visits the keys that have a lease, in order, while `visit` returns true. No command may be paused when it starts,
 * because the index knows only the latest lease of each key.
 */
export function* visitLeased(
  keyspace: IsolatedKeyspace,
  lease: number,
  visit: (key: Key) => boolean,
  after?: Key,
): Work {
  const { revision } = keyspace.state;
  const meter = new StepMeter();
  for (const key of keyspace.index.leased(lease)) {
    if (after !== undefined && key <= after) continue;
    const version = yield* readKey(keyspace, key, revision);
    if (version?.lease === lease && !visit(key)) return;
    if (meter.isFullAfter()) yield;
  }
}

/** Returns as many keys of a lease as fit into a response. No command may be paused when it starts. */
export function* readLeasedKeys(
  keyspace: IsolatedKeyspace,
  lease: number,
  after?: Uint8Array,
): Work<{ readonly keys: readonly Uint8Array[]; readonly more: boolean }> {
  const budget = new ResponseBudget();
  const keys: Uint8Array[] = [];
  let more = false;
  const visit = (key: Key): boolean => {
    more = !budget.take(key.length);
    if (!more) keys.push(new Uint8Array(bytesOfKey(key)));
    return !more;
  };
  yield* visitLeased(keyspace, lease, visit, after && keyOf(after));
  return { keys, more };
}

/** Returns the version that a key has at an available revision, if it exists then. */
export function* readKey(keyspace: IsolatedKeyspace, key: Key, revision: number): Work<Version | undefined> {
  const latest = keyspace.get(key);
  if (latest !== undefined && latest.modRevision <= revision) return latest;
  if (revision >= keyspace.state.revision && !keyspace.hasUncommitted) return undefined;
  let found: Version | undefined;
  yield* visitKeys(keyspace, { from: key, to: `${key}\0` }, revision, (_, version) => {
    found = version;
    return false;
  });
  return found;
}
