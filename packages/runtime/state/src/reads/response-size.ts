/** @file Bounds the size of a response without reading its values. */
import { LIMITS } from '@hypersync/base';
import type { KeyResult, RangeRequest, StoreResult } from '@hypersync/kv-model';
import type { IsolatedKeyspace } from '../kv/keyspace/isolated-keyspace.ts';
import { ResponseBudget, visitPage } from '../kv/keyspace/scans.ts';
import type { Locator } from '../kv/model/record.ts';
import { throwIfRefused } from '../kv/model/refusal.ts';

/** What an entry or a lease adds to a response besides its key and value. */
export const RESPONSE_ENTRY_BYTES = 128;

/** Returns the size of the largest response with this many entries, of which none exceeds `entryBytes`. */
export function maxResponseBytes(entryBytes: number, entries: number = LIMITS.rangeKeys): number {
  const count = Math.min(entries, LIMITS.rangeKeys);
  return Math.min(count * entryBytes, LIMITS.rangeBytes + entryBytes) + count * RESPONSE_ENTRY_BYTES;
}

/** Returns the size of a page, or null if one step through the index does not reach its end. */
export function measurePage(keyspace: IsolatedKeyspace, request: RangeRequest): number | null {
  const { revision, compactRevision } = keyspace.state;
  // The read will be refused.
  if (request.revision && (request.revision > revision || request.revision < compactRevision)) return 0;
  let bytes = 0;
  const scope = { revision, skipsReserved: true, budget: new ResponseBudget() };
  const scan = visitPage(keyspace, request, scope, (key, { size }) => {
    bytes += RESPONSE_ENTRY_BYTES + key.length + (request.keysOnly === true ? 0 : size);
  });
  return scan.next().done === true ? bytes : null;
}

/**
 * Returns the number of entries in the result of a command.
 * @throws The error for which the store refused it.
 */
export function countResultEntries(encoded: Uint8Array | null): number {
  throwIfRefused(encoded);
  if (encoded === null) return 0;
  const [, result] = JSON.parse(Buffer.from(encoded).toString()) as [number, StoreResult<Locator>];
  return entriesIn(result);
}

function entriesIn(result: StoreResult<Locator> | KeyResult<Locator>): number {
  if (result.type === 'txn') return result.results.reduce((sum, one) => sum + entriesIn(one), 0);
  if (result.type === 'range') return result.entries.length;
  if (result.type === 'delete') return result.previous.length;
  return result.type === 'put' && result.previous !== undefined ? 1 : 0;
}
