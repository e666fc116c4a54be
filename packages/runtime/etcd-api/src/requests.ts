/** @file Checks etcd's key-value requests as etcd does, and translates them for the store. */
import { codes } from '@hypersync/base';
import { checkStoreRequest } from '@hypersync/kv-model';
import type * as store from '@hypersync/network';
import type { Backend } from './backend.ts';
import { clamp, NO_BYTES, rangeOf, UNREACHED } from './convert.ts';
import { etcdError, hasCode } from './errors.ts';
import type { Compare, DeleteRangeRequest, RequestOp, TxnRequest } from './generated/rpc_pb.ts';
import type { PutFields } from './put-codec.ts';
import { firstPageOf } from './range.ts';

/** The operators and targets of a comparison, in the order of etcd's enumerations. */
const OPERATORS = ['=', '>', '<', '!='] as const;
const TARGETS = ['version', 'createRevision', 'modRevision', 'value', 'lease'] as const;

/** Checks a put, and translates it for the store. */
export function putOf(
  { key, value, lease, prevKv, ignoreValue, ignoreLease }: PutFields,
  backend: Backend,
): store.PutRequest {
  if (key.length === 0) throw etcdError('emptyKey');
  if (ignoreValue && value.length > 0) throw etcdError('valueProvided');
  if (ignoreLease && lease !== 0n) throw etcdError('leaseProvided');
  const attached = lease === 0n ? 0 : backend.leaseOf(lease);
  return {
    type: 'put',
    key,
    value: ignoreValue ? undefined : value,
    lease: ignoreLease ? 'keep' : attached,
    previous: prevKv,
  };
}

export function deleteOf(request: DeleteRangeRequest): store.DeleteRequest {
  // etcd deletes every key without a confirmation, and its clients rely on that.
  return { type: 'delete', ...rangeOf(request), previous: request.prevKv, all: true };
}

/** Checks a transaction, and translates it for the store. */
export function txnOf(request: TxnRequest, backend: Backend): store.TxnRequest {
  const txn = nestedTxnOf(request, backend);
  try {
    checkStoreRequest(txn, backend.node.store.limits);
  } catch (thrown) {
    // After the translation, writing a key twice is the only way in which a transaction can be invalid.
    throw hasCode(thrown, codes.invalidStoreRequest) ? etcdError('duplicateKey') : thrown;
  }
  return txn;
}

function nestedTxnOf({ compare, success, failure }: TxnRequest, backend: Backend): store.TxnRequest {
  return {
    type: 'txn',
    compare: compare.map(comparisonOf),
    success: success.map((operation) => operationOf(operation, backend)),
    failure: failure.map((operation) => operationOf(operation, backend)),
  };
}

function operationOf({ request }: RequestOp, backend: Backend): store.KeyRequest {
  switch (request.case) {
    case 'requestRange':
      return firstPageOf(request.value);
    case 'requestPut':
      return putOf(request.value, backend);
    case 'requestDeleteRange':
      return deleteOf(request.value);
    case 'requestTxn':
      return nestedTxnOf(request.value, backend);
    case undefined:
      throw etcdError('keyNotFound');
  }
}

/** Translates a comparison. As in etcd, an operand of another kind than the target counts as 0 or as empty. */
function comparisonOf(compare: Compare): store.Comparison {
  const { targetUnion: given } = compare;
  const [range, operator, target] = [rangeOf(compare), OPERATORS[compare.result], TARGETS[compare.target]];
  if (operator === undefined || target === undefined) throw etcdError('malformed');
  if (target === 'value')
    return { ...range, operator, target, operand: given.case === target ? given.value : NO_BYTES };
  const operand = given.case === target ? given.value : 0n;
  if (target === 'lease') return { ...range, operator, target, operand: 0, wideOperand: String(operand) };
  if (operand >= 0n) return { ...range, operator, target, operand: clamp(operand) };
  // The store has no negative numbers. Every key's value is greater than a negative operand, so the comparison is
  // replaced by one that is always true or always false.
  return { ...range, operator: operator === '>' || operator === '!=' ? '<' : '>', target, operand: UNREACHED };
}
