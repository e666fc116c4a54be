/**
 * @file Hand-written encoders for the replies of client.proto that carry many entries: the pages of a list and the
 * batches of a key watch. Unlike the encoders of small replies, they keep no buffer of the size of a reply. A test
 * compares the output with the generated code.
 */
import { borrowBuffer, freeOwnedBuffers } from '@hypersync/base/buffer-memory';
import type { KeyChange, KeyEntry, KeyWatchBatch, RangeRequest, StoreResponse } from '@hypersync/kv-model';
import { ANSWER, ANSWERS, EXECUTED, KEY_CHANGE, KEY_CHANGES, KEY_ENTRY, RANGE_RESULT } from './client-fields.ts';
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

type Page = StoreResponse<RangeRequest>;

/** Encoded fields, which are copied only once, when the reply is complete. */
type Parts = readonly Uint8Array[];

const scratch = newWriter();
const encodedChanges = new WeakMap<KeyChange, Uint8Array>();

/**
 * Encodes a page as a one-element `Answers`, and frees the buffers that its entries own.
 *
 * A plain entry has neither a type nor siblings. Its size is easy to compute, so it is written straight into the reply
 * and its value is copied only once. The general encoder handles the other entries beforehand.
 */
export function encodePage(id: number, page: Page): Uint8Array {
  const entries = page.entries.map((entry) =>
    (entry.type ?? entry.siblings) === undefined ? entry : typedEntryField(entry),
  );
  const tail = Buffer.concat([
    numberField(RANGE_RESULT.more, Number(page.more)),
    ...(page.count === undefined ? [] : [varintField(RANGE_RESULT.count, page.count)]),
  ]);
  let rangeBytes = tail.length;
  for (const entry of entries) rangeBytes += isEncoded(entry) ? entry.length : fieldBytes(plainEntryBytes(entry));

  const head = pageHeader(id, page, rangeBytes);
  const borrowed = borrowBuffer(head.length + rangeBytes);
  const reply = Buffer.from(borrowed.buffer, borrowed.byteOffset, borrowed.length);
  let at = head.copy(reply);
  for (const entry of entries) at = isEncoded(entry) ? at + entry.copy(reply, at) : writePlainEntry(reply, at, entry);
  tail.copy(reply, at);
  freeOwnedBuffers(page.entries);
  return reply;
}

/**
 * Encodes everything that precedes the content of the `RangeResult`. That content ends the reply, so the length of
 * each enclosing message includes `rangeBytes`.
 */
function pageHeader(id: number, { revision, position }: Page, rangeBytes: number): Buffer {
  const executed = [
    numberField(EXECUTED.revision, revision),
    ...(position === undefined ? [] : nest(EXECUTED.position, [Buffer.from(JSON.stringify(position))])),
    fieldPrefix(EXECUTED.range, rangeBytes),
  ];
  const answer = [numberField(ANSWER.id, id), ...nest(ANSWER.executed, executed, rangeBytes)];
  return Buffer.concat(nest(ANSWERS.answers, answer, rangeBytes));
}

const isEncoded = (entry: KeyEntry | Buffer): entry is Buffer => entry instanceof Uint8Array;

function typedEntryField(entry: KeyEntry): Buffer {
  scratch.reset();
  writeEntry(scratch, RANGE_RESULT.entries, entry);
  return Buffer.from(scratch.written());
}

const bytesFieldBytes = ({ length }: Uint8Array): number => (length === 0 ? 0 : fieldBytes(length));

/** Returns the size of an entry that has neither a type nor siblings. */
function plainEntryBytes({ key, value, createRevision, modRevision, version, lease }: KeyEntry): number {
  const numbers = numberBytes(createRevision) + numberBytes(modRevision) + numberBytes(version) + numberBytes(lease);
  return bytesFieldBytes(key) + bytesFieldBytes(value) + numbers;
}

function writePlainEntry(target: Buffer, start: number, entry: KeyEntry): number {
  let at = writeField(target, start, delimitedTag(RANGE_RESULT.entries), plainEntryBytes(entry));
  at = writeBytes(target, at, KEY_ENTRY.key, entry.key);
  at = writeBytes(target, at, KEY_ENTRY.value, entry.value);
  at = writeNumber(target, at, KEY_ENTRY.createRevision, entry.createRevision);
  at = writeNumber(target, at, KEY_ENTRY.modRevision, entry.modRevision);
  at = writeNumber(target, at, KEY_ENTRY.version, entry.version);
  return writeNumber(target, at, KEY_ENTRY.lease, entry.lease);
}

function writeBytes(target: Buffer, start: number, field: number, bytes: Uint8Array): number {
  if (bytes.length === 0) return start;
  const at = writeField(target, start, delimitedTag(field), bytes.length);
  target.set(bytes, at);
  return at + bytes.length;
}

/** Encodes a batch as a one-element `Answers`. A change that several watches share is encoded once. */
export function encodeKeyChanges(id: number, { changes, revision }: KeyWatchBatch): Uint8Array {
  const batch = [...changes.map(changeField), numberField(KEY_CHANGES.revision, revision)];
  return delimitedField(ANSWERS.answers, [numberField(ANSWER.id, id), ...nest(ANSWER.keyChanges, batch)]);
}

function changeField(change: KeyChange): Uint8Array {
  const known = encodedChanges.get(change);
  if (known !== undefined) return known;
  scratch.reset();
  flag(scratch, KEY_CHANGE.deleted, change.type === 'delete');
  writeEntry(scratch, KEY_CHANGE.entry, change.entry);
  if (change.previous !== undefined) writeEntry(scratch, KEY_CHANGE.previous, change.previous);
  const field = delimitedField(KEY_CHANGES.changes, [scratch.written()]);
  encodedChanges.set(change, field);
  return field;
}

/**
 * Returns the parts of a nested message with its prefix.
 * @param following The size of further content, which the caller appends.
 */
function nest(field: number, message: Parts, following = 0): Parts {
  const length = message.reduce((sum, part) => sum + part.length, following);
  return [fieldPrefix(field, length), ...message];
}
