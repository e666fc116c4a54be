/**
 * @file Checks of a request that do not depend on the state. Every member repeats them when it applies a command, so
 * they can change only with the cluster feature version.
 */
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { hasFeature } from './features.ts';
import { rangeContains } from './model.ts';
import type {
  Comparison,
  GrantRequest,
  KeyRange,
  KeyRequest,
  KeyWatchRequest,
  StoreRequest,
  TxnRequest,
} from './model.ts';
import { checkSize, HIGHEST_LIMITS, type RequestLimits } from './request-limits.ts';
import { isInt64Text, narrowLeaseId } from './wide-lease.ts';
import { HIGHEST_JUMP } from './rebuilt-revision.ts';

/**
 * Checks that a store request is well formed and within the limits.
 *
 * @param limits The cluster's limits. The default refuses only what no cluster accepts.
 * @throws HS-1008 if the request exceeds a limit.
 * @throws HS-2400 if it is invalid in another way.
 */
export function checkStoreRequest(request: StoreRequest, limits: RequestLimits = HIGHEST_LIMITS): void {
  switch (request.type) {
    case 'range':
    case 'put':
    case 'delete':
    case 'txn':
      checkSize(request, limits);
      return void checkKeyRequest(request, false, limits);
    case 'grant':
      return checkGrant(request, limits);
    case 'keep-alive':
      if (request.claim !== undefined) {
        checkKey(request.claim.key, LIMITS.storeKeyBytes);
        checkInteger('The fencing token', request.claim.fencingToken, 1);
      }
      return checkInteger('The lease ID', request.lease, 1);
    case 'revoke':
    case 'lease':
      return checkInteger('The lease ID', request.lease, 1);
    case 'compact':
      return checkInteger('The revision', request.revision, 1);
    case 'skip-revisions':
      return checkInteger('The revision', request.revision, 1, HIGHEST_JUMP);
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

/** Checks a request for a watch. Throws the errors of {@link checkStoreRequest}. */
export function checkKeyWatch(request: KeyWatchRequest): void {
  checkRange(request);
  checkInteger('The revision', request.revision ?? 0, 0);
  if ((request.progressMs ?? 0) !== 0) checkInteger('The progress interval in ms', request.progressMs, 100, 3_600_000);
}

function checkGrant({ lease, wideLease, ttlSeconds }: GrantRequest, limits: RequestLimits): void {
  checkInteger('The TTL in seconds', ttlSeconds, 1, limits.leaseSeconds);
  checkInteger('The lease ID', lease, 1);
  if (wideLease === undefined) return;
  requireWideLeases(limits);
  // The two may be equal, which lets the store give the lease an alternative ID.
  if (!isInt64Text(wideLease) || narrowLeaseId(BigInt(wideLease)) !== lease)
    throw invalid('The wide lease ID does not map to the lease ID.');
}

function checkComparison(comparison: Comparison, limits: RequestLimits): void {
  checkRange(comparison);
  if (comparison.target === 'value') return;
  checkInteger('The operand of a comparison', comparison.operand, 0);
  if (comparison.wideOperand === undefined) return;
  requireWideLeases(limits);
  if (comparison.target !== 'lease' || !isInt64Text(comparison.wideOperand))
    throw invalid('A wide operand must be a 64-bit integer that is compared with a lease.');
}

function requireWideLeases({ featureVersion }: RequestLimits): void {
  if (!hasFeature(featureVersion, 'wideLeases')) throw invalid('The feature version has no wide lease IDs.');
}

/** The keys that a request may write. */
interface Writes {
  readonly puts: readonly Uint8Array[];
  readonly deletes: readonly KeyRange[];
}

function checkKeyRequest(request: KeyRequest, isNested: boolean, limits: RequestLimits): Writes {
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
      return checkTxn(request, limits);
    default:
      throw invalid('A transaction can contain only range, put, delete and txn requests.');
  }
}

function checkTxn({ compare, success, failure }: TxnRequest, limits: RequestLimits): Writes {
  for (const comparison of compare) checkComparison(comparison, limits);
  const puts: Uint8Array[] = [];
  const deletes: KeyRange[] = [];
  for (const branch of [success, failure]) {
    const writes = branch.map((request) => checkKeyRequest(request, true, limits));
    checkDisjoint(writes);
    for (const operation of writes) {
      for (const key of operation.puts) puts.push(key);
      for (const range of operation.deletes) deletes.push(range);
    }
  }
  return { puts, deletes };
}

/**
 * Checks that no operation of a branch puts a key that a different operation puts or deletes. The puts are sorted
 * first, because a branch can have many thousands of them.
 */
function checkDisjoint(all: readonly Writes[]): void {
  if (all.length < 2) return;
  const puts = all.flatMap((writer) => writer.puts.map((key) => ({ key, writer })));
  puts.sort((a, b) => Buffer.compare(a.key, b.key));
  // For each put, the key of the next put that belongs to a different operation.
  const nextOfOther: (Uint8Array | undefined)[] = Array.from({ length: puts.length });
  for (let i = puts.length - 2; i >= 0; i--) {
    const next = puts[i + 1]!;
    nextOfOther[i] = next.writer === puts[i]!.writer ? nextOfOther[i + 1] : next.key;
  }
  const overlaps = (range: KeyRange, writer: Writes): boolean => {
    const at = lowerBound(puts, range.key);
    const first = puts[at]?.writer === writer ? nextOfOther[at] : puts[at]?.key;
    return first !== undefined && rangeContains(range, first);
  };
  const isPutTwice = puts.some(
    ({ key }, i) => nextOfOther[i] !== undefined && Buffer.compare(key, nextOfOther[i]) === 0,
  );
  if (isPutTwice || all.some((writer) => writer.deletes.some((range) => overlaps(range, writer))))
    throw invalid('A transaction cannot put a key that it also puts or deletes elsewhere.');
}

/** Returns the index of the first sorted item whose key is not less than this one. */
function lowerBound(sorted: readonly { readonly key: Uint8Array }[], key: Uint8Array): number {
  let low = 0;
  for (let high = sorted.length; low < high;) {
    const middle = (low + high) >>> 1;
    if (Buffer.compare(sorted[middle]!.key, key) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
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
