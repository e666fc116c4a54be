/**
 * @file Checks of a request that do not depend on the state. Every member repeats them when it applies a command, so
 * they can change only with the cluster feature version.
 */
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { rangeContains } from './model.ts';
import type { KeyRange, KeyRequest, KeyWatchRequest, StoreRequest, TxnRequest } from './model.ts';

/**
 * @throws HS-1008 if the request exceeds a limit.
 * @throws HS-2400 if it is invalid in another way.
 */
export function checkStoreRequest(request: StoreRequest): void {
  switch (request.type) {
    case 'range':
    case 'put':
    case 'delete':
    case 'txn':
      checkSize(request);
      return void checkKeyRequest(request, false);
    case 'grant':
      checkInteger('The TTL in seconds', request.ttlSeconds, 1, LIMITS.leaseSeconds);
      return checkInteger('The lease ID', request.lease, 1);
    case 'keep-alive':
    case 'revoke':
    case 'lease':
      return checkInteger('The lease ID', request.lease, 1);
    case 'compact':
      return checkInteger('The revision', request.revision, 1);
    case 'restore-begin':
      checkInteger('The revision', request.revision, 0, LIMITS.savedRevision);
      return checkInteger('The restore ID', request.id, 1);
    case 'restore-chunk':
      checkInteger('The offset', request.offset, 0);
      return checkInteger('The restore ID', request.id, 1);
    case 'restore-commit':
      checkInteger('The length', request.length, 0);
      return checkInteger('The restore ID', request.id, 1);
    case 'leases':
      return;
    default:
      throw invalid('The type of the request is unknown.');
  }
}

/** Throws the errors of {@link checkStoreRequest}. */
export function checkKeyWatch(request: KeyWatchRequest): void {
  checkRange(request);
  checkInteger('The revision', request.revision ?? 0, 0);
  if ((request.progressMs ?? 0) !== 0) checkInteger('The progress interval in ms', request.progressMs, 100, 3_600_000);
}

/** The keys that a request may write. */
interface Writes {
  readonly puts: readonly Uint8Array[];
  readonly deletes: readonly KeyRange[];
}

function checkKeyRequest(request: KeyRequest, isNested: boolean): Writes {
  switch (request.type) {
    case 'range':
      checkRange(request);
      checkInteger('The revision', request.revision ?? 0, 0);
      checkInteger('The limit', request.limit ?? 0, 0);
      if (isNested && request.count === true) throw invalid('A range inside a transaction cannot count keys.');
      return { puts: [], deletes: [] };
    case 'put':
      checkKey(request.key, LIMITS.storeKeyBytes);
      if (request.lease !== 'keep') checkInteger('The lease ID', request.lease ?? 0, 0);
      return { puts: [request.key], deletes: [] };
    case 'delete':
      checkRange(request);
      if (request.limit !== undefined) checkInteger('The limit', request.limit, 1, LIMITS.deleteKeys);
      return { puts: [], deletes: [request] };
    case 'txn':
      return checkTxn(request);
    default:
      throw invalid('A transaction can contain only range, put, delete and txn requests.');
  }
}

function checkTxn({ compare, success, failure }: TxnRequest): Writes {
  for (const comparison of compare) {
    checkRange(comparison);
    if (comparison.target !== 'value') checkInteger('The operand of a comparison', comparison.operand, 0);
  }
  const branches = [success, failure].flatMap((requests) => {
    const writes = requests.map((request) => checkKeyRequest(request, true));
    checkDisjoint(writes);
    return writes;
  });
  return { puts: branches.flatMap(({ puts }) => puts), deletes: branches.flatMap(({ deletes }) => deletes) };
}

function checkDisjoint(all: readonly Writes[]): void {
  const writers = new Map<string, Writes>();
  const deleting = all.filter(({ deletes }) => deletes.length > 0);
  for (const one of all) {
    for (const key of one.puts) {
      const name = Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
      const isDeleted = deleting.some(
        (other) => other !== one && other.deletes.some((range) => rangeContains(range, key)),
      );
      if (isDeleted || (writers.get(name) ?? one) !== one)
        throw invalid('A transaction cannot put a key that it also puts or deletes elsewhere.');
      writers.set(name, one);
    }
  }
}

/** Counts without recursion, so that it also bounds the depth of the checks that follow. */
function checkSize(request: KeyRequest): void {
  const requests = [request];
  let comparisons = 0;
  for (const one of requests) {
    if (one.type !== 'txn') continue;
    comparisons += one.compare.length;
    const operations = requests.length - 1 + one.success.length + one.failure.length;
    if (Math.max(operations, comparisons) > LIMITS.txnOperations)
      throw new HyperSyncError(
        codes.limitExceeded,
        `A transaction may have at most ${LIMITS.txnOperations} operations and as many comparisons.`,
      );
    requests.push(...one.success, ...one.failure);
  }
}

/** A bound may be one byte longer than a key, to name the position after it. */
function checkRange({ key, end }: KeyRange): void {
  checkKey(key, LIMITS.storeKeyBytes + 1);
  if (end !== undefined) checkKey(end, LIMITS.storeKeyBytes + 1);
}

function checkKey({ length }: Uint8Array, maxBytes: number): void {
  if (length > maxBytes)
    throw new HyperSyncError(
      codes.limitExceeded,
      `The key is ${length} bytes long; the limit is ${LIMITS.storeKeyBytes}.`,
    );
}

function checkInteger(what: string, value: unknown, min: number, max = Number.MAX_SAFE_INTEGER): void {
  if (typeof value !== 'number' || !Number.isInteger(value) || value < min || value > max)
    throw invalid(`${what} must be an integer from ${min} to ${max}.`);
}

const invalid = (message: string): HyperSyncError => new HyperSyncError(codes.invalidStoreRequest, message);
