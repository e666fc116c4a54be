/**
 * @file Keeps commands off the reserved keys at feature version 2, where the store applies a range to every key in it.
 * A range that has reserved keys in its middle becomes a transaction over the two parts around them, which still takes
 * one revision, and the results of the parts are joined again.
 */
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import {
  aroundReserved,
  checkStoreRequest,
  VERSION_2_LIMITS,
  RESERVED_KEYS,
  type Comparison,
  type DeleteRequest,
  type DeleteResult,
  type KeyRange,
  type KeyRequest,
  type KeyResult,
  type RangeRequest,
  type RangeResult,
  type TxnRequest,
} from '@hypersync/kv-model';
import { resultLost } from '../kv/commands/responses.ts';
import { holdsWithoutKeys } from '../kv/commands/transaction.ts';

/** Returns the number of keys that this node has in a range, up to a limit. It may be out of date. */
export type CountKeys = (range: KeyRange, limit: number) => number;

/**
 * The most comparisons that may need branches. Each triples its transaction, so more would exceed the limit on
 * operations.
 */
const MAX_BRANCHING = 4;

/** Whether any range of a request skips reserved keys. */
export function skipsReserved(request: KeyRequest): boolean {
  if (request.type === 'put') return false;
  if (request.type !== 'txn') return aroundReserved(request) !== null;
  const { compare, success, failure } = request;
  return compare.some((one) => aroundReserved(one) !== null) || [...success, ...failure].some(skipsReserved);
}

/**
 * Returns a request with the same effect whose ranges contain no reserved keys.
 * @throws HS-1008 if the result has too many operations.
 */
export function splitRanges(request: KeyRequest, count: CountKeys): KeyRequest {
  const command = split(request, count);
  try {
    checkStoreRequest(command, VERSION_2_LIMITS);
  } catch (cause) {
    throw tooLarge(cause);
  }
  return command;
}

function split(request: KeyRequest, count: CountKeys): KeyRequest {
  if (request.type === 'put') return request;
  if (request.type === 'txn') return splitTransaction(request, count);
  const [first, second] = aroundReserved(request) ?? [];
  if (first === undefined) return request;
  if (second === undefined) return { ...request, ...first };
  if (request.type === 'delete' && request.limit !== undefined)
    return ifEmpty(RESERVED_KEYS, request, shareLimit(request, request.limit, [first, second], count));
  return sequence([first, second].map((part) => ({ ...request, ...part })));
}

/**
 * Divides the limit of a delete between its parts, by the keys that this node has in them. If other keys arrive in the
 * meantime, the delete may remove fewer than its limit, and reports that more are left.
 */
function shareLimit(
  request: DeleteRequest,
  limit: number,
  [first, second]: readonly [KeyRange, KeyRange],
  count: CountKeys,
): TxnRequest {
  // Without reserved keys, this branch runs only if the first one is being written right now.
  const isLikely = count(RESERVED_KEYS, 1) > 0;
  const inFirst = isLikely ? count(first, limit) : 0;
  const inSecond = isLikely ? count(second, limit - inFirst) : 0;
  const share = inFirst + Math.ceil((limit - inFirst - inSecond) / 2);
  const partOf = (part: KeyRange, keys: number): KeyRequest =>
    keys > 0 ? { ...request, ...part, limit: keys } : { type: 'range', ...part, limit: 1, keysOnly: true };
  return sequence([partOf(first, share), partOf(second, limit - share)]);
}

function splitTransaction(request: TxnRequest, count: CountKeys): TxnRequest {
  const success = request.success.map((one) => split(one, count));
  const failure = request.failure.map((one) => split(one, count));
  const branching = request.compare.filter(needsBranches);
  if (branching.length > MAX_BRANCHING) throw tooLarge();
  const build = (compare: readonly Comparison[], [next, ...rest]: readonly Comparison[]): TxnRequest => {
    if (next === undefined) return { type: 'txn', compare, success, failure };
    const [first, second] = partsOf(next) as [Comparison, Comparison];
    const comparing = (...parts: readonly Comparison[]): TxnRequest => build([...compare, ...parts], rest);
    return ifEmpty(first, comparing(second), ifEmpty(second, comparing(first), comparing(first, second)));
  };
  return build(request.compare.filter((one) => !needsBranches(one)).flatMap(partsOf), branching);
}

function partsOf(comparison: Comparison): Comparison[] {
  return aroundReserved(comparison)?.map((part) => ({ ...comparison, ...part })) ?? [comparison];
}

/** A comparison that fails without keys must not be applied to an empty part while the other one has keys. */
function needsBranches(comparison: Comparison): boolean {
  return aroundReserved(comparison)?.length === 2 && !holdsWithoutKeys(comparison);
}

function sequence(success: readonly KeyRequest[]): TxnRequest {
  return { type: 'txn', compare: [], success, failure: [] };
}

function ifEmpty({ key, end }: KeyRange, then: KeyRequest, otherwise: KeyRequest): TxnRequest {
  const isEmpty: Comparison = { key, end, target: 'version', operator: '=', operand: 0 };
  return { type: 'txn', compare: [isEmpty], success: [then], failure: [otherwise] };
}

/**
 * Returns the result of a request from that of the command that was proposed for it.
 *
 * @param wasSplit Whether this node has split the request. A retry may get the result of a node that did otherwise.
 * @throws HS-2058 if the result does not fit the request.
 */
export function joinResults(request: KeyRequest, result: KeyResult, wasSplit: boolean): KeyResult {
  if (request.type === 'put') return result;
  if (request.type === 'range') return joinPages(request, leavesOf(result));
  if (request.type === 'delete') return joinDeletes(leavesOf(result));
  let own = result;
  for (let left = wasSplit ? request.compare.filter(needsBranches).length : 0; left > 0; left--)
    own = own.type === 'txn' && own.succeeded ? onlyResultOf(own) : onlyResultOf(onlyResultOf(own));
  if (own.type !== 'txn') throw resultLost();
  const branch = own.succeeded ? request.success : request.failure;
  if (branch.length !== own.results.length) throw resultLost();
  return { ...own, results: own.results.map((one, i) => joinResults(branch[i]!, one, wasSplit)) };
}

function onlyResultOf(result: KeyResult): KeyResult {
  if (result.type !== 'txn' || result.results.length !== 1) throw resultLost();
  return result.results[0]!;
}

function leavesOf(result: KeyResult): readonly KeyResult[] {
  return result.type === 'txn' ? result.results.flatMap(leavesOf) : [result];
}

function joinPages({ limit }: RangeRequest, parts: readonly KeyResult[]): RangeResult {
  const pages = parts.filter((part) => part.type === 'range');
  const cut = pages.findIndex(({ more }) => more);
  const entries = (cut < 0 ? pages : pages.slice(0, cut + 1)).flatMap((page) => page.entries);
  const wanted = limit || entries.length;
  return { type: 'range', entries: entries.slice(0, wanted), more: cut >= 0 || entries.length > wanted };
}

function joinDeletes(parts: readonly KeyResult[]): DeleteResult {
  const deletes = parts.filter((part) => part.type === 'delete');
  const hasUntouchedKeys = parts.some((part) => part.type === 'range' && (part.more || part.entries.length > 0));
  return {
    type: 'delete',
    deleted: deletes.reduce((sum, { deleted }) => sum + deleted, 0),
    more: hasUntouchedKeys || deletes.some(({ more }) => more),
    previous: deletes.flatMap(({ previous }) => previous),
  };
}

function tooLarge(cause?: unknown): HyperSyncError {
  return new HyperSyncError(
    codes.limitExceeded,
    `The transaction has more than ${LIMITS.txnOperations} operations once its ranges are split around the reserved keys.`,
    { cause, hint: 'Use narrower ranges, or run hypersync feature-version raise, after which no range is split.' },
  );
}
