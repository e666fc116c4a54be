/**
 * @file Hand-written encoders for the replies of client.proto that carry many entries: the pages of a list and the
 * batches of a key watch. Unlike the encoders of small replies, they keep no buffer of the size of a reply. A test
 * compares the output with the generated code.
 */
import { borrowBuffer, freeOwnedBuffers } from '@hypersync/base/buffer-memory';
import type { KeyChange, KeyEntry, KeyWatchBatch, RangeRequest, StoreResponse } from '@hypersync/kv-model';
import { writeEntry } from './fast-store-codec.ts';
import {
  delimitedField,
  delimitedTag,
  fieldBytes,
  fieldPrefix,
  flag,
  newWriter,
  numberBytes,
  numberField,
  varintField,
  writeField,
  writeNumber,
} from '../protobuf/fields.ts';

/** The fields of `Answer`, and that of a range in `Executed`. */
const EXECUTED = 7;
const KEY_CHANGES = 8;
const RANGE = 6;

/** Encoded fields, which are copied only once, when the reply is complete. */
type Parts = readonly Uint8Array[];

const scratch = newWriter();
const encodedChanges = new WeakMap<KeyChange, Uint8Array>();

/** Encodes a page as a one-element `Answers`, and frees the buffers that its entries own. */
export function encodePage(id: number, page: StoreResponse<RangeRequest>): Uint8Array {
  const entries = page.entries.map((entry) =>
    (entry.type ?? entry.siblings) === undefined ? entry : typedEntryField(entry),
  );
  const tail = Buffer.concat([
    numberField(2, Number(page.more)),
    ...(page.count === undefined ? [] : [varintField(3, page.count)]),
  ]);
  let length = tail.length;
  for (const entry of entries) length += 'key' in entry ? fieldBytes(plainEntryBytes(entry)) : entry.length;

  const position = page.position === undefined ? [] : nest(2, [Buffer.from(JSON.stringify(page.position))]);
  const executed = [numberField(1, page.revision), ...position, fieldPrefix(RANGE, length)];
  const head = Buffer.concat(nest(1, [numberField(1, id), ...nest(EXECUTED, executed, length)], length));
  const borrowed = borrowBuffer(head.length + length);
  const reply = Buffer.from(borrowed.buffer, borrowed.byteOffset, borrowed.length);
  let at = head.copy(reply);
  for (const entry of entries) at = 'key' in entry ? writePlainEntry(reply, at, entry) : at + entry.copy(reply, at);
  tail.copy(reply, at);
  freeOwnedBuffers(page.entries);
  return reply;
}

function typedEntryField(entry: KeyEntry): Buffer {
  scratch.reset();
  writeEntry(scratch, 1, entry);
  return Buffer.from(scratch.written());
}

const bytesFieldBytes = ({ length }: Uint8Array): number => (length === 0 ? 0 : fieldBytes(length));

/** Returns the size of an entry that has neither a type nor siblings. */
function plainEntryBytes({ key, value, createRevision, modRevision, version, lease }: KeyEntry): number {
  const numbers = numberBytes(createRevision) + numberBytes(modRevision) + numberBytes(version) + numberBytes(lease);
  return bytesFieldBytes(key) + bytesFieldBytes(value) + numbers;
}

function writePlainEntry(target: Buffer, start: number, entry: KeyEntry): number {
  let at = writeField(target, start, delimitedTag(1), plainEntryBytes(entry));
  at = writeBytes(target, at, 1, entry.key);
  at = writeBytes(target, at, 2, entry.value);
  at = writeNumber(target, at, 3, entry.createRevision);
  at = writeNumber(target, at, 4, entry.modRevision);
  at = writeNumber(target, at, 5, entry.version);
  return writeNumber(target, at, 6, entry.lease);
}

function writeBytes(target: Buffer, start: number, field: number, bytes: Uint8Array): number {
  if (bytes.length === 0) return start;
  const at = writeField(target, start, delimitedTag(field), bytes.length);
  target.set(bytes, at);
  return at + bytes.length;
}

/** Encodes a batch as a one-element `Answers`. A change that several watches share is encoded once. */
export function encodeKeyChanges(id: number, { changes, revision }: KeyWatchBatch): Uint8Array {
  return answer(id, KEY_CHANGES, [...changes.map(changeField), numberField(2, revision)]);
}

function changeField(change: KeyChange): Uint8Array {
  const known = encodedChanges.get(change);
  if (known !== undefined) return known;
  scratch.reset();
  flag(scratch, 1, change.type === 'delete');
  writeEntry(scratch, 2, change.entry);
  if (change.previous !== undefined) writeEntry(scratch, 3, change.previous);
  const field = delimitedField(1, [scratch.written()]);
  encodedChanges.set(change, field);
  return field;
}

function answer(id: number, field: number, outcome: Parts): Uint8Array {
  return delimitedField(1, [numberField(1, id), ...nest(field, outcome)]);
}

/**
 * Returns the parts of a nested message with its prefix.
 * @param following The size of further content, which the caller appends.
 */
function nest(field: number, message: Parts, following = 0): Parts {
  const length = message.reduce((sum, part) => sum + part.length, following);
  return [fieldPrefix(field, length), ...message];
}
