import { LIMITS } from '@hypersync/base';
import { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import { HASH_BYTES, headerHash, headerOf, readHeader, writeHeader, type Header } from '../row.ts';
import { pageHash, pageOf, type Bound, type Leaf, type Page, type Tree } from '../search-tree.ts';

/**
 * A tree in which some pages are revealed, with row headers, and the others are replaced by their hashes. It has the
 * same root as the full tree, and tree operations work on it as long as they touch only revealed pages.
 */
export type PartialTree = Tree<Header>;

const TAG = { none: 0, closed: 1, shown: 2 } as const;
/** Bounds the depth of a decoded tree. `levelOf` returns at most 8. */
const MAX_LEVEL = 64;
const MAX_LEAVES = 65_536;
/** The `level` that marks a page of which only the hash is known. */
const CLOSED = -1;

/** Thrown on access to the contents of a page of which only the hash is known. */
export class NotShown extends Error {}

export function isClosed(page: Page<Header>): boolean {
  return page.level === CLOSED;
}

function closedPage(hash: Uint8Array): Page<Header> {
  const refuse = (): never => {
    throw new NotShown();
  };
  return Object.defineProperties({ level: CLOSED, hash } as Page<Header>, {
    leaves: { get: refuse },
    children: { get: refuse },
  });
}

/** Encodes a tree, revealing each page whose key bounds satisfy `isShown`. A null bound is unbounded. */
export function encodePartial(tree: Tree, isShown: (low: Bound, high: Bound) => boolean): Uint8Array {
  const writer = new ByteWriter(8192);
  const write = (page: Tree, low: Bound, high: Bound): void => {
    if (page === null) return void writer.u8(TAG.none);
    if (!isShown(low, high)) return void writer.u8(TAG.closed).raw(pageHash(page));
    const { level, leaves, children } = page;
    writer.u8(TAG.shown).u8(level).varint(leaves.length);
    for (const [i, child] of children.entries()) {
      write(child, leaves[i - 1]?.row.key ?? low, leaves[i]?.row.key ?? high);
      if (i < leaves.length) writeHeader(writer, headerOf(leaves[i]!.row));
    }
  };
  write(tree, null, null);
  return writer.finish();
}

/** Decodes a partial tree. Returns undefined for unsorted keys, levels that do not decrease, or trailing bytes. */
export function decodePartial(bytes: Uint8Array): PartialTree | undefined {
  if (bytes.length > LIMITS.messageBytes) return undefined;
  const reader = new ByteReader(bytes);
  const tree = readTree(reader, MAX_LEVEL + 1, { key: null });
  return reader.done() ? tree : undefined;
}

/** Reads a subtree whose keys must exceed `last.key`. Levels must decrease, which bounds the recursion. */
function readTree(reader: ByteReader, above: number, last: { key: Bound }): PartialTree {
  const tag = reader.u8();
  if (tag === TAG.closed) return closedPage(reader.raw(HASH_BYTES));
  if (tag !== TAG.shown) {
    if (tag !== TAG.none) reader.fail();
    return null;
  }
  const level = reader.u8();
  const count = reader.varint(MAX_LEAVES);
  if (level >= above || count === 0) reader.fail();
  const leaves: Leaf<Header>[] = [];
  const children: PartialTree[] = [];
  for (let i = 0; i <= count && reader.ok; i++) {
    children.push(readTree(reader, level, last));
    if (i === count) break;
    const row = readHeader(reader);
    if (last.key !== null && row.key <= last.key) reader.fail();
    last.key = row.key;
    leaves.push({ row, hash: headerHash(row) });
  }
  return pageOf(level, leaves, children);
}
