/**
 * @file Hand-written encoders for the frequent store requests of client.proto and their small replies. They return null
 * for anything else, which is then left to the protobuf library. A test compares the output with the generated code.
 * Each result is a view that is valid only until the next call.
 */
import type { AbiWriter } from '@hypersync/interface';
import { COMPARISON_OPERATORS } from '@hypersync/kv-model';
import type { Comparison, KeyEntry, KeyRange, KeyRequest, KeyResult } from '@hypersync/kv-model';
import type { StoreRequest, StoreResponse, StoreResult } from '@hypersync/kv-model';
import { listOfOne } from './list-of-one.ts';
import type { ExecuteOptions } from './messages.ts';
import { bytes, count, flag, nested, newWriter, nonEmptyBytes, text, varintTag } from '../protobuf/fields.ts';
import { writeSiblings } from './siblings.ts';

/** The fields of `execute` in `Request`, and of `executed` in `Answer`. */
const EXECUTE = 8;
const EXECUTED = 7;
/** Field numbers, which are the same in `Execute` and `Executed`. */
const FIELDS = { range: 6, put: 7, delete: 8, txn: 9, 'keep-alive': 11 };
/** Those in `KeyRequest` and `KeyResult`. */
const TXN_FIELDS = { range: 1, put: 2, delete: 3, txn: 4 };
const OPERAND_FIELDS = { value: 4, version: 5, createRevision: 6, modRevision: 7, lease: 8 };

/** A writer for each level of nesting, from the outside in. */
const envelope = newWriter();
const body = newWriter();
const element = newWriter();
const operation = newWriter();
const entry = newWriter();

type FrequentRequest = Extract<StoreRequest, { readonly type: keyof typeof FIELDS }>;
type SmallResult = Extract<StoreResult, { readonly type: keyof typeof FIELDS }>;

/**
 * Encodes a store request as a one-element `Requests`.
 * @throws RangeError for a number that is not a non-negative integer.
 */
export function encodeExecute(id: number, request: StoreRequest, options: ExecuteOptions): Uint8Array | null {
  if (!isFrequent(request)) return null;
  const { session, repeats = 0, level = '', after } = options;
  resetWriters();
  count(envelope, 1, session?.id ?? 0);
  count(envelope, 2, session?.sequence ?? 0);
  count(envelope, 3, repeats);
  if (level !== '') text(envelope, 4, level);
  if (after !== undefined) text(envelope, 5, JSON.stringify(after));
  if (request.type === 'keep-alive') count(body, 1, request.lease);
  else writeKeyRequest(body, request);
  nested(envelope, FIELDS[request.type], body);
  return listOfOne(id, EXECUTE, envelope);
}

/** Encodes a response as a one-element `Answers`. */
export function encodeExecuted(id: number, response: StoreResponse): Uint8Array | null {
  resetWriters();
  count(envelope, 1, response.revision);
  if (response.position !== undefined) text(envelope, 2, JSON.stringify(response.position));
  const result: StoreResult = response;
  if (!isSmall(result)) return null;
  if (result.type === 'keep-alive') {
    count(body, 1, result.lease);
    count(body, 2, result.ttlSeconds);
  } else writeKeyResult(body, result);
  nested(envelope, FIELDS[result.type], body);
  return listOfOne(id, EXECUTED, envelope);
}

/** An earlier call may have left bytes behind, as its result or because it threw. */
function resetWriters(): void {
  for (const writer of [envelope, body, element, operation, entry]) writer.reset();
}

const isTxn = ({ type }: KeyRequest | KeyResult): boolean => type === 'txn';

/** There are no writers for a transaction inside another. */
function isFrequent(request: StoreRequest): request is FrequentRequest {
  if (request.type === 'txn') return !request.success.some(isTxn) && !request.failure.some(isTxn);
  if (request.type === 'keep-alive') return request.claim === undefined;
  return request.type === 'put' || request.type === 'range' || request.type === 'delete';
}

/** Each level of nesting copies what is inside it, which suits only results with few entries. */
function isSmall(result: StoreResult): result is SmallResult {
  if (result.type === 'txn') return result.results.every((one) => !isTxn(one) && isSmall(one));
  if (result.type === 'keep-alive') return result.claim === undefined;
  if (result.type === 'range') return result.entries.length <= 1;
  return result.type === 'put' || (result.type === 'delete' && result.previous.length <= 1);
}

function writeKeyRequest(writer: AbiWriter, request: KeyRequest): void {
  switch (request.type) {
    case 'range':
      writeRange(writer, request);
      count(writer, 3, request.revision ?? 0);
      count(writer, 4, request.limit ?? 0);
      flag(writer, 5, request.keysOnly);
      return flag(writer, 6, request.count);
    case 'put': {
      const { key, value, lease = 0 } = request;
      nonEmptyBytes(writer, 1, key);
      if (value !== undefined) nonEmptyBytes(writer, 2, value);
      if (lease !== 'keep') count(writer, 3, lease);
      flag(writer, 4, request.previous);
      flag(writer, 5, value === undefined);
      return flag(writer, 6, lease === 'keep');
    }
    case 'delete':
      writeRange(writer, request);
      count(writer, 3, request.limit ?? 0);
      return flag(writer, 4, request.previous);
    case 'txn':
      for (const comparison of request.compare) writeComparison(writer, comparison);
      writeOperations(writer, 2, request.success, writeKeyRequest);
      writeOperations(writer, 3, request.failure, writeKeyRequest);
  }
}

function writeComparison(writer: AbiWriter, comparison: Comparison): void {
  const field = OPERAND_FIELDS[comparison.target];
  writeRange(element, comparison);
  count(element, 3, COMPARISON_OPERATORS.indexOf(comparison.operator));
  if (comparison.target === 'value') bytes(element, field, comparison.operand);
  else writeNumber(element, field, comparison.operand);
  nested(writer, 1, element);
}

function writeKeyResult(writer: AbiWriter, result: KeyResult): void {
  switch (result.type) {
    case 'range':
      for (const one of result.entries) writeEntry(writer, 1, one);
      flag(writer, 2, result.more);
      if (result.count !== undefined) writeNumber(writer, 3, result.count);
      return;
    case 'put':
      if (result.previous !== undefined) writeEntry(writer, 1, result.previous);
      return flag(writer, 2, result.truncated);
    case 'delete':
      count(writer, 1, result.deleted);
      flag(writer, 2, result.more);
      for (const one of result.previous) writeEntry(writer, 3, one);
      return;
    case 'txn':
      flag(writer, 1, result.succeeded);
      writeOperations(writer, 2, result.results, writeKeyResult);
  }
}

/** Writes a branch of a transaction, or its results. */
function writeOperations<Operation extends KeyRequest | KeyResult>(
  writer: AbiWriter,
  field: number,
  operations: readonly Operation[],
  write: (writer: AbiWriter, operation: Operation) => void,
): void {
  for (const one of operations) {
    write(operation, one);
    nested(element, TXN_FIELDS[one.type], operation);
    nested(writer, field, element);
  }
}

/** Writes a `KeyEntry` message as a field. */
export function writeEntry(writer: AbiWriter, field: number, written: KeyEntry): void {
  nonEmptyBytes(entry, 1, written.key);
  nonEmptyBytes(entry, 2, written.value);
  count(entry, 3, written.createRevision);
  count(entry, 4, written.modRevision);
  count(entry, 5, written.version);
  count(entry, 6, written.lease);
  if (written.type !== undefined) text(entry, 7, written.type);
  if (written.siblings !== undefined) writeSiblings(entry, 8, written.siblings);
  nested(writer, field, entry);
}

function writeRange(writer: AbiWriter, { key, end }: KeyRange): void {
  nonEmptyBytes(writer, 1, key);
  if (end !== undefined) bytes(writer, 2, end);
}

/** Writes a number whose presence matters, even if it is 0. */
export function writeNumber(writer: AbiWriter, field: number, value: number): void {
  writer.byte(varintTag(field));
  writer.uint(value);
}
