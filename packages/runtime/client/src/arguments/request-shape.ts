/** @file Checks the types in a store request, which a JavaScript program may have put together by hand. */
import { isUint8Array } from 'node:util/types';
import { kindOf } from '@hypersync/base/options';
import { COMPARISON_OPERATORS, COMPARISON_TARGETS } from '@hypersync/kv-model';
import type { Comparison, StoreRequest } from '@hypersync/kv-model';
import { invalidArgument } from './complaints.ts';

/** @throws HS-2406 if the request would not be encoded as its caller meant it. */
export function checkShape(request: StoreRequest): void {
  if (typeof request?.type !== 'string')
    throw invalidArgument(
      `A request or operation cannot be ${kindOf(request)}.`,
      'Pass the results of op.get, op.put and op.delete, or the request of another transaction, as separate arguments.',
    );
  if (request.type === 'lease' && request.after !== undefined)
    throw invalidArgument('Only the store of an embedded node takes "after" in a lease request.', 'Leave it out.');
  if (request.type === 'txn') {
    const { compare, success, failure } = request;
    if (![compare, success, failure].every(Array.isArray))
      throw invalidArgument('A txn request needs the arrays compare, success and failure.', 'Build it with kv.txn().');
    for (const comparison of compare) checkComparison(comparison);
    for (const branch of [success, failure]) for (const operation of branch) checkShape(operation);
  }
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
  if (comparison.target === 'value') checkBytes('operand', comparison.operand);
}
