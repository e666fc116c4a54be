/** @file Writes a bbolt database from front to back, and keeps only one unfinished page for each level of a tree. */
import {
  BUCKET_FLAG,
  BUCKET_HEADER_BYTES,
  ELEMENT_BYTES,
  encodeMeta,
  PAGE_FLAGS,
  PAGE_HEADER_BYTES,
  writeUint64,
  type BoltEntry,
} from './bolt-format.ts';

const FREE_LIST_PAGE = 2;
/** A leaf ends at this size. Leaves of one page would be half empty with values of a little over 2 KiB. */
const LEAF_BYTES = 32 * 1024;
/** The children of a branch page. This many of etcd's revision keys fit into 4 KiB. */
const BRANCH_CHILDREN = 120;
/** The fewest children of a branch page, because bbolt panics when it rebalances a page that has no sibling. */
const MIN_CHILDREN = 2;

/** A top-level bucket to write. */
export interface BoltBucket {
  readonly name: string;
  /** Returns the entries in the order of their keys. It is called twice, and must return the same each time. */
  entries(): Iterable<BoltEntry> | AsyncIterable<BoltEntry>;
}

/** The size of a database, and its pages in order. */
export interface BoltDatabase {
  readonly size: number;
  readonly pages: AsyncIterable<Buffer>;
}

/**
 * Lays out a database. The meta pages come first but describe the other pages, so those are encoded twice: to measure
 * them, and to yield them.
 */
export async function layOutDatabase(buckets: readonly BoltBucket[], pageSize = 4096): Promise<BoltDatabase> {
  const measured = new PageWriter(pageSize);
  let size = 2 * pageSize;
  for await (const page of measured.write(buckets)) size += page.length;
  const meta = { pageSize, root: measured.root, freeList: FREE_LIST_PAGE, pages: size / pageSize };
  async function* pages(): AsyncGenerator<Buffer> {
    for (const id of [0, 1]) yield encodeMeta(id, { ...meta, transaction: id });
    yield* new PageWriter(pageSize).write(buckets);
  }
  return { size, pages: pages() };
}

/** A page that has been written, with the first key below it. */
interface Child {
  readonly key: Buffer;
  readonly page: number;
}

class PageWriter {
  /** The root page of the tree that was finished last. */
  root = 0;
  readonly #pageSize: number;
  #nextPage = FREE_LIST_PAGE;
  /** For each level of the current tree, from the leaves up, the pages that have no parent yet. */
  #orphans: Child[][] = [];

  constructor(pageSize: number) {
    this.#pageSize = pageSize;
  }

  /** Yields all pages after the meta pages. */
  async *write(buckets: readonly BoltBucket[]): AsyncGenerator<Buffer> {
    yield this.#allocate(PAGE_FLAGS.freeList, 0, 0);
    const directory: BoltEntry[] = [];
    for (const bucket of buckets) {
      yield* this.#writeTree(bucket.entries());
      const value = Buffer.alloc(BUCKET_HEADER_BYTES);
      writeUint64(value, this.root, 0);
      directory.push({ key: Buffer.from(bucket.name), value, isBucket: true });
    }
    yield* this.#writeTree(directory.sort((a, b) => a.key.compare(b.key)));
  }

  async *#writeTree(entries: Iterable<BoltEntry> | AsyncIterable<BoltEntry>): AsyncGenerator<Buffer> {
    this.#orphans = [];
    let leaf: BoltEntry[] = [];
    let bytes = 0;
    for await (const entry of entries) {
      if (bytes >= LEAF_BYTES) {
        yield* this.#writeLeaf(leaf);
        leaf = [];
        bytes = 0;
      }
      leaf.push(entry);
      bytes += ELEMENT_BYTES + entry.key.length + entry.value.length;
    }
    yield* this.#writeLeaf(leaf);
    for (const [level, children] of this.#orphans.entries()) {
      const [first] = children;
      if (children.length === 1 && first !== undefined) this.root = first.page;
      else yield* this.#writeBranch(level + 1, children);
    }
  }

  *#writeLeaf(entries: readonly BoltEntry[]): Generator<Buffer> {
    const id = this.#nextPage;
    const dataBytes = entries.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    const page = this.#allocate(PAGE_FLAGS.leaf, entries.length, dataBytes);
    let data = PAGE_HEADER_BYTES + entries.length * ELEMENT_BYTES;
    for (const [index, { key, value, isBucket }] of entries.entries()) {
      const at = PAGE_HEADER_BYTES + index * ELEMENT_BYTES;
      page.writeUInt32LE(isBucket === true ? BUCKET_FLAG : 0, at);
      page.writeUInt32LE(data - at, at + 4);
      page.writeUInt32LE(key.length, at + 8);
      page.writeUInt32LE(value.length, at + 12);
      data += key.copy(page, data);
      data += value.copy(page, data);
    }
    yield page;
    yield* this.#addOrphan(0, entries[0]?.key, id);
  }

  *#writeBranch(level: number, children: readonly Child[]): Generator<Buffer> {
    const id = this.#nextPage;
    const dataBytes = children.reduce((sum, { key }) => sum + key.length, 0);
    const page = this.#allocate(PAGE_FLAGS.branch, children.length, dataBytes);
    let data = PAGE_HEADER_BYTES + children.length * ELEMENT_BYTES;
    for (const [index, child] of children.entries()) {
      const at = PAGE_HEADER_BYTES + index * ELEMENT_BYTES;
      page.writeUInt32LE(data - at, at);
      page.writeUInt32LE(child.key.length, at + 4);
      writeUint64(page, child.page, at + 8);
      data += child.key.copy(page, data);
    }
    yield page;
    yield* this.#addOrphan(level, children[0]?.key, id);
  }

  /**
   * Queues a page for its parent. A branch is written only while enough pages remain for the last branch of the level.
   */
  *#addOrphan(level: number, key: Buffer | undefined, page: number): Generator<Buffer> {
    const orphans = (this.#orphans[level] ??= []);
    orphans.push({ key: Buffer.from(key ?? []), page });
    if (orphans.length === BRANCH_CHILDREN + MIN_CHILDREN)
      yield* this.#writeBranch(level + 1, orphans.splice(0, BRANCH_CHILDREN));
  }

  #allocate(flags: number, elements: number, dataBytes: number): Buffer {
    const count = Math.ceil((PAGE_HEADER_BYTES + elements * ELEMENT_BYTES + dataBytes) / this.#pageSize);
    const page = Buffer.alloc(count * this.#pageSize);
    writeUint64(page, this.#nextPage, 0);
    page.writeUInt16LE(flags, 8);
    page.writeUInt16LE(elements, 10);
    page.writeUInt32LE(count - 1, 12);
    this.#nextPage += count;
    return page;
  }
}
