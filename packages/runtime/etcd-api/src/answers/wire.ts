/**
 * @file The protobuf encoding of entries and events. A response must state its length before its content, so this
 * computes sizes without reading values, and leaves the values to be copied in later.
 */
import { WireType } from '@bufbuild/protobuf/wire';
import type { StoredEntry } from '@hypersync/host';
import { etcdLeaseId } from '@hypersync/kv-model';

/** An entry without its value. The key has one character for each byte, and a deleted key has a negative size. */
export type Entry = Pick<
  StoredEntry,
  'locator' | 'key' | 'size' | 'createRevision' | 'modRevision' | 'version' | 'lease' | 'wideLease'
>;

/** Where entries are read. */
export interface EntrySource {
  entryAt(locator: number): Entry;
  readValue(entry: Entry, offset: number, length: number): Uint8Array;
}

/** Encoded bytes, the value of an entry, or null between two fields of the response. */
export type Chunk = Uint8Array | { readonly source: EntrySource; readonly entry: Entry } | null;

const [KEY, CREATE_REVISION, MOD_REVISION, VERSION, VALUE, LEASE] = [1, 2, 3, 4, 5, 6];
const [EVENT_TYPE, EVENT_ENTRY, EVENT_PREVIOUS] = [1, 2, 3];
const DELETE_TYPE = Uint8Array.of(EVENT_TYPE << 3, 1);

function varintBytes(value: number): number {
  let bytes = 1;
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes++;
  return bytes;
}

function writeVarint(target: Uint8Array, start: number, value: number): number {
  let at = start;
  let rest = value;
  for (; rest >= 0x80; rest = Math.floor(rest / 0x80)) target[at++] = (rest % 0x80) | 0x80;
  target[at] = rest;
  return at + 1;
}

/** Every field here has a number below 16, and so a tag of one byte. */
function writeField(target: Uint8Array, at: number, field: number, type: WireType, value: number): number {
  target[at] = (field << 3) | type;
  return writeVarint(target, at + 1, value);
}

const writeNumber = (target: Uint8Array, at: number, field: number, value: number): number =>
  value === 0 ? at : writeField(target, at, field, WireType.Varint, value);

const numberBytes = (value: number): number => (value === 0 ? 0 : 1 + varintBytes(value));

/** Returns the size of a field whose content has this length. */
export const fieldBytes = (length: number): number => 1 + varintBytes(length) + length;

/** Encodes the tag and the length of a field. */
export function fieldPrefix(field: number, length: number): Uint8Array {
  const prefix = Buffer.allocUnsafe(1 + varintBytes(length));
  writeField(prefix, 0, field, WireType.LengthDelimited, length);
  return prefix;
}

function leaseField(entry: Entry): Uint8Array {
  const bytes = [LEASE << 3];
  let rest = BigInt.asUintN(64, etcdLeaseId(entry));
  for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Uint8Array.of(...bytes, Number(rest));
}

/** Returns the size of a `KeyValue`. */
export function entryBytes(entry: Entry, keysOnly = false): number {
  const { key, size, createRevision, modRevision, version, lease } = entry;
  const numbers = numberBytes(createRevision) + numberBytes(modRevision) + numberBytes(version);
  const value = keysOnly || size <= 0 ? 0 : fieldBytes(size);
  return fieldBytes(key.length) + numbers + value + (lease === 0 ? 0 : leaseField(entry).length);
}

/** Encodes a field that holds a `KeyValue`. */
export function* entryChunks(field: number, source: EntrySource, entry: Entry, keysOnly = false): Generator<Chunk> {
  const length = entryBytes(entry, keysOnly);
  const size = keysOnly ? 0 : Math.max(entry.size, 0);
  const lease = entry.lease === 0 ? null : leaseField(entry);
  const head = Buffer.allocUnsafe(fieldBytes(length) - size - (lease?.length ?? 0));
  let at = writeField(head, 0, field, WireType.LengthDelimited, length);
  at = writeField(head, at, KEY, WireType.LengthDelimited, entry.key.length);
  at += head.write(entry.key, at, 'latin1');
  at = writeNumber(head, at, CREATE_REVISION, entry.createRevision);
  at = writeNumber(head, at, MOD_REVISION, entry.modRevision);
  at = writeNumber(head, at, VERSION, entry.version);
  if (size > 0) writeField(head, at, VALUE, WireType.LengthDelimited, size);
  yield head;
  if (size > 0) yield { source, entry };
  if (lease !== null) yield lease;
}

/** Returns the size of an `Event`. */
export function eventBytes(entry: Entry, previous: Entry | null): number {
  const type = entry.size < 0 ? DELETE_TYPE.length : 0;
  return type + fieldBytes(entryBytes(entry)) + (previous === null ? 0 : fieldBytes(entryBytes(previous)));
}

/** Encodes a field that holds an `Event`. */
export function* eventChunks(
  field: number,
  source: EntrySource,
  entry: Entry,
  previous: Entry | null,
): Generator<Chunk> {
  yield fieldPrefix(field, eventBytes(entry, previous));
  if (entry.size < 0) yield DELETE_TYPE;
  yield* entryChunks(EVENT_ENTRY, source, entry);
  if (previous !== null) yield* entryChunks(EVENT_PREVIOUS, source, previous);
}
