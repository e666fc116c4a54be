/** @file Turns what the store has computed into responses, and answers the requests that do not go through the log. */
import { codes, HyperSyncError } from '@hypersync/base';
import type {
  KeyEntry,
  KeyRequest,
  KeyResult,
  RangeRequest,
  StoreCommand,
  StoreResponse,
  StoreResult,
} from '@hypersync/kv-model';
import { boundsOf, entryOf, type Keyspace } from './keyspace.ts';
import { bytesOfKey, type Locator } from './record.ts';
import { throwIfRefused } from './refusal.ts';
import { readRange, ResponseBudget } from './transaction.ts';

/** Encodes a result for the deduplication table, which is part of the state's digest. */
export function encodeResult(result: StoreResult<Locator>, revision: number): Uint8Array {
  return new Uint8Array(Buffer.from(JSON.stringify([revision, result])));
}

/**
 * Returns the response to a command that has been applied.
 *
 * @throws The error for which the store refused it.
 * @throws HS-2058 if its result is no longer known.
 */
export function responseTo(keyspace: Keyspace, command: StoreCommand, encoded: Uint8Array | null): StoreResponse {
  throwIfRefused(encoded);
  if (encoded === null) throw resultLost();
  const [revision, result] = JSON.parse(Buffer.from(encoded).toString()) as [number, StoreResult<Locator>];
  if (result.type !== command.type) throw resultLost();
  const isOfKeys = result.type === 'put' || result.type === 'delete' || result.type === 'txn';
  return { ...(isOfKeys ? expand(keyspace, command as KeyRequest, result) : (result as StoreResult)), revision };
}

function expand(keyspace: Keyspace, request: KeyRequest | undefined, result: KeyResult<Locator>): KeyResult {
  const entryAt = (locator: Locator): KeyEntry => {
    const record = keyspace.recordAt(locator);
    if (record === null) throw resultLost();
    return entryOf(
      record.key,
      record,
      request?.type === 'range' && request.keysOnly === true ? undefined : record.value,
    );
  };
  switch (result.type) {
    case 'range':
      return { ...result, entries: result.entries.map(entryAt) };
    case 'delete':
      return { ...result, previous: result.previous.map(entryAt) };
    case 'put': {
      const { previous, ...rest } = result;
      return previous === undefined ? rest : { ...rest, previous: entryAt(previous) };
    }
    case 'txn': {
      const requests = request?.type === 'txn' ? request[result.succeeded ? 'success' : 'failure'] : [];
      return { ...result, results: result.results.map((one, i) => expand(keyspace, requests[i], one)) };
    }
  }
}

function resultLost(): HyperSyncError {
  const message = 'The request was decided, but its result is no longer known.';
  return new HyperSyncError(codes.writeOutcomeUnknown, message, { details: { retryable: false } });
}

/**
 * Reads one page of a range, without counting.
 *
 * @throws Refusal if the revision is not available.
 */
export function pageOf(keyspace: Keyspace, request: RangeRequest): StoreResponse<RangeRequest> {
  if (request.revision) keyspace.checkRevision(request.revision);
  const { entries, more } = readRange(keyspace, request, new ResponseBudget());
  const valueOf = (locator: Locator): Uint8Array | undefined =>
    request.keysOnly === true ? undefined : keyspace.recordAt(locator)!.value;
  const page = entries.map(([key, version]) => entryOf(key, version, valueOf(version.locator)));
  return { type: 'range', entries: page, more, revision: keyspace.state.revision };
}

/**
 * Counts up to `limit` keys of a range at a revision. Returns the key at which to continue, or null at the end.
 *
 * @throws Refusal if the revision is not available.
 */
export function countKeys(
  keyspace: Keyspace,
  request: RangeRequest & { readonly revision: number },
  limit: number,
): { readonly count: number; readonly next: Uint8Array | null } {
  keyspace.checkRevision(request.revision);
  let count = 0;
  for (const [key] of keyspace.scan(boundsOf(request), request.revision)) {
    if (count === limit) return { count, next: bytesOfKey(key) };
    count++;
  }
  return { count, next: null };
}
