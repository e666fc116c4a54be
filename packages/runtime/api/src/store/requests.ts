/** @file Converts request bodies that match the contract to store requests. */
import type { JsonBytes, JsonValue } from '@hypersync/base';
import {
  selectsEveryKey,
  type Comparison,
  type KeyRange,
  type KeyRequest,
  type PutRequest,
  type TxnRequest,
} from '@hypersync/kv-model';
import { fromJson } from '../bytes-as-json.ts';
import { invalidRequest, rangeOf } from './parameters.ts';

type RangeBody = Readonly<Partial<Record<'key' | 'prefix' | 'from' | 'to', JsonBytes>>>;

/** The fields of a write, in a request body or in a transaction. */
export interface PutBody {
  readonly value?: JsonValue;
  readonly lease?: number;
  readonly keepLease?: boolean;
  readonly previous?: boolean;
}

type ComparisonBody = RangeBody & Pick<Comparison, 'target' | 'operator'> & { readonly operand: JsonValue };

type OperationBody =
  | { readonly get: RangeBody & { readonly revision?: number; readonly limit?: number; readonly keysOnly?: boolean } }
  | { readonly put: PutBody & { readonly key: JsonBytes } }
  | { readonly delete: RangeBody & { readonly limit?: number; readonly previous?: boolean; readonly all?: boolean } }
  | { readonly transaction: TransactionBody };

/** A transaction in the JSON form of the contract. */
export interface TransactionBody {
  readonly compare?: readonly ComparisonBody[];
  readonly success?: readonly OperationBody[];
  readonly failure?: readonly OperationBody[];
}

/**
 * Converts the body of a write to a store request.
 * @param path The place of the fields in the request body, for error messages.
 */
export function putOf(key: Uint8Array, { value, lease, keepLease, previous }: PutBody, path: string): PutRequest {
  if (keepLease === true && lease !== undefined)
    throw invalidRequest(`The request body: ${path}.keepLease cannot be combined with ${path}.lease.`);
  if (value === undefined && lease === undefined)
    throw invalidRequest(
      `The request body: ${path} has neither a value nor a lease. Send "value", or "lease": 0 to detach the key from its lease.`,
    );
  const bytes = value === undefined ? undefined : valueOf(value, `${path}.value`);
  return { type: 'put', key, value: bytes, lease: keepLease === true ? 'keep' : lease, previous };
}

/** Converts a transaction to a store request. `path` is its place in the body, for error messages. */
export function transactionOf({ compare = [], success = [], failure = [] }: TransactionBody, path: string): TxnRequest {
  return {
    type: 'txn',
    compare: compare.map((body, i) => comparisonOf(body, `${path}.compare[${i}]`)),
    success: success.map((body, i) => operationOf(body, `${path}.success[${i}]`)),
    failure: failure.map((body, i) => operationOf(body, `${path}.failure[${i}]`)),
  };
}

function operationOf(body: OperationBody, path: string): KeyRequest {
  if ('transaction' in body) return transactionOf(body.transaction, `${path}.transaction`);
  if ('put' in body) return putOf(fromJson(body.put.key, `${path}.put.key`), body.put, `${path}.put`);
  if ('get' in body) {
    const { revision, limit, keysOnly } = body.get;
    return { type: 'range', ...selectionOf(body.get, `${path}.get`), revision, limit, keysOnly };
  }
  const { limit, previous, all = false, ...selection } = body.delete;
  const range = selectionOf(all && Object.keys(selection).length === 0 ? { prefix: '' } : selection, `${path}.delete`);
  if (selectsEveryKey(range) && !all)
    throw invalidRequest(
      `The request body: ${path}.delete selects every key. Give a prefix or a range, or confirm it with "all": true.`,
    );
  checkOrder(range, `The request body: ${path}.delete`);
  return { type: 'delete', ...range, limit, previous, all };
}

/** @throws HS-2306 if a range to delete ends before its start, so that it selects nothing. */
export function checkOrder({ key, end }: KeyRange, source: string): void {
  if (end !== undefined && end.length > 0 && Buffer.compare(key, end) > 0)
    throw invalidRequest(`${source} selects a range that ends before its start. Swap "from" and "to".`);
}

function comparisonOf(body: ComparisonBody, path: string): Comparison {
  const { target, operator, operand } = body;
  const range = selectionOf(body, path);
  if (target === 'value' && typeof operand === 'number' && (operator === '<' || operator === '>'))
    throw invalidRequest(
      `The request body: ${path}.operand cannot be a number, because values compare as bytes, where 9 is greater than 50. Store and compare strings that are padded to one width.`,
    );
  if (target === 'value') return { ...range, target, operator, operand: valueOf(operand, `${path}.operand`) };
  if (typeof operand === 'number') return { ...range, target, operator, operand };
  throw invalidRequest(`The request body: ${path}.operand must be an integer for the target ${target}.`);
}

function selectionOf(body: RangeBody, path: string): KeyRange {
  const source = `The request body: ${path}`;
  const range = rangeOf(
    (name) => (body[name] === undefined ? undefined : fromJson(body[name], `${path}.${name}`)),
    source,
  );
  if (range === null) throw invalidRequest(`${source} must have key, prefix, from or to.`);
  return range;
}

function valueOf(value: JsonValue, path: string): Uint8Array {
  if (value !== null) return fromJson(value, path);
  throw invalidRequest(
    `The request body: ${path} cannot be null. Delete a key with a delete, and test for its absence with version 0.`,
  );
}
