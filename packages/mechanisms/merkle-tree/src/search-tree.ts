import { ByteWriter, sha256 } from '@hypersync/consensus-kit';
import { inOrder, type Keyed } from './key-order.ts';
import { HASH_BYTES, leafHash, levelOf, type Row } from './row.ts';

/** A row and its hash. Partial trees in proofs hold headers instead of rows. */
export interface Leaf<R extends Keyed = Row> {
  readonly row: R;
  readonly hash: Uint8Array;
}

/**
 * A node of the tree: rows of one level in key order, with child pages for the keys between them. Pages are immutable,
 * so trees share them and old roots stay readable.
 */
export interface Page<R extends Keyed = Row> {
  readonly level: number;
  readonly leaves: readonly Leaf<R>[];
  /** One more than the number of leaves. Child i holds the keys between leaves i - 1 and i. */
  readonly children: readonly Tree<R>[];
  /** The cached hash, set by `pageHash`. */
  hash: Uint8Array | null;
}

/** An immutable Merkle search tree; null is the empty tree. */
export type Tree<R extends Keyed = Row> = Page<R> | null;

/** An exclusive key bound; null is unbounded. */
export type Bound = string | null;

/** The buffer that `borrowHash` lends out for a hash that is cached as a string. */
const UNPACKED = new Uint8Array(HASH_BYTES);
const EMPTY_ROOT = sha256(new Uint8Array([0x03]));

/**
 * Returns the root hash of a Merkle search tree (Auvolat and Taiani, SRDS 2019). A key's level is derived from its
 * hash, so equal sets have equal roots regardless of the order of writes and removals.
 */
export function rootHash<R extends Keyed>(tree: Tree<R>): Uint8Array {
  return tree === null ? EMPTY_ROOT : pageHash(tree);
}

/** Returns the hash of a page and caches it. See `hashOfPage` for the format. */
export function pageHash<R extends Keyed>(page: Page<R>): Uint8Array {
  if (page.hash !== null) return page.hash;
  const { level, leaves, children } = page;
  for (const child of children) if (child !== null && child.hash === null) pageHash(child);
  return (page.hash = hashOfPage(
    level,
    leaves.length,
    (i) => borrowHash(leaves[i]!),
    (i) => children[i]?.hash ?? null,
  ));
}

/**
 * Returns SHA-256(0x01 || level || row count || child bitmap || child? || (leaf || child?)*). The level is one byte,
 * the count is LEB128, and the bitmap has one bit per child, least significant first.
 */
export function hashOfPage(
  level: number,
  rows: number,
  leafAt: (i: number) => Uint8Array,
  childAt: (i: number) => Uint8Array | null,
): Uint8Array {
  const writer = new ByteWriter(64 + 65 * (rows + 1)).u8(0x01).u8(level).varint(rows);
  for (let at = 0; at <= rows; at += 8) {
    let bits = 0;
    for (let i = at; i < at + 8 && i <= rows; i++) if (childAt(i) !== null) bits |= 1 << (i - at);
    writer.u8(bits);
  }
  for (let i = 0; i <= rows; i++) {
    const child = childAt(i);
    if (child !== null) writer.raw(child);
    if (i < rows) writer.raw(leafAt(i));
  }
  return writer.hash();
}

export function leafOf(row: Row): Leaf {
  return new RowLeaf(row);
}

/**
 * A leaf that caches its hash on first use. At level 0, where most leaves are and each is rarely needed, it does so in
 * a string, which takes a fifth of the memory of a typed array.
 */
class RowLeaf implements Leaf {
  readonly row: Row;
  #hash: Uint8Array | string | null = null;

  constructor(row: Row) {
    this.row = row;
  }

  get hash(): Uint8Array {
    const hash = this.borrowHash();
    return hash === UNPACKED ? hash.slice() : hash;
  }

  borrowHash(): Uint8Array {
    if (this.#hash !== null) return typeof this.#hash === 'string' ? unpack(this.#hash) : this.#hash;
    const hash = leafHash(this.row);
    this.#hash = levelOf(this.row.key) === 0 ? (Reflect.apply(String.fromCharCode, null, hash) as string) : hash;
    return hash;
  }
}

function unpack(packed: string): Uint8Array {
  for (let i = 0; i < packed.length; i++) UNPACKED[i] = packed.charCodeAt(i);
  return UNPACKED;
}

/** Returns the hash of a leaf without allocating. The next call may overwrite it. */
export function borrowHash(leaf: Leaf<Keyed>): Uint8Array {
  return leaf instanceof RowLeaf ? leaf.borrowHash() : leaf.hash;
}

/** A page under construction. Its last child is appended when it is closed. */
interface OpenPage {
  readonly level: number;
  readonly leaves: Leaf[];
  readonly children: Tree[];
}

/** Builds a tree from rows with unique keys. Takes a single pass if they are sorted by key. */
export function treeOf(rows: Iterable<Row>): Tree {
  /** The pages under construction, in decreasing level. */
  const open: OpenPage[] = [];
  for (const row of inOrder(Array.isArray(rows) ? (rows as readonly Row[]) : Array.from(rows))) {
    const level = levelOf(row.key);
    const before = closeBelow(open, level);
    const top = open[open.length - 1];
    if (top?.level === level) {
      top.leaves.push(leafOf(row));
      top.children.push(before);
    } else open.push({ level, leaves: [leafOf(row)], children: [before] });
  }
  return closeBelow(open, Number.POSITIVE_INFINITY);
}

function closeBelow(open: OpenPage[], level: number): Tree {
  let child: Tree = null;
  for (let top = open[open.length - 1]; top !== undefined && top.level < level; top = open[open.length - 1]) {
    open.pop();
    top.children.push(child);
    child = hashedPage(top);
  }
  return child;
}

function hashedPage({ level, leaves, children }: OpenPage): Page {
  const page = pageOf(level, leaves, children);
  page.hash = hashOfPage(
    level,
    leaves.length,
    (i) => leafHash(leaves[i]!.row),
    (i) => children[i]?.hash ?? null,
  );
  return page;
}

export function find<R extends Keyed>(tree: Tree<R>, key: string): R | undefined {
  return findLeaf(tree, key)?.row;
}

export function findLeaf<R extends Keyed>(tree: Tree<R>, key: string): Leaf<R> | undefined {
  let page = tree;
  while (page !== null) {
    const at = indexOfKey(page, key);
    if (page.leaves[at]?.row.key === key) return page.leaves[at];
    page = page.children[at]!;
  }
  return undefined;
}

/** Returns a new tree that contains `row` in place of any row with the same key. `tree` is unchanged. */
export function put(tree: Tree, row: Row): Page {
  return putLeaf(tree, leafOf(row));
}

export function putLeaf<R extends Keyed>(tree: Tree<R>, leaf: Leaf<R>): Page<R> {
  return replaceLeaf(tree, leaf) ?? insert(tree, leaf, levelOf(leaf.row.key));
}

/** Replaces an existing key in place, without computing its level. Returns null if the key is absent. */
function replaceLeaf<R extends Keyed>(page: Tree<R>, leaf: Leaf<R>): Page<R> | null {
  if (page === null) return null;
  const at = indexOfKey(page, leaf.row.key);
  if (page.leaves[at]?.row.key === leaf.row.key) {
    return pageOf(page.level, page.leaves.with(at, leaf), page.children);
  }
  const child = replaceLeaf(page.children[at]!, leaf);
  return child === null ? null : replaceChild(page, at, child);
}

function insert<R extends Keyed>(page: Tree<R>, leaf: Leaf<R>, level: number): Page<R> {
  const { key } = leaf.row;
  if (page === null || page.level < level) {
    return pageOf(level, [leaf], [below(page, key), above(page, key)]);
  }
  const at = indexOfKey(page, key);
  if (page.level > level) return replaceChild(page, at, insert(page.children[at]!, leaf, level));
  const child = page.children[at]!;
  const children = page.children.toSpliced(at, 1, below(child, key), above(child, key));
  return pageOf(page.level, page.leaves.toSpliced(at, 0, leaf), children);
}

/** Returns the tree without this key. */
export function remove<R extends Keyed>(page: Tree<R>, key: string): Tree<R> {
  if (page === null) return null;
  const at = indexOfKey(page, key);
  if (page.leaves[at]?.row.key !== key) {
    const child = page.children[at]!;
    const smaller = remove(child, key);
    return smaller === child ? page : replaceChild(page, at, smaller);
  }
  const joined = concatenate(page.children[at]!, page.children[at + 1]!);
  return pageOrChild(page.level, page.leaves.toSpliced(at, 1), page.children.toSpliced(at, 2, joined));
}

/** Returns the tree of the keys strictly between the bounds. It equals a tree built from those keys alone. */
export function slice<R extends Keyed>(tree: Tree<R>, low: Bound, high: Bound): Tree<R> {
  const upper = low === null ? tree : above(tree, low);
  return high === null ? upper : below(upper, high);
}

function below<R extends Keyed>(page: Tree<R>, key: string): Tree<R> {
  if (page === null) return null;
  const at = indexOfKey(page, key);
  if (at === page.leaves.length && page.children[at] === null) return page;
  return pageOrChild(page.level, page.leaves.slice(0, at), [
    ...page.children.slice(0, at),
    below(page.children[at]!, key),
  ]);
}

function above<R extends Keyed>(page: Tree<R>, key: string): Tree<R> {
  if (page === null) return null;
  const at = indexOfKey(page, key);
  if (page.leaves[at]?.row.key === key) {
    return pageOrChild(page.level, page.leaves.slice(at + 1), page.children.slice(at + 1));
  }
  if (at === 0 && page.children[0] === null) return page;
  return pageOrChild(page.level, page.leaves.slice(at), [
    above(page.children[at]!, key),
    ...page.children.slice(at + 1),
  ]);
}

/** Joins two trees. All keys of `a` must be less than all keys of `b`. */
function concatenate<R extends Keyed>(a: Tree<R>, b: Tree<R>): Tree<R> {
  if (a === null || b === null) return a ?? b;
  if (a.level > b.level) return replaceChild(a, a.leaves.length, concatenate(a.children.at(-1)!, b));
  if (a.level < b.level) return replaceChild(b, 0, concatenate(a, b.children[0]!));
  const middle = concatenate(a.children.at(-1)!, b.children[0]!);
  const children = [...a.children.slice(0, -1), middle, ...b.children.slice(1)];
  return pageOf(a.level, [...a.leaves, ...b.leaves], children);
}

function replaceChild<R extends Keyed>(page: Page<R>, at: number, child: Tree<R>): Page<R> {
  return pageOf(page.level, page.leaves, page.children.with(at, child));
}

export function pageOf<R extends Keyed>(
  level: number,
  leaves: readonly Leaf<R>[],
  children: readonly Tree<R>[],
): Page<R> {
  return { level, leaves, children, hash: null };
}

/** Builds a page, or returns its only child if it has no rows. */
function pageOrChild<R extends Keyed>(
  level: number,
  leaves: readonly Leaf<R>[],
  children: readonly Tree<R>[],
): Tree<R> {
  return leaves.length === 0 ? children[0]! : pageOf(level, leaves, children);
}

/** Returns the index of the first leaf whose key is not less than `key`. */
export function indexOfKey<R extends Keyed>(page: Page<R>, key: string): number {
  let low = 0;
  let high = page.leaves.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (page.leaves[middle]!.row.key < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Yields the rows in key order. */
export function* rowsOf<R extends Keyed>(tree: Tree<R>): Generator<R> {
  if (tree === null) return;
  for (const [i, leaf] of tree.leaves.entries()) {
    yield* rowsOf(tree.children[i]!);
    yield leaf.row;
  }
  yield* rowsOf(tree.children.at(-1)!);
}
