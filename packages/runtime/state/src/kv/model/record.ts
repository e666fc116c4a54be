/**
 * @file The format of the store's log. A segment is the hash of the previous segment, followed by records. Each record
 * is one version of one key, in little-endian byte order:
 *
 * ```text
 * offset  bytes  field
 *      0      4  CRC-32 of the rest of the record
 *      4      4  length of the value
 *      8      2  length of the key
 *     10      1  kind: the index in KINDS, plus WIDE_LEASE from feature version 3 on, and from version 5 on plus
 *                4 times the index of the store ID among those of the wide ID
 *     11      4  key space
 *     15      6  mod revision, or 0 for the revision at which the key space became active
 *     21      6  create revision, likewise
 *     27      6  version
 *     33      8  lease ID, as a double; with WIDE_LEASE, the wide ID as a signed integer
 *     41      8  locator of the key's previous record, as a double, or 0
 *     49         key, then value
 * ```
 */
import { crc32 } from 'node:zlib';
import { storeLeaseId, storeLeaseIndex, type WideLeaseId } from '@hypersync/kv-model';

/** The size of a record's header. */
export const HEADER_BYTES = 49;

/**
 * `put` and `delete` are changes that watches report. `staged` belongs to a restore or an import, and `moved` is a copy
 * of an older record that is still current.
 */
const KINDS = ['put', 'delete', 'staged', 'moved'] as const;
export type RecordKind = (typeof KINDS)[number];

const WIDE_LEASE = 0x80;

const kindOf = (flags: number): RecordKind => KINDS[flags % KINDS.length]!;
const storeIdIndexOf = (flags: number): number => Math.floor((flags % WIDE_LEASE) / KINDS.length);

function flagsOf({ kind, lease, wideLease }: NewRecord): number {
  const flags = KINDS.indexOf(kind);
  return wideLease === undefined
    ? flags
    : flags + WIDE_LEASE + KINDS.length * storeLeaseIndex(BigInt(wideLease), lease);
}

/** A key as a Latin-1 string with one character per byte. Such strings compare in the order of their bytes. */
export type Key = string;

/** Converts bytes to a key. */
export const keyOf = ({ buffer, byteOffset, length }: Uint8Array): Key =>
  Buffer.from(buffer, byteOffset, length).toString('latin1');

/** Converts a key to bytes. */
export const bytesOfKey = (key: Key): Buffer => Buffer.from(key, 'latin1');

/** Converts text to the key of its UTF-8 encoding. */
export const keyOfText = (text: string): Key =>
  Buffer.byteLength(text) === text.length ? text : Buffer.from(text).toString('latin1');

/** The position of a record in the log: its segment's number times `SEGMENT_SPAN`, plus its offset. */
export type Locator = number;
/** The range of locators that one segment takes. */
export const SEGMENT_SPAN = 2 ** 24;

/** Returns the offset of a record in its segment. The low bits of a safe integer survive the 32-bit conversion. */
export const offsetOf = (locator: Locator): number => locator & (SEGMENT_SPAN - 1);

/** The `size` of a deleted key. */
export const DELETED = -1;

/** What the index knows about one version of a key. */
export interface Version {
  readonly locator: Locator;
  readonly space: number;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: number;
  /** The length of the value, or `DELETED`. */
  readonly size: number;
}

/** A record that has yet to be appended to the log. */
export interface NewRecord extends Omit<Version, 'locator' | 'size'> {
  readonly kind: RecordKind;
  readonly key: Key;
  readonly value: Uint8Array;
  readonly previous: Locator;
  /**
   * The lease's etcd ID. Each record stores it, because the history outlives the lease. The index does not store it.
   */
  readonly wideLease?: WideLeaseId | undefined;
}

/** A decoded record. Its value is a view. */
export interface LogRecord extends NewRecord, Version {
  /** The length of the whole record. */
  readonly length: number;
}

/** A record whose key, followed by its value, is still within the bytes from which it was read. */
export interface RecordView extends Omit<Version, 'locator'>, Pick<NewRecord, 'wideLease'> {
  readonly bytes: Buffer;
  readonly keyAt: number;
  readonly keyLength: number;
}

/** Returns the index entry for a record that has been appended at `locator`. */
export function versionOf(record: NewRecord, locator: Locator): Version {
  const { space, createRevision, modRevision, version, lease, kind, value } = record;
  return {
    locator,
    space,
    createRevision,
    modRevision,
    version,
    lease,
    size: kind === 'delete' ? DELETED : value.length,
  };
}

/** Returns the encoded length of a record. */
export const lengthOf = ({ key, value }: NewRecord): number => HEADER_BYTES + key.length + value.length;

/** Returns the length of the key of the record whose header is at `at`. */
export const keyLengthAt = (bytes: Buffer, at: number): number => bytes.readUInt16LE(at + 8);

/** Returns the length of the record whose header is at `at`. */
export const lengthAt = (bytes: Buffer, at: number): number =>
  HEADER_BYTES + bytes.readUInt32LE(at + 4) + bytes.readUInt16LE(at + 8);

/** Encodes a record at `at`. The buffer must have room for it. */
export function writeRecord(bytes: Buffer, at: number, record: NewRecord): void {
  const { key, value, wideLease } = record;
  bytes.writeUInt32LE(value.length, at + 4);
  bytes.writeUInt16LE(key.length, at + 8);
  bytes[at + 10] = flagsOf(record);
  bytes.writeUInt32LE(record.space, at + 11);
  bytes.writeUIntLE(record.modRevision, at + 15, 6);
  bytes.writeUIntLE(record.createRevision, at + 21, 6);
  bytes.writeUIntLE(record.version, at + 27, 6);
  if (wideLease === undefined) bytes.writeDoubleLE(record.lease, at + 33);
  else bytes.writeBigInt64LE(BigInt(wideLease), at + 33);
  bytes.writeDoubleLE(record.previous, at + 41);
  bytes.write(key, at + HEADER_BYTES, 'latin1');
  bytes.set(value, at + HEADER_BYTES + key.length);
  bytes.writeUInt32LE(crc32(bytes.subarray(at + 4, at + lengthOf(record))), at);
}

/** Decodes the header of a record, and leaves its key and value where they are. */
export function viewRecord(bytes: Buffer, at: number): RecordView {
  const flags = bytes[at + 10]!;
  const wideLease = flags < WIDE_LEASE ? undefined : bytes.readBigInt64LE(at + 33);
  return {
    bytes,
    keyAt: at + HEADER_BYTES,
    keyLength: keyLengthAt(bytes, at),
    size: kindOf(flags) === 'delete' ? DELETED : bytes.readUInt32LE(at + 4),
    space: bytes.readUInt32LE(at + 11),
    createRevision: bytes.readUIntLE(at + 21, 6),
    modRevision: bytes.readUIntLE(at + 15, 6),
    version: bytes.readUIntLE(at + 27, 6),
    lease: wideLease === undefined ? bytes.readDoubleLE(at + 33) : storeLeaseId(wideLease, storeIdIndexOf(flags)),
    wideLease: wideLease?.toString(),
  };
}

/** Decodes the record at `at`. It does not verify the checksum. */
export function readRecord(bytes: Buffer, at: number, locator: Locator): LogRecord {
  const length = lengthAt(bytes, at);
  const view = viewRecord(bytes, at);
  const valueAt = view.keyAt + view.keyLength;
  return {
    locator,
    space: view.space,
    createRevision: view.createRevision,
    modRevision: view.modRevision,
    version: view.version,
    lease: view.lease,
    wideLease: view.wideLease,
    size: view.size,
    kind: kindOf(bytes[at + 10]!),
    key: bytes.toString('latin1', view.keyAt, valueAt),
    value: bytes.subarray(valueAt, at + length),
    previous: bytes.readDoubleLE(at + 41),
    length,
  };
}
