import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { hasFeature } from './features.ts';
import type { KeyRequest, TxnRequest } from './model.ts';

/** The limits on one request, which depend on the cluster. */
export interface RequestLimits {
  readonly featureVersion: number;
  /** The total size of the request's keys and values. */
  readonly requestBytes: number;
  /**
   * The most operations in one branch of a transaction, counted together with the branches that enclose it. The same
   * limit applies to comparisons. Below feature version 3, all branches count together.
   */
  readonly txnOperations: number;
  readonly leaseSeconds: number;
  /** The operations in all branches, if a member's memory allows fewer than the cluster. */
  readonly memberOperations?: number;
  /** The member whose memory sets `memberOperations`. */
  readonly smallestMember?: string;
}

/** The limits below feature version 3. They are part of the log's format. */
const VERSION_2_LIMITS: RequestLimits = {
  featureVersion: 2,
  requestBytes: LIMITS.proposalBytes,
  txnOperations: LIMITS.txnOperations,
  leaseSeconds: 10 * 365 * 24 * 60 * 60,
};

/** The most that a cluster's settings can allow. */
export const HIGHEST_LIMITS: RequestLimits = {
  featureVersion: 3,
  requestBytes: LIMITS.storeRequestBytes,
  txnOperations: LIMITS.txnBranchOperations,
  leaseSeconds: LIMITS.leaseSeconds,
};

/** Returns the limits that every member enforces when it applies a command. */
export function highestLimitsAt(featureVersion: number): RequestLimits {
  return hasFeature(featureVersion, 'etcdLimits') ? HIGHEST_LIMITS : VERSION_2_LIMITS;
}

/** A request, with what the transactions around it have used. */
interface Nested {
  readonly request: KeyRequest;
  readonly depth: number;
  readonly operations: number;
  readonly comparisons: number;
}

/**
 * Checks the size of a request and the number of its operations. It uses no recursion, so it also protects the
 * recursive checks that follow from a deeply nested request.
 * @throws HS-1008 if the request exceeds a limit.
 */
export function checkSize(request: KeyRequest, limits: RequestLimits): void {
  checkBytes(request.type === 'txn' ? checkedTxnBytes(request, limits) : ownBytesOf(request), limits);
}

/** Checks the number of operations of a transaction, and returns the size of its keys and values. */
function checkedTxnBytes(request: TxnRequest, limits: RequestLimits): number {
  const all: Nested[] = [{ request, depth: 0, operations: 0, comparisons: 0 }];
  let bytes = 0;
  let allComparisons = 0;
  for (const outer of all) {
    bytes += ownBytesOf(outer.request);
    if (outer.request.type !== 'txn') continue;
    const { compare, success, failure } = outer.request;
    allComparisons += compare.length;
    const total = Math.max(all.length - 1 + success.length + failure.length, allComparisons);
    checkOperations(outer.request, outer, total, limits);
    const comparisons = outer.comparisons + compare.length;
    for (const branch of [success, failure])
      for (const one of branch)
        all.push({ request: one, depth: outer.depth + 1, operations: outer.operations + branch.length, comparisons });
  }
  return bytes;
}

function checkBytes(bytes: number, limits: RequestLimits): void {
  // Below feature version 3, a request is one proposal, and the limit on proposals applies instead.
  if (!hasFeature(limits.featureVersion, 'etcdLimits') || bytes <= limits.requestBytes) return;
  throw new HyperSyncError(
    codes.limitExceeded,
    `The request has ${bytes} bytes of keys and values; the limit is ${limits.requestBytes}.`,
    {
      details: { limit: 'requestBytes' },
      hint: 'Store less under one key. An operator can raise the limit with hypersync quota set --request-size.',
    },
  );
}

function checkOperations(txn: TxnRequest, outer: Nested, total: number, limits: RequestLimits): void {
  const { featureVersion, txnOperations } = limits;
  if (!hasFeature(featureVersion, 'etcdLimits')) {
    if (total <= txnOperations) return;
    throw tooManyOperations(`${txnOperations} operations and as many comparisons`, 'Split the transaction.');
  }
  const operations = outer.operations + Math.max(txn.success.length, txn.failure.length);
  if (Math.max(operations, outer.comparisons + txn.compare.length) > txnOperations)
    throw tooManyOperations(
      `${txnOperations} operations in a branch and as many comparisons`,
      'Split the transaction. An operator can raise the limit with hypersync quota set --txn-operations.',
    );
  if (total > LIMITS.txnTotalOperations || outer.depth > LIMITS.txnDepth)
    throw tooManyOperations(
      `${LIMITS.txnTotalOperations} operations in all, nested ${LIMITS.txnDepth} deep`,
      'Split the transaction.',
    );
  if (total > (limits.memberOperations ?? total))
    throw tooManyOperations(
      `${limits.memberOperations} operations in all under the memory limit of node "${limits.smallestMember}"`,
      'Split the transaction, or give every member more memory.',
    );
}

function tooManyOperations(most: string, hint: string): HyperSyncError {
  const details = { limit: 'txnOperations' };
  return new HyperSyncError(codes.limitExceeded, `A transaction may have at most ${most}.`, { details, hint });
}

/** Returns the size of the keys and values of a request, without those of nested requests. */
function ownBytesOf(request: KeyRequest): number {
  switch (request.type) {
    case 'put':
      return request.key.length + (request.value?.length ?? 0);
    case 'range':
    case 'delete':
      return request.key.length + (request.end?.length ?? 0);
    case 'txn':
      return request.compare.reduce((sum, { key, end, target, operand }) => {
        return sum + key.length + (end?.length ?? 0) + (target === 'value' ? operand.length : 0);
      }, 0);
    default:
      return 0;
  }
}
