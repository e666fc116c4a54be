/** @file Waits until a listener has memory for a response. Each function returns null if it need not wait. */
import { LIMITS } from '@hypersync/base';
import type { StoreCommand, StoreQuery } from '@hypersync/kv-model';
import type { ResponseRoom } from '@hypersync/network';
import { countResultEntries, maxResponseBytes, measurePage, RESPONSE_ENTRY_BYTES } from '@hypersync/state';
import type { StoreState } from '@hypersync/state';

/** What is needed to estimate the size of a response. */
export interface ResponseSource {
  /** The size of the largest key with its value. */
  readonly entryBytes: number;
  /** Returns null unless the built-in store can be read. */
  readonly state: () => StoreState | null;
}

/** Reserves memory for the response to a query. Returns null if there is no need to wait. */
export function roomForQuery(room: ResponseRoom, query: StoreQuery, source: ResponseSource): Promise<void> | null {
  if (query.type === 'leases') return room.reserve((source.state()?.leases.size ?? 0) * RESPONSE_ENTRY_BYTES);
  if (query.type === 'lease') {
    if (query.keys !== true) return null;
    return room.reserve(maxResponseBytes(LIMITS.storeKeyBytes, source.state()?.leases.find(query.lease)?.keys ?? 0));
  }
  const entries = query.end === undefined ? 1 : query.limit || LIMITS.rangeKeys;
  const maxBytes = maxResponseBytes(query.keysOnly === true ? LIMITS.storeKeyBytes : source.entryBytes, entries);
  return room.reserve(maxBytes, () => {
    const state = source.state();
    return (state === null ? null : measurePage(state.keyspace, query)) ?? maxBytes;
  });
}

/** Reserves memory for the response to a command that has been applied. Returns null if there is no need to wait. */
export function roomForResult(
  room: ResponseRoom,
  { type }: StoreCommand,
  result: Uint8Array | null,
  entryBytes: number,
): Promise<void> | null {
  if (type !== 'put' && type !== 'delete' && type !== 'txn') return null;
  return room.reserve(maxResponseBytes(entryBytes), () => maxResponseBytes(entryBytes, countResultEntries(result)));
}
