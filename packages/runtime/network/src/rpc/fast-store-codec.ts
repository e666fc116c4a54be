/**
 * @file Hand-written encoders for the frequent store requests of client.proto and their small replies. They return null
 * for anything else, which is then left to the protobuf library. A test compares the output with the generated code.
 * Each result is a view that is valid only until the next call.
 */
import type { AbiWriter } from '@hypersync/interface';
import { COMPARISON_OPERATORS } from '@hypersync/kv-model';
import type { Comparison, KeyEntry, KeyRange, KeyRequest, KeyResult } from '@hypersync/kv-model';
import type { StoreRequest, StoreResponse, StoreResult } from '@hypersync/kv-model';
import {
  ANSWER,
  COMPARISON,
  DELETE_REQUEST,
  DELETE_RESULT,
  EXECUTE,
  EXECUTED,
  KEEP_ALIVE_REQUEST,
  KEY_ENTRY,
  KEY_RANGE,
  OPERATION_FIELDS,
  PUT_REQUEST,
  PUT_RESULT,
  RANGE_REQUEST,
  RANGE_RESULT,
  RENEWAL_RESULT,
  REQUEST,
  TXN_REQUEST,
  TXN_RESULT,
} from './client-fields.ts';
import { listOfOne } from './list-of-one.ts';
import type { ExecuteOptions } from './messages.ts';
import { bytes, count, flag, nested, newWriter, nonEmptyBytes, text, varintTag } from '../protobuf/fields.ts';
import { writeSiblings } from './siblings.ts';

/** The field for each type of request in `Execute`, and for its result in `Executed`. */
const BODY_FIELDS = { range: 6, put: 7, delete: 8, txn: 9, 'keep-alive': 11 } as const;

/** A writer for each level of nesting, from the outside in. */
const envelope = newWriter();
const body = newWriter();
const element = newWriter();
const operation = newWriter();
const entry = newWriter();

type FrequentRequest = Extract<StoreRequest, { readonly type: keyof typeof BODY_FIELDS }>;
type SmallResult = Extract<StoreResult, { readonly type: keyof typeof BODY_FIELDS }>;

/**
 * Encodes a store request as a one-element `Requests`.
 * @throws RangeError for a number that is not a non-negative integer.
 */
export function encodeExecute(id: number, request: StoreRequest, options: ExecuteOptions): Uint8Array | null {
  if (!isFrequent(request) || options.receipt !== undefined) return null;
  const { session, repeats = 0, level = '', after } = options;
  resetWriters();
  count(envelope, EXECUTE.session, session?.id ?? 0);
  count(envelope, EXECUTE.sequence, session?.sequence ?? 0);
  count(envelope, EXECUTE.repeats, repeats);
  if (level !== '') text(envelope, EXECUTE.level, level);
  if (after !== undefined) text(envelope, EXECUTE.after, JSON.stringify(after));
  if (request.type === 'keep-alive') count(body, KEEP_ALIVE_REQUEST.lease, request.lease);
  else writeKeyRequest(body, request);
  nested(envelope, BODY_FIELDS[request.type], body);
  return listOfOne(id, REQUEST.execute, envelope);
}

/** Encodes a response as a one-element `Answers`. */
export function encodeExecuted(id: number, response: StoreResponse): Uint8Array | null {
  resetWriters();
  count(envelope, EXECUTED.revision, response.revision);
  if (response.position !== undefined) text(envelope, EXECUTED.position, JSON.stringify(response.position));
  const result: StoreResult = response;
  if (!isSmall(result) || response.receipt !== undefined) return null;
  if (result.type === 'keep-alive') {
    count(body, RENEWAL_RESULT.lease, result.lease);
    count(body, RENEWAL_RESULT.ttlSeconds, result.ttlSeconds);
  } else writeKeyResult(body, result);
  nested(envelope, BODY_FIELDS[result.type], body);
  return listOfOne(id, ANSWER.executed, envelope);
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
      count(writer, RANGE_REQUEST.revision, request.revision ?? 0);
      count(writer, RANGE_REQUEST.limit, request.limit ?? 0);
      flag(writer, RANGE_REQUEST.keysOnly, request.keysOnly);
      return flag(writer, RANGE_REQUEST.count, request.count);
    case 'put': {
      const { key, value, lease = 0 } = request;
      nonEmptyBytes(writer, PUT_REQUEST.key, key);
      if (value !== undefined) nonEmptyBytes(writer, PUT_REQUEST.value, value);
      if (lease !== 'keep') count(writer, PUT_REQUEST.lease, lease);
      flag(writer, PUT_REQUEST.previous, request.previous);
      flag(writer, PUT_REQUEST.keepValue, value === undefined);
      return flag(writer, PUT_REQUEST.keepLease, lease === 'keep');
    }
    case 'delete':
      writeRange(writer, request);
      count(writer, DELETE_REQUEST.limit, request.limit ?? 0);
      flag(writer, DELETE_REQUEST.previous, request.previous);
      return flag(writer, DELETE_REQUEST.all, request.all);
    case 'txn':
      for (const comparison of request.compare) writeComparison(writer, comparison);
      writeOperations(writer, TXN_REQUEST.success, request.success, writeKeyRequest);
      writeOperations(writer, TXN_REQUEST.failure, request.failure, writeKeyRequest);
  }
}

function writeComparison(writer: AbiWriter, comparison: Comparison): void {
  const field = COMPARISON[comparison.target];
  writeRange(element, comparison);
  count(element, COMPARISON.operator, COMPARISON_OPERATORS.indexOf(comparison.operator));
  if (comparison.target === 'value') bytes(element, field, comparison.operand);
  else writeNumber(element, field, comparison.operand);
  nested(writer, TXN_REQUEST.compare, element);
}

function writeKeyResult(writer: AbiWriter, result: KeyResult): void {
  switch (result.type) {
    case 'range':
      for (const one of result.entries) writeEntry(writer, RANGE_RESULT.entries, one);
      flag(writer, RANGE_RESULT.more, result.more);
      if (result.count !== undefined) writeNumber(writer, RANGE_RESULT.count, result.count);
      return;
    case 'put':
      if (result.previous !== undefined) writeEntry(writer, PUT_RESULT.previous, result.previous);
      return flag(writer, PUT_RESULT.truncated, result.truncated);
    case 'delete':
      count(writer, DELETE_RESULT.deleted, result.deleted);
      flag(writer, DELETE_RESULT.more, result.more);
      for (const one of result.previous) writeEntry(writer, DELETE_RESULT.previous, one);
      return;
    case 'txn':
      flag(writer, TXN_RESULT.succeeded, result.succeeded);
      writeOperations(writer, TXN_RESULT.results, result.results, writeKeyResult);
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
    nested(element, OPERATION_FIELDS[one.type], operation);
    nested(writer, field, element);
  }
}

/** Writes a `KeyEntry` message as a field. */
export function writeEntry(writer: AbiWriter, field: number, written: KeyEntry): void {
  nonEmptyBytes(entry, KEY_ENTRY.key, written.key);
  nonEmptyBytes(entry, KEY_ENTRY.value, written.value);
  count(entry, KEY_ENTRY.createRevision, written.createRevision);
  count(entry, KEY_ENTRY.modRevision, written.modRevision);
  count(entry, KEY_ENTRY.version, written.version);
  count(entry, KEY_ENTRY.lease, written.lease);
  if (written.type !== undefined) text(entry, KEY_ENTRY.type, written.type);
  if (written.siblings !== undefined) writeSiblings(entry, KEY_ENTRY.siblings, written.siblings);
  nested(writer, field, entry);
}

function writeRange(writer: AbiWriter, { key, end }: KeyRange): void {
  nonEmptyBytes(writer, KEY_RANGE.key, key);
  if (end !== undefined) bytes(writer, KEY_RANGE.end, end);
}

/** Writes a number whose presence matters, even if it is 0. */
export function writeNumber(writer: AbiWriter, field: number, value: number): void {
  writer.byte(varintTag(field));
  writer.uint(value);
}
