import { type ByteReader, ByteWriter, KEY_BYTES, MAX_SIGNATURE, sha256, type Vector } from '@hypersync/consensus-kit';
import { LIMITS } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';

export const VALUE_BYTES = LIMITS.proposalBytes;
/** A shadow row's value holds a key and a value. */
const SHADOW_BYTES = VALUE_BYTES + KEY_BYTES + 16;
/** A node's name, followed by the epoch in which it joined. */
export const AUTHOR_BYTES = 96;
/** Largest counter or sequence number that is decoded. It is exact as a double and unreachable in normal use. */
export const MAX_COUNTER = 2 ** 52;
/** Largest value to which a received row advances the clock, so that one row cannot exhaust all versions. */
export const MAX_CLOCK = 2 ** 51;
/** Key prefix of collect and shadow rows. Client keys must not start with it. */
export const RESERVED = '\u0000';
/** The `sequence` of a row transferred from the previous epoch. Every version vector covers it. */
export const TRANSFERRED = 0;
/** The size of a SHA-256 hash. */
export const HASH_BYTES = 32;

/**
 * The latest write of a key. Versions are ordered by (`counter`, `author`), where `counter` is a hybrid timestamp.
 * `sequence` numbers the author's writes from 1 without gaps, or is `TRANSFERRED`.
 */
export interface Row {
  readonly key: string;
  readonly counter: number;
  readonly author: NodeId;
  readonly sequence: number;
  /**
   * Three kinds are internal. `collect` records that tombstones were garbage-collected. `shadow` holds a version that
   * lost to a concurrent one. `erase` removes the versions that it replaces, and is not stored.
   */
  readonly kind: RowKind;
  readonly value: Uint8Array;
  /** Covers the versions of the key that the author had, if any. It is signed, but not part of the leaf hash. */
  readonly replaces?: Vector;
  /** The author's signature, if enabled. Excluded from the leaf hash, because several signatures can be valid. */
  readonly signature?: Uint8Array;
}

const NOTHING = new Uint8Array(0);
/** Added to the encoded kind if `replaces` follows. */
const HAS_REPLACES = 0x80;
export const KINDS = ['value', 'tombstone', 'collect', 'shadow', 'erase'] as const;
export type RowKind = (typeof KINDS)[number];

/** The part of a row that decides which of two concurrent writes wins. */
export interface Version {
  readonly counter: number;
  readonly author: NodeId;
}

/** Compares two versions. The result is positive if `a` is later. */
export function compareVersions(a: Version, b: Version): number {
  if (a.counter !== b.counter) return a.counter - b.counter;
  return a.author < b.author ? -1 : a.author > b.author ? 1 : 0;
}

export function writeRow(writer: ByteWriter, row: Row): void {
  writer.string(row.key).varint(row.counter).string(row.author).varint(row.sequence);
  writer
    .u8(KINDS.indexOf(row.kind) + (row.replaces === undefined ? 0 : HAS_REPLACES))
    .bytes(row.value)
    .bytes(row.signature ?? NOTHING);
  writeReplaces(writer, row);
}

function writeReplaces(writer: ByteWriter, { replaces }: Row): void {
  if (replaces !== undefined) writer.list(replaces, (inner, sequence) => inner.varint(sequence));
}

/** Returns the reserved key under which a version is kept after it has lost to a concurrent version. */
export function shadowKey({ author, sequence }: Row): string {
  return `${RESERVED}${author}/${sequence}`;
}

export function readRow(reader: ByteReader): Row {
  const key = reader.string(KEY_BYTES);
  const counter = reader.varint(MAX_COUNTER);
  const author = reader.string(AUTHOR_BYTES);
  const sequence = reader.varint(MAX_COUNTER);
  const tag = reader.u8();
  const kind = KINDS[tag % HAS_REPLACES];
  if (kind === undefined || counter < 1 || (sequence === TRANSFERRED && kind !== 'value') || !key.isWellFormed())
    reader.fail();
  const value = reader.bytes(kind === 'shadow' ? SHADOW_BYTES : VALUE_BYTES);
  const signature = reader.bytes(MAX_SIGNATURE);
  const plain = { key, counter, author, sequence, kind: kind ?? 'value', value };
  if (!fitsItsKind(plain)) reader.fail();
  const row = signature.length === 0 ? plain : { ...plain, signature };
  return tag < HAS_REPLACES ? row : { ...row, replaces: reader.list(reader.remaining, () => reader.varint()) };
}

function fitsItsKind(row: Row): boolean {
  const { key, kind } = row;
  if (kind === 'collect') return key === RESERVED + row.author;
  if (kind === 'shadow') return key === shadowKey(row);
  return !key.startsWith(RESERVED) && (kind === 'value' || row.value.length === 0);
}

/** Charged for each row, so that a state of tiny rows takes less than four times its limit in memory. */
const ROW_OVERHEAD = 208;

/** Returns what a row counts toward `maxStateBytes`. */
export function quotaBytes(key: string, valueBytes: number): number {
  return ROW_OVERHEAD + key.length + valueBytes;
}

/** Upper bound of the encoded size. */
export function rowBytes(row: Row): number {
  const optional = (row.signature?.length ?? 0) + 8 * (row.replaces?.length ?? 0);
  return 32 + 3 * row.key.length + row.author.length + row.value.length + optional;
}

/** Cost of verifying one signature, expressed in bytes of message budget. */
const VERIFICATION = 2_048;

/** Returns the bytes of message budget that a row uses, including the cost of verifying it. */
export function messageCost(row: Row): number {
  return rowBytes(row) + (row.signature === undefined ? 0 : VERIFICATION);
}

/** A row as it appears in proofs, with a long value replaced by its hash. */
export interface Header extends Version {
  readonly key: string;
  readonly sequence: number;
  readonly kind: RowKind;
  /** Size of the value in bytes. */
  readonly size: number;
  /** The value if it has at most 32 bytes; otherwise its SHA-256 hash. */
  readonly content: Uint8Array;
}

const CONTENT_BYTES = 32;

export function headerOf({ key, counter, author, sequence, kind, value }: Row): Header {
  return { key, counter, author, sequence, kind, size: value.length, content: contentOf(value) };
}

function contentOf(value: Uint8Array): Uint8Array {
  return value.length <= CONTENT_BYTES ? value : sha256(value);
}

export function writeHeader(writer: ByteWriter, { key, counter, author, sequence, kind, size, content }: Header): void {
  writer.string(key).varint(counter).string(author).varint(sequence).u8(KINDS.indexOf(kind)).varint(size).raw(content);
}

/** Returns the bytes that the author signs. */
export function statementOf(row: Row): Uint8Array {
  const writer = new ByteWriter();
  writeHeader(writer, headerOf(row));
  writeReplaces(writer, row);
  return writer.finish();
}

export function readHeader(reader: ByteReader): Header {
  const key = reader.string(KEY_BYTES);
  const counter = reader.varint();
  const author = reader.string(AUTHOR_BYTES);
  const sequence = reader.varint();
  const kind = KINDS[reader.u8()];
  if (kind === undefined) reader.fail();
  const size = reader.varint(SHADOW_BYTES);
  const content = reader.raw(Math.min(size, CONTENT_BYTES));
  return { key, counter, author, sequence, kind: kind ?? 'value', size, content };
}

/**
 * Returns SHA-256(0x00 || header). Pages use the prefix 0x01 and the empty tree 0x03. This domain separation (RFC 9162,
 * section 2.1) keeps a row from being passed off as a page, or the reverse.
 */
export function leafHash(row: Row): Uint8Array {
  return headerHash(headerOf(row));
}

/** Returns the leaf hash of the row with this header. */
export function headerHash(header: Header): Uint8Array {
  const writer = new ByteWriter().u8(0x00);
  writeHeader(writer, header);
  return writer.hash();
}

/**
 * Returns the level of a key: the number of leading zero hex digits of its hash, which gives pages 16 rows on average
 * (Auvolat and Taiani 2019, section 3).
 *
 * The hash is FNV-1a over UTF-16 code units, followed by the MurmurHash3 finalizer. Its offset basis is chosen so that
 * the keys of small tests span several levels. A cryptographic hash would not help: levels affect only the tree's
 * shape, and with any hash an attacker can find keys of one level by trial.
 */
export function levelOf(key: string): number {
  let hash = 387;
  for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return Math.clz32(hash ^ (hash >>> 16)) >> 2;
}
