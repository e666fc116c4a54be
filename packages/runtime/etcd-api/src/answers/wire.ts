/**
 * @file The protobuf encoding of entries and events. A response must state its length before its content, so this
 * computes sizes without reading values, and leaves the values to be copied in later.
 */
import type { RecordView, StoredEntry } from '@hypersync/host';
import { etcdLeaseId } from '@hypersync/kv-model';
import {
  delimitedTag,
  fieldBytes,
  fieldPrefix,
  int64Field,
  numberBytes,
  varintTag,
  writeField,
  writeNumber,
} from '@hypersync/network/protobuf';

/** An entry without its value. The key has one character for each byte, and a deleted key has a negative size. */
export type Entry = Pick<
  StoredEntry,
  'locator' | 'key' | 'size' | 'createRevision' | 'modRevision' | 'version' | 'lease' | 'wideLease'
>;

/** An entry in place: its key, followed by its value, lies at an offset in a buffer of the store. */
export type EntryView = Omit<RecordView, 'space'>;

type Numbers = Pick<Entry, 'createRevision' | 'modRevision' | 'version' | 'lease' | 'wideLease'>;

/** Where entries are read. */
export interface EntrySource {
  entryAt(locator: number): Entry;
  readValue(entry: Entry, offset: number, length: number): Uint8Array;
  /** Returns an entry in place, with its value if that is at most `maxValueBytes` long. */
  viewAt?(locator: number, maxValueBytes: number): EntryView;
}

/** The value of an entry. */
export interface ValueChunk {
  readonly source: EntrySource;
  readonly entry: Entry;
}

/** Writes some whole fields straight into a piece, at most as many as fit. Returns the offset after them. */
export type WriteFields = (piece: Buffer, at: number) => number;

/**
 * A part of a message: encoded bytes, a value that is still to be read, a function that writes fields, or null, which
 * marks the boundary between two top-level fields.
 */
export type Chunk = Uint8Array | ValueChunk | WriteFields | null;

// The field numbers of rpc.proto, by message.
const KEY_VALUE = { key: 1, createRevision: 2, modRevision: 3, version: 4, value: 5, lease: 6 } as const;
const EVENT = { type: 1, kv: 2, prevKv: 3 } as const;

const EVENT_TYPE_DELETE = 1;
/** The encoded type of a deletion's event. The type of a put is the default, and is left out. */
const DELETE_TYPE = Uint8Array.of(varintTag(EVENT.type), EVENT_TYPE_DELETE);

const isDeletion = ({ size }: Entry | EntryView): boolean => size < 0;

const leaseField = (entry: Numbers): Uint8Array => int64Field(KEY_VALUE.lease, etcdLeaseId(entry));

const leaseBytes = (entry: Numbers): number =>
  entry.wideLease === undefined ? numberBytes(entry.lease) : leaseField(entry).length;

function keyValueBytes(entry: Numbers, keyLength: number, valueLength: number): number {
  const numbers = numberBytes(entry.createRevision) + numberBytes(entry.modRevision) + numberBytes(entry.version);
  return fieldBytes(keyLength) + numbers + (valueLength <= 0 ? 0 : fieldBytes(valueLength)) + leaseBytes(entry);
}

/** Writes what a `KeyValue` has between the bytes of its key and those of its value. */
function writeMiddle(target: Uint8Array, start: number, entry: Numbers, valueLength: number): number {
  let at = writeNumber(target, start, KEY_VALUE.createRevision, entry.createRevision);
  at = writeNumber(target, at, KEY_VALUE.modRevision, entry.modRevision);
  at = writeNumber(target, at, KEY_VALUE.version, entry.version);
  return valueLength <= 0 ? at : writeField(target, at, delimitedTag(KEY_VALUE.value), valueLength);
}

/** Returns the size of a `KeyValue`. */
export function entryBytes(entry: Entry, keysOnly = false): number {
  return keyValueBytes(entry, entry.key.length, keysOnly ? 0 : entry.size);
}

/** Returns the size of a `KeyValue` for an entry in place. */
export function viewBytes(view: EntryView, keysOnly = false): number {
  return keyValueBytes(view, view.keyLength, keysOnly ? 0 : view.size);
}

/** Encodes a field that holds a `KeyValue`. */
export function* entryChunks(field: number, source: EntrySource, entry: Entry, keysOnly = false): Generator<Chunk> {
  const length = entryBytes(entry, keysOnly);
  const size = keysOnly ? 0 : Math.max(entry.size, 0);
  const lease = entry.lease === 0 ? null : leaseField(entry);
  const head = Buffer.allocUnsafe(fieldBytes(length) - size - (lease?.length ?? 0));
  let at = writeField(head, 0, delimitedTag(field), length);
  at = writeField(head, at, delimitedTag(KEY_VALUE.key), entry.key.length);
  at += head.write(entry.key, at, 'latin1');
  writeMiddle(head, at, entry, size);
  yield head;
  if (size > 0) yield { source, entry };
  if (lease !== null) yield lease;
}

/** Writes the same bytes as `entryChunks` to a buffer that has room for them. Returns the offset after them. */
export function writeEntry(target: Buffer, start: number, field: number, view: EntryView, keysOnly = false): number {
  const { bytes, keyAt, keyLength } = view;
  const valueAt = keyAt + keyLength;
  const size = keysOnly ? 0 : view.size;
  let at = writeField(target, start, delimitedTag(field), viewBytes(view, keysOnly));
  at = writeField(target, at, delimitedTag(KEY_VALUE.key), keyLength);
  at += bytes.copy(target, at, keyAt, valueAt);
  at = writeMiddle(target, at, view, size);
  if (size > 0) at += bytes.copy(target, at, valueAt, valueAt + size);
  if (view.wideLease === undefined) return writeNumber(target, at, KEY_VALUE.lease, view.lease);
  const lease = leaseField(view);
  target.set(lease, at);
  return at + lease.length;
}

/** Returns the size of an `Event`. */
export function eventBytes(entry: Entry, previous: Entry | null): number {
  const typeBytes = isDeletion(entry) ? DELETE_TYPE.length : 0;
  return typeBytes + fieldBytes(entryBytes(entry)) + (previous === null ? 0 : fieldBytes(entryBytes(previous)));
}

/** Encodes a field that holds an `Event`. */
export function* eventChunks(
  field: number,
  source: EntrySource,
  entry: Entry,
  previous: Entry | null,
): Generator<Chunk> {
  yield fieldPrefix(field, eventBytes(entry, previous));
  if (isDeletion(entry)) yield DELETE_TYPE;
  yield* entryChunks(EVENT.kv, source, entry);
  if (previous !== null) yield* entryChunks(EVENT.prevKv, source, previous);
}

/** Returns the same bytes as `eventChunks`, at once. */
export function encodeEvent(field: number, entry: EntryView, previous: EntryView | null): Buffer {
  const typeBytes = isDeletion(entry) ? DELETE_TYPE.length : 0;
  const length = typeBytes + fieldBytes(viewBytes(entry)) + (previous === null ? 0 : fieldBytes(viewBytes(previous)));
  const event = Buffer.allocUnsafe(fieldBytes(length));
  let at = writeField(event, 0, delimitedTag(field), length);
  if (typeBytes > 0) event.set(DELETE_TYPE, at);
  at = writeEntry(event, at + typeBytes, EVENT.kv, entry);
  if (previous !== null) writeEntry(event, at, EVENT.prevKv, previous);
  return event;
}
