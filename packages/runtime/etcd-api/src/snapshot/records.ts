/**
 * @file What etcd keeps in its bbolt database. A snapshot is that database, followed by its SHA-256.
 *
 * | Bucket | Key | Value |
 * |---|---|---|
 * | `key` | Big-endian `revision u64, '_', position in the revision u64`, and `t` for a deletion | `mvccpb.KeyValue` |
 * | `lease` | The big-endian ID | `ID = 1, TTL = 2, RemainingTTL = 3` in protobuf |
 * | `meta` | `scheduledCompactRev`, `finishedCompactRev` | A revision, like a key of `key` |
 * | `meta` | `consistent_index`, `term` | A big-endian u64 |
 */
import { BinaryReader, BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import type { BoltEntry } from './bolt-format.ts';
import { FormatError } from './bolt-reader.ts';

/** The size of the SHA-256 at the end of a snapshot. */
export const CHECKSUM_BYTES = 32;

/** The keys of the bucket `meta` that name a compaction, in their order. */
export const COMPACTION_KEYS: readonly string[] = ['finishedCompactRev', 'scheduledCompactRev'];

// The field numbers of etcd's messages.
const KEY_VALUE = { key: 1, createRevision: 2, modRevision: 3, version: 4, value: 5, lease: 6 } as const;
const LEASE = { id: 1, ttl: 2, remainingTtl: 3 } as const;
/** The highest field number of either message. */
const LAST_FIELD = KEY_VALUE.lease;

const UINT64_BYTES = 8;
/** A number is written to the low bytes of a u64, because `writeUIntBE` writes at most this many. */
const WRITTEN_BYTES = 6;
const SEPARATOR_AT = UINT64_BYTES;
const REVISION_BYTES = 2 * UINT64_BYTES + 1;
const SEPARATOR = '_'.charCodeAt(0);
const TOMBSTONE = 't'.charCodeAt(0);
const NO_BYTES = new Uint8Array();

/** A key as etcd has stored it. */
export interface EtcdKey {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: bigint;
}

/** A lease as etcd has stored it. */
export interface EtcdLease {
  readonly id: bigint;
  readonly ttlSeconds: number;
  /** The time that was left at the lease's last checkpoint, or 0 if there was none. */
  readonly remainingSeconds: number;
}

/** Encodes a key of the bucket `key`. */
export function encodeRevision(revision: number, position = 0): Buffer {
  const bytes = Buffer.alloc(REVISION_BYTES);
  bytes.writeUIntBE(revision, SEPARATOR_AT - WRITTEN_BYTES, WRITTEN_BYTES);
  bytes[SEPARATOR_AT] = SEPARATOR;
  bytes.writeUIntBE(position, REVISION_BYTES - WRITTEN_BYTES, WRITTEN_BYTES);
  return bytes;
}

/** Whether a key of the bucket `key` marks a deletion. */
export const isTombstone = (bytes: Buffer): boolean =>
  bytes.length === REVISION_BYTES + 1 && bytes[REVISION_BYTES] === TOMBSTONE;

/** Returns the revision in a key of the bucket `key`. */
export function decodeRevision(bytes: Buffer): number {
  if ((bytes.length !== REVISION_BYTES && !isTombstone(bytes)) || bytes[SEPARATOR_AT] !== SEPARATOR)
    throw new FormatError('has a damaged revision');
  return bytes.readUInt32BE(0) * 2 ** 32 + bytes.readUInt32BE(4);
}

/** Decodes a value of the bucket `key`. The key and the value in the result are views of `bytes`. */
export function decodeKey(bytes: Uint8Array): EtcdKey {
  let key: Uint8Array = NO_BYTES;
  let value: Uint8Array = NO_BYTES;
  const numbers = readMessage(bytes, 'key', (field, content) => {
    if (field === KEY_VALUE.key) key = content;
    else if (field === KEY_VALUE.value) value = content;
  });
  return {
    key,
    value,
    createRevision: Number(numbers[KEY_VALUE.createRevision] ?? 0n),
    modRevision: Number(numbers[KEY_VALUE.modRevision] ?? 0n),
    version: Number(numbers[KEY_VALUE.version] ?? 0n),
    lease: numbers[KEY_VALUE.lease] ?? 0n,
  };
}

export function encodeLease({ id, ttlSeconds }: Pick<EtcdLease, 'id' | 'ttlSeconds'>): BoltEntry {
  const key = Buffer.alloc(UINT64_BYTES);
  key.writeBigInt64BE(id);
  const writer = new BinaryWriter()
    .tag(LEASE.id, WireType.Varint)
    .int64(id)
    .tag(LEASE.ttl, WireType.Varint)
    .int64(ttlSeconds);
  return { key, value: Buffer.from(writer.finish()) };
}

export function decodeLease({ key, value }: BoltEntry): EtcdLease {
  const numbers = readMessage(value, 'lease', () => {});
  const id = numbers[LEASE.id] ?? 0n;
  if (id === 0n || key.length !== UINT64_BYTES || key.readBigInt64BE() !== id)
    throw new FormatError('has a damaged lease');
  return {
    id,
    ttlSeconds: Number(numbers[LEASE.ttl] ?? 0n),
    remainingSeconds: Number(numbers[LEASE.remainingTtl] ?? 0n),
  };
}

/** Returns the integers of a protobuf message by field number, and passes on its byte strings. */
function readMessage(
  bytes: Uint8Array,
  what: 'key' | 'lease',
  onBytes: (field: number, content: Uint8Array) => void,
): readonly (bigint | undefined)[] {
  const numbers: (bigint | undefined)[] = [];
  try {
    for (const reader = new BinaryReader(bytes); reader.pos < reader.len;) {
      const [field, type] = reader.tag();
      if (type === WireType.LengthDelimited) onBytes(field, reader.bytes());
      else if (type === WireType.Varint && field <= LAST_FIELD) numbers[field] = BigInt(reader.int64());
      else reader.skip(type, field);
    }
  } catch (cause) {
    throw new FormatError(`has a damaged ${what}`, { cause });
  }
  return numbers;
}
