/**
 * @file Hand-written encoders for the replies of client.proto that carry many entries: the pages of a list and the
 * batches of a key watch. Unlike the encoders of small replies, they keep no buffer of the size of a reply. A test
 * compares the output with the generated code.
 */
import { AbiWriter } from '@hypersync/interface';
import type { KeyChange, KeyWatchBatch, RangeRequest, StoreResponse } from '@hypersync/kv-model';
import { writeEntry, writeNumber } from './fast-store-codec.ts';
import { delimitedField, fieldPrefix, flag, newWriter, numberField } from '../protobuf/fields.ts';

/** The fields of `Answer`, and that of a range in `Executed`. */
const EXECUTED = 7;
const KEY_CHANGES = 8;
const RANGE = 6;
/** An upper bound on what the encoding of an entry adds to its key and value. */
const ENTRY_OVERHEAD = 64;

/** Encoded fields, which are copied only once, when the reply is complete. */
type Parts = readonly Uint8Array[];

const changeWriter = newWriter();
const encodedChanges = new WeakMap<KeyChange, Uint8Array>();

/** Encodes a page as a one-element `Answers`. */
export function encodePage(id: number, page: StoreResponse<RangeRequest>): Uint8Array {
  const capacity = page.entries.reduce((sum, { key, value }) => sum + key.length + value.length + ENTRY_OVERHEAD, 0);
  const result = new AbiWriter(Number.MAX_SAFE_INTEGER, capacity + ENTRY_OVERHEAD);
  for (const entry of page.entries) writeEntry(result, 1, entry);
  flag(result, 2, page.more);
  if (page.count !== undefined) writeNumber(result, 3, page.count);
  const position = page.position === undefined ? [] : nest(2, [Buffer.from(JSON.stringify(page.position))]);
  return answer(id, EXECUTED, [numberField(1, page.revision), ...position, ...nest(RANGE, [result.written()])]);
}

/** Encodes a batch as a one-element `Answers`. A change that several watches share is encoded once. */
export function encodeKeyChanges(id: number, { changes, revision }: KeyWatchBatch): Uint8Array {
  return answer(id, KEY_CHANGES, [...changes.map(changeField), numberField(2, revision)]);
}

function changeField(change: KeyChange): Uint8Array {
  const known = encodedChanges.get(change);
  if (known !== undefined) return known;
  changeWriter.reset();
  flag(changeWriter, 1, change.type === 'delete');
  writeEntry(changeWriter, 2, change.entry);
  if (change.previous !== undefined) writeEntry(changeWriter, 3, change.previous);
  const field = delimitedField(1, [changeWriter.written()]);
  encodedChanges.set(change, field);
  return field;
}

function answer(id: number, field: number, outcome: Parts): Uint8Array {
  return delimitedField(1, [numberField(1, id), ...nest(field, outcome)]);
}

function nest(field: number, message: Parts): Parts {
  const length = message.reduce((sum, part) => sum + part.length, 0);
  return [fieldPrefix(field, length), ...message];
}
