/**
 * @file The layout of a bbolt database, which is a B+tree of buckets, each of them another B+tree. Numbers are
 * little-endian.
 *
 * | Part | Fields |
 * |---|---|
 * | Page | `id u64, flags u16, count u16, overflow u32`, the elements, and then their data in the same order |
 * | Leaf element | `flags u32, position u32, key size u32, value size u32`; the position is relative to the element |
 * | Branch element | `position u32, key size u32, page u64` |
 * | Bucket value | `root page u64, sequence u64`; if the root is 0, a leaf page follows |
 * | Meta, pages 0 and 1 | u32 `magic, version, page size, flags`; a bucket value; u64 `free list, pages, txid, sum` |
 */

export const PAGE_HEADER_BYTES = 16;
export const ELEMENT_BYTES = 16;
export const BUCKET_HEADER_BYTES = 16;
/** The size of a meta page without its padding. */
export const META_BYTES = 80;

export const PAGE_FLAGS = { branch: 1, leaf: 2, meta: 4, freeList: 0x10 } as const;
/** Marks a leaf element whose value is a bucket. */
export const BUCKET_FLAG = 1;

const MAGIC = 0xed0cdaed;
const VERSION = 2;
// The offsets of fields from the start of a page.
const HEADER_AT = { id: 0, flags: 8 } as const;
const META_AT = { magic: 16, version: 20, pageSize: 24, root: 32, freeList: 48, pages: 56, transaction: 64 } as const;
const CHECKSUM_AT = META_BYTES - 8;

/** A key and its value in a bucket. The value may itself be a bucket. */
export interface BoltEntry {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly isBucket?: boolean;
}

/** The fields of a meta page. */
export interface BoltMeta {
  readonly pageSize: number;
  /** The root page of the tree of buckets. */
  readonly root: number;
  readonly freeList: number;
  readonly pages: number;
  readonly transaction: number;
}

/** Reads a 64-bit number. A number above 2^53 loses precision, but stays larger than any valid number. */
export const readUint64 = (bytes: Buffer, at: number): number => Number(bytes.readBigUInt64LE(at));

export function writeUint64(bytes: Buffer, value: number, at: number): void {
  bytes.writeBigUInt64LE(BigInt(value), at);
}

/** Encodes the meta page with this page ID. */
export function encodeMeta(id: number, { pageSize, root, freeList, pages, transaction }: BoltMeta): Buffer {
  const page = Buffer.alloc(pageSize);
  writeUint64(page, id, HEADER_AT.id);
  page.writeUInt16LE(PAGE_FLAGS.meta, HEADER_AT.flags);
  page.writeUInt32LE(MAGIC, META_AT.magic);
  page.writeUInt32LE(VERSION, META_AT.version);
  page.writeUInt32LE(pageSize, META_AT.pageSize);
  writeUint64(page, root, META_AT.root);
  writeUint64(page, freeList, META_AT.freeList);
  writeUint64(page, pages, META_AT.pages);
  writeUint64(page, transaction, META_AT.transaction);
  page.writeBigUInt64LE(checksumOf(page), CHECKSUM_AT);
  return page;
}

/** Returns null unless the bytes start with an intact meta page. */
export function decodeMeta(page: Buffer): BoltMeta | null {
  if (
    page.length < META_BYTES ||
    page.readUInt32LE(META_AT.magic) !== MAGIC ||
    page.readUInt32LE(META_AT.version) !== VERSION
  )
    return null;
  if (page.readBigUInt64LE(CHECKSUM_AT) !== checksumOf(page)) return null;
  return {
    pageSize: page.readUInt32LE(META_AT.pageSize),
    root: readUint64(page, META_AT.root),
    freeList: readUint64(page, META_AT.freeList),
    pages: readUint64(page, META_AT.pages),
    transaction: readUint64(page, META_AT.transaction),
  };
}

/** FNV-1a with 64 bits. */
function checksumOf(page: Buffer): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of page.subarray(PAGE_HEADER_BYTES, CHECKSUM_AT))
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash;
}
