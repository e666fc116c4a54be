/** @file Checks the types in a store request, which a JavaScript program may have put together by hand. */
import { isUint8Array } from 'node:util/types';
import { kindOf, type OptionRules } from '@hypersync/base/options';
import { COMPARISON_OPERATORS, COMPARISON_TARGETS } from '@hypersync/kv-model';
import type { Comparison, KeyRange, KeyWatchRequest, StoreRequest } from '@hypersync/kv-model';
import { invalidArgument } from './complaints.ts';
import { checkCallOptions } from './options.ts';

type Fields = { readonly [Type in StoreRequest['type']]: OptionRules<Extract<StoreRequest, { readonly type: Type }>> };

/** `checkStoreRequest` checks the numbers, and this module checks the bytes. */
const FIELDS: Fields = {
  range: {
    type: 'any',
    key: 'any',
    end: 'any',
    revision: 'any',
    limit: 'any',
    keysOnly: 'boolean?',
    count: 'boolean?',
  },
  put: { type: 'any', key: 'any', value: 'any', lease: 'any', previous: 'boolean?' },
  delete: { type: 'any', key: 'any', end: 'any', limit: 'any', previous: 'boolean?', all: 'boolean?' },
  txn: { type: 'any', compare: 'array', success: 'array', failure: 'array' },
  grant: { type: 'any', lease: 'any', wideLease: 'string?', ttlSeconds: 'any', holdsHistory: 'boolean?' },
  'keep-alive': { type: 'any', lease: 'any', claim: { key: 'bytes', fencingToken: 'any', isHolder: 'boolean' } },
  revoke: { type: 'any', lease: 'any', holderStopped: 'boolean?' },
  lease: { type: 'any', lease: 'any', keys: 'boolean?', after: [undefined] },
  leases: { type: 'any' },
  compact: { type: 'any', revision: 'any' },
  'skip-revisions': { type: 'any', revision: 'any' },
  'restore-begin': { type: 'any', id: 'any', exact: 'boolean', revision: 'any' },
  'restore-chunk': { type: 'any', id: 'any', offset: 'any', bytes: 'bytes' },
  'restore-commit': { type: 'any', id: 'any', length: 'any' },
};

/** The fields of a request for a watch. `checkKeyWatch` checks the numbers. */
export const KEY_WATCH: OptionRules<KeyWatchRequest> = {
  key: 'bytes',
  end: 'bytes?',
  revision: 'any',
  previous: 'boolean?',
  progressMs: 'any',
};

const COMPARISON: OptionRules<Comparison & { readonly target: 'lease' }> = {
  key: 'bytes',
  end: 'bytes?',
  target: 'any',
  operator: 'any',
  operand: 'any',
  wideOperand: 'string?',
};

/** @throws HS-2406 if the request would not be encoded as its caller meant it. */
export function checkShape(request: StoreRequest): void {
  if (typeof request?.type !== 'string')
    throw invalidArgument(
      `A request or operation cannot be ${kindOf(request)}.`,
      'Pass the results of op.get, op.put and op.delete, or the request of another transaction, as separate arguments.',
    );
  if (Object.hasOwn(FIELDS, request.type)) checkCallOptions(`A ${request.type} request`, request, FIELDS[request.type]);
  if (request.type === 'range' || request.type === 'delete') checkRange(request);
  else if (request.type === 'put') {
    checkBytes('key', request.key);
    if (request.value !== undefined) checkBytes('value', request.value);
  } else if (request.type === 'txn') {
    const { compare, success, failure } = request;
    for (const comparison of compare) checkComparison(comparison);
    for (const branch of [success, failure]) for (const operation of branch) checkShape(operation);
  }
}

function checkRange({ key, end }: KeyRange): void {
  checkBytes('key', key);
  if (end !== undefined) checkBytes('end', end);
}

/** @throws HS-2406 unless the value is a Uint8Array. */
export function checkBytes(what: string, value: unknown): void {
  if (isUint8Array(value)) return;
  throw invalidArgument(`The ${what} must be a Uint8Array, not ${kindOf(value)}.`, 'client.kv also takes text.');
}

function checkComparison(comparison: Comparison): void {
  if (!COMPARISON_TARGETS.includes(comparison?.target))
    throw invalidArgument(
      `A condition cannot be ${kindOf(comparison)}.`,
      'Pass the results of compare, or lock.isHeld, as separate arguments.',
    );
  if (!COMPARISON_OPERATORS.includes(comparison.operator))
    throw invalidArgument('The operator of a condition is unknown.', `Use ${COMPARISON_OPERATORS.join(', ')}.`);
  checkCallOptions('A condition', comparison, COMPARISON);
  if (comparison.target === 'value') checkBytes('operand', comparison.operand);
}
