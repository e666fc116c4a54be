/** @file Converts store requests to and from the messages of client.proto. `checkStoreRequest` validates them. */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { codes, HyperSyncError } from '@hypersync/base';
import type * as pb from '../generated/client_pb.ts';
import {
  COMPARISON_OPERATORS,
  encodeOperationInput,
  type ClaimRequest,
  type Comparison,
  type KeyRange,
  type KeyRequest,
  type KeyWatchRequest,
  type OperationCall,
  type RangeRequest,
  type StoreRequest,
} from '@hypersync/kv-model';
import { ownBytes, pooledBytes, sessionToken, type Ask } from './codec.ts';
import type { ExecuteOptions } from './messages.ts';
import { decodeReceiptKind, encodeReceiptKind } from './receipt-kind.ts';

type RequestInit = NonNullable<MessageInitShape<typeof pb.ExecuteSchema>['request']>;
type KeyRequestInit = NonNullable<MessageInitShape<typeof pb.KeyRequestSchema>['request']>;

/** Converts a store request to its message. */
export function executeAsk(request: StoreRequest, options: ExecuteOptions): Ask {
  const { session, repeats = 0, level = '', after } = options;
  const receipt = encodeReceiptKind(options.receipt);
  const operation = { session: BigInt(session?.id ?? 0), sequence: BigInt(session?.sequence ?? 0), repeats };
  const token = after === undefined ? '' : JSON.stringify(after);
  return {
    case: 'execute',
    value: { ...operation, level, after: token, receipt, request: encodeStoreRequest(request) },
  };
}

/** Converts the call of a mechanism's operation to its message. */
export function callAsk({ name, input }: OperationCall, { session, repeats = 0, after }: ExecuteOptions): Ask {
  const operation = { session: BigInt(session?.id ?? 0), sequence: BigInt(session?.sequence ?? 0), repeats };
  const token = after === undefined ? '' : JSON.stringify(after);
  return { case: 'call', value: { ...operation, name, input: encodeOperationInput(input), after: token } };
}

function encodeStoreRequest(request: StoreRequest): RequestInit {
  switch (request.type) {
    case 'range':
    case 'put':
    case 'delete':
    case 'txn':
      return encodeKeyRequest(request);
    case 'grant': {
      const { lease, ttlSeconds, holdsHistory = false } = request;
      return { case: 'grant', value: { lease: BigInt(lease), ttlSeconds: BigInt(ttlSeconds), holdsHistory } };
    }
    case 'keep-alive': {
      const { lease, claim } = request;
      const claimed = claim && { claim: { ...claim, fencingToken: BigInt(claim.fencingToken) } };
      return { case: 'keepAlive', value: { lease: BigInt(lease), ...claimed } };
    }
    case 'revoke':
      return { case: 'revoke', value: { lease: BigInt(request.lease), holderStopped: request.holderStopped === true } };
    case 'lease':
      return { case: 'lease', value: { lease: BigInt(request.lease), keys: request.keys === true } };
    case 'leases':
      return { case: 'leases', value: {} };
    case 'compact':
      return { case: 'compact', value: { revision: BigInt(request.revision) } };
    case 'skip-revisions':
      return { case: 'skipRevisions', value: { revision: BigInt(request.revision) } };
    case 'restore-begin': {
      const { id, exact, revision } = request;
      return { case: 'restoreBegin', value: { id: BigInt(id), exact, revision: BigInt(revision) } };
    }
    case 'restore-chunk': {
      const { id, offset, bytes } = request;
      return { case: 'restoreChunk', value: { id: BigInt(id), offset: BigInt(offset), data: bytes } };
    }
    case 'restore-commit':
      return { case: 'restoreCommit', value: { id: BigInt(request.id), length: BigInt(request.length) } };
  }
}

function encodeKeyRequest(request: KeyRequest): KeyRequestInit {
  switch (request.type) {
    case 'range': {
      const { revision = 0, limit = 0, keysOnly = false, count = false } = request;
      const numbers = { revision: BigInt(revision), limit: BigInt(limit) };
      return { case: 'range', value: { ...rangeOf(request), ...numbers, keysOnly, count } };
    }
    case 'put': {
      const { key, value, lease = 0, previous = false } = request;
      const written = value === undefined ? { keepValue: true } : { value };
      const attached = lease === 'keep' ? { keepLease: true } : { lease: BigInt(lease) };
      return { case: 'put', value: { key, ...written, ...attached, previous } };
    }
    case 'delete': {
      const { limit = 0, previous = false, all = false } = request;
      return { case: 'delete', value: { ...rangeOf(request), limit: BigInt(limit), previous, all } };
    }
    case 'txn': {
      const encodeAll = (requests: readonly KeyRequest[]) =>
        requests.map((one) => ({ request: encodeKeyRequest(one) }));
      const compare = request.compare.map(encodeComparison);
      return {
        case: 'txn',
        value: { compare, success: encodeAll(request.success), failure: encodeAll(request.failure) },
      };
    }
  }
}

function encodeComparison(comparison: Comparison): MessageInitShape<typeof pb.ComparisonSchema> {
  const operator = COMPARISON_OPERATORS.indexOf(comparison.operator) as pb.Comparison_Operator;
  const operand: pb.Comparison['operand'] =
    comparison.target === 'value'
      ? { case: 'value', value: comparison.operand }
      : { case: comparison.target, value: BigInt(comparison.operand) };
  return { ...rangeOf(comparison), operator, operand };
}

/**
 * Extracts the options of an `Execute` message.
 * @throws HS-2400 for a session or sequence above 2^53, or a malformed session token.
 */
export function decodeExecuteOptions({
  session,
  sequence,
  repeats,
  level,
  after,
  receipt,
}: Omit<pb.Execute, '$typeName' | 'request'>): ExecuteOptions {
  const operation = { id: Number(session), sequence: Number(sequence) };
  if (!Number.isSafeInteger(operation.id) || !Number.isSafeInteger(operation.sequence))
    throw invalid('The session or the sequence is out of range.');
  const options: { -readonly [Key in keyof ExecuteOptions]: ExecuteOptions[Key] } = {};
  if (operation.id !== 0) options.session = operation;
  if (repeats > 0) options.repeats = repeats;
  if (level !== '') options.level = level;
  if (after !== '') options.after = sessionToken(after, codes.invalidStoreRequest);
  if (receipt > 0) options.receipt = decodeReceiptKind(receipt);
  return options;
}

/**
 * Extracts the request of an `Execute` message.
 * @throws HS-2400 if the request, or a part of a transaction, is of an unknown kind.
 */
export function decodeStoreRequest({ request }: pb.Execute): StoreRequest {
  switch (request.case) {
    case 'range':
    case 'put':
    case 'delete':
    case 'txn':
    case undefined:
      return decodeKeyRequest({ request });
    case 'grant': {
      const { lease, ttlSeconds, holdsHistory } = request.value;
      return { type: 'grant', lease: Number(lease), ttlSeconds: Number(ttlSeconds), holdsHistory };
    }
    case 'keepAlive': {
      const { lease, claim } = request.value;
      return { type: 'keep-alive', lease: Number(lease), ...(claim && { claim: decodeClaim(claim) }) };
    }
    case 'revoke': {
      const { lease, holderStopped } = request.value;
      return { type: 'revoke', lease: Number(lease), ...(holderStopped && { holderStopped }) };
    }
    case 'lease':
      return { type: 'lease', lease: Number(request.value.lease), keys: request.value.keys };
    case 'leases':
      return { type: 'leases' };
    case 'compact':
      return { type: 'compact', revision: Number(request.value.revision) };
    case 'skipRevisions':
      return { type: 'skip-revisions', revision: Number(request.value.revision) };
    case 'restoreBegin': {
      const { id, exact, revision } = request.value;
      return { type: 'restore-begin', id: Number(id), exact, revision: Number(revision) };
    }
    case 'restoreChunk': {
      const { id, offset, data } = request.value;
      return { type: 'restore-chunk', id: Number(id), offset: Number(offset), bytes: ownBytes(data) };
    }
    case 'restoreCommit':
      return { type: 'restore-commit', id: Number(request.value.id), length: Number(request.value.length) };
  }
}

function decodeClaim({ key, fencingToken, isHolder }: pb.ClaimRequest): ClaimRequest {
  return { key: ownBytes(key), fencingToken: Number(fencingToken), isHolder };
}

function decodeKeyRequest({ request }: Pick<pb.KeyRequest, 'request'>): KeyRequest {
  switch (request.case) {
    case 'range': {
      const { key, end, keysOnly, count } = request.value;
      const revision = Number(request.value.revision);
      const limit = Number(request.value.limit);
      const range: RangeRequest = { type: 'range', key: ownBytes(key), revision, limit, keysOnly, count };
      return end === undefined ? range : { ...range, end: ownBytes(end) };
    }
    case 'put': {
      const { value, previous, keepValue, keepLease } = request.value;
      const key = pooledBytes(request.value.key);
      const lease = keepLease ? 'keep' : Number(request.value.lease);
      if (keepValue) return { type: 'put', key, lease, previous };
      return { type: 'put', key, value: pooledBytes(value), lease, previous };
    }
    case 'delete': {
      const { limit, previous, all } = request.value;
      return {
        type: 'delete',
        ...rangeOf(request.value),
        ...(limit > 0n && { limit: Number(limit) }),
        previous,
        ...(all && { all }),
      };
    }
    case 'txn': {
      const { compare, success, failure } = request.value;
      const branches = { success: success.map(decodeKeyRequest), failure: failure.map(decodeKeyRequest) };
      return { type: 'txn', compare: compare.map(decodeComparison), ...branches };
    }
    case undefined:
      throw invalid('The type of the request is missing or unknown.');
  }
}

function decodeComparison(comparison: pb.Comparison): Comparison {
  const { operand } = comparison;
  const operator = COMPARISON_OPERATORS.at(comparison.operator);
  if (comparison.operator < 0 || operator === undefined || operand.case === undefined)
    throw invalid('The operator or the operand of a comparison is missing or unknown.');
  return operand.case === 'value'
    ? { ...rangeOf(comparison), operator, target: 'value', operand: ownBytes(operand.value) }
    : { ...rangeOf(comparison), operator, target: operand.case, operand: Number(operand.value) };
}

/** Converts the request for a key watch to its message. */
export function watchKeysAsk(request: KeyWatchRequest): Ask {
  const { revision = 0, previous = false, progressMs = 0 } = request;
  return { case: 'watchKeys', value: { ...rangeOf(request), revision: BigInt(revision), previous, progressMs } };
}

/** Reverses {@link watchKeysAsk}. */
export function decodeKeyWatch(request: pb.WatchKeys): KeyWatchRequest {
  const { revision, previous, progressMs } = request;
  return { ...rangeOf(request), revision: Number(revision), previous, progressMs };
}

function rangeOf({ key, end }: KeyRange): { readonly key: Uint8Array; readonly end?: Uint8Array } {
  return { key: ownBytes(key), ...(end !== undefined && { end: ownBytes(end) }) };
}

const invalid = (message: string): HyperSyncError => new HyperSyncError(codes.invalidStoreRequest, message);
