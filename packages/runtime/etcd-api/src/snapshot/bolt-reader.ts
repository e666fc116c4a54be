/** @file Reads a bbolt database page by page, and trusts nothing in it. */
import { LIMITS } from '@hypersync/base';
import {
  BUCKET_FLAG,
  BUCKET_HEADER_BYTES,
  decodeMeta,
  ELEMENT_BYTES,
  META_BYTES,
  PAGE_FLAGS,
  PAGE_HEADER_BYTES,
  readUint64,
  type BoltEntry,
  type BoltMeta,
} from './bolt-format.ts';

/** The page sizes that bbolt looks for: from 1 KiB to 16 MiB. */
const PAGE_SIZES = Array.from({ length: 15 }, (_, power) => 1024 << power);

/** The bytes of a database. */
export interface BoltSource {
  readonly size: number;
  /** Returns bytes that lie within `size`. Later reads do not change them. */
  read(position: number, length: number): Buffer;
}

/** An entry that has been read. */
export interface StoredEntry extends BoltEntry {
  /** Where its value starts in the file. */
  readonly position: number;
}

/** A fault in a file. The message continues a sentence that starts with the file's name. */
export class FormatError extends Error {}

/**
 * One pass over a database. It reads no page twice, so it ends on any input, and each bucket can be read once. The
 * constructor and all methods throw {@link FormatError}.
 */
export class BoltReader {
  /**
   * Whether one of the two meta pages is damaged. The intact page may then describe the transaction before the last.
   */
  readonly lacksMetaPage: boolean;
  readonly #source: BoltSource;
  readonly #meta: BoltMeta;
  /** One bit for each page. */
  readonly #visited: Uint8Array;

  constructor(source: BoltSource) {
    const metas = readMetas(source);
    const [meta] = metas.toSorted((a, b) => b.transaction - a.transaction);
    if (meta === undefined) throw new FormatError('is truncated, or damaged in both of its first two pages');
    const needed = meta.pages * meta.pageSize;
    if (needed > source.size) throw new FormatError(`is truncated: it has ${source.size} of ${needed} bytes`);
    this.lacksMetaPage = metas.length < 2;
    this.#source = source;
    this.#meta = meta;
    this.#visited = new Uint8Array(Math.ceil(meta.pages / 8));
  }

  /** Yields the top-level buckets, last name first. */
  *buckets(): Generator<StoredEntry> {
    for (const entry of descending(this.#leaves(this.#meta.root))) {
      if (entry.isBucket !== true) throw new FormatError('has a value outside any bucket');
      yield entry;
    }
  }

  /** Yields the entries of a bucket, last key first. They are views of a page. */
  entries({ value, position }: StoredEntry): Generator<StoredEntry> {
    if (value.length < BUCKET_HEADER_BYTES) throw new FormatError('has a damaged bucket');
    const root = readUint64(value, 0);
    if (root !== 0) return descending(this.#leaves(root));
    const page = value.subarray(BUCKET_HEADER_BYTES);
    if (page.length < PAGE_HEADER_BYTES || page.readUInt16LE(8) !== PAGE_FLAGS.leaf)
      throw new FormatError('has a damaged bucket');
    return descending([leafEntries(page, position + BUCKET_HEADER_BYTES)]);
  }

  *#leaves(root: number): Generator<StoredEntry[]> {
    const pending = [root];
    for (let id = pending.pop(); id !== undefined; id = pending.pop()) {
      const page = this.#readPage(id);
      const flags = page.readUInt16LE(8);
      if (flags === PAGE_FLAGS.leaf) yield leafEntries(page, id * this.#meta.pageSize);
      else if (flags === PAGE_FLAGS.branch) for (const child of childrenOf(page)) pending.push(child);
      else throw damaged(page);
    }
  }

  /** Reads a page together with its overflow pages. */
  #readPage(id: number): Buffer {
    const { pageSize, pages } = this.#meta;
    if (id < 2 || id >= pages) throw new FormatError(`is damaged: it refers to page ${id} of ${pages}`);
    const first = this.#source.read(id * pageSize, pageSize);
    const count = 1 + first.readUInt32LE(12);
    if (readUint64(first, 0) !== id || id + count > pages) throw new FormatError(`is damaged in page ${id}`);
    if (count * pageSize > LIMITS.etcdPageBytes)
      throw new FormatError(`is damaged in page ${id}, or that has more than ${LIMITS.etcdPageBytes} bytes`);
    for (let page = id; page < id + count; page++) this.#visit(page);
    return count === 1 ? first : this.#source.read(id * pageSize, count * pageSize);
  }

  #visit(page: number): void {
    const index = Math.floor(page / 8);
    const bit = 1 << (page % 8);
    const bits = this.#visited[index] ?? 0;
    if ((bits & bit) !== 0) throw new FormatError(`is damaged: it refers to page ${page} twice`);
    this.#visited[index] = bits | bit;
  }
}

/**
 * Returns the intact meta pages. The second page's position depends on the page size, so all sizes are tried if the
 * first page is damaged.
 */
function readMetas(source: BoltSource): BoltMeta[] {
  const readAt = (position: number): BoltMeta | null => {
    const meta = position + META_BYTES > source.size ? null : decodeMeta(source.read(position, META_BYTES));
    return meta !== null && PAGE_SIZES.includes(meta.pageSize) ? meta : null;
  };
  const first = readAt(0);
  const sizes = first === null ? PAGE_SIZES : [first.pageSize];
  const second = sizes.map(readAt).find((meta, index) => meta?.pageSize === sizes[index]);
  return [first, second].filter((meta) => meta != null);
}

function* descending(leaves: Iterable<StoredEntry[]>): Generator<StoredEntry> {
  let previous: Buffer | null = null;
  for (const entries of leaves) {
    for (const entry of entries.reverse()) {
      if (previous !== null && entry.key.compare(previous) >= 0)
        throw new FormatError('is damaged: its keys are out of order');
      previous = entry.key;
      yield entry;
    }
  }
}

/** Returns where the data of a page starts. */
function endOfElements(page: Buffer): number {
  const end = PAGE_HEADER_BYTES + page.readUInt16LE(10) * ELEMENT_BYTES;
  if (end > page.length) throw damaged(page);
  return end;
}

/**
 * Parses a leaf page. Pages have no checksum, but their data has no gaps, so a gap reveals a wrong count, position or
 * size.
 */
function leafEntries(page: Buffer, position: number): StoredEntry[] {
  const entries: StoredEntry[] = [];
  const elementsEnd = endOfElements(page);
  for (let at = PAGE_HEADER_BYTES, start = elementsEnd; at < elementsEnd; at += ELEMENT_BYTES) {
    const keyEnd = start + page.readUInt32LE(at + 8);
    const end = keyEnd + page.readUInt32LE(at + 12);
    if (at + page.readUInt32LE(at + 4) !== start || end > page.length) throw damaged(page);
    const isBucket = (page.readUInt32LE(at) & BUCKET_FLAG) !== 0;
    const value = page.subarray(keyEnd, end);
    entries.push({ key: page.subarray(start, keyEnd), value, isBucket, position: position + keyEnd });
    start = end;
  }
  return entries;
}

function childrenOf(page: Buffer): number[] {
  const children: number[] = [];
  const elementsEnd = endOfElements(page);
  for (let at = PAGE_HEADER_BYTES, start = elementsEnd; at < elementsEnd; at += ELEMENT_BYTES) {
    if (at + page.readUInt32LE(at) !== start) throw damaged(page);
    start += page.readUInt32LE(at + 4);
    children.push(readUint64(page, at + 8));
  }
  if (children.length === 0) throw damaged(page);
  return children;
}

function damaged(page: Buffer): FormatError {
  const id = readUint64(page, 0);
  return new FormatError(id === 0 ? 'has a damaged bucket' : `is damaged in page ${id}`);
}
