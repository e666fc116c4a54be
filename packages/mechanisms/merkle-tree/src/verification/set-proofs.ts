import { sameBytes } from '@hypersync/consensus-kit';
import { toHex } from '../hex.ts';
import { decodePartial, encodePartial, isClosed, NotShown, type PartialTree } from './partial-tree.ts';
import { compareVersions, headerOf, leafHash, type Header, type Row } from '../row.ts';
import {
  find,
  findLeaf,
  pageHash,
  indexOfKey,
  putLeaf,
  remove,
  rootHash,
  rowsOf,
  slice,
  type Bound,
  type Tree,
} from '../search-tree.ts';

/** A root is 64 hex digits, as in a position. */
const ROOT_HEX = /^[0-9a-f]{64}$/;

/** The new row of a key, or null if the key was removed. */
export interface RowChange {
  readonly key: string;
  readonly row: Row | null;
}

/**
 * Returns a proof of exactly which rows have keys in [from, to]. It holds the row headers of the pages that overlap the
 * range, 16 per page on average.
 */
export function proveRange(tree: Tree, from: string, to: string): Uint8Array {
  return encodePartial(tree, (low, high) => meets(low, high, from, to));
}

/**
 * Checks that `rows`, sorted by key, are all the rows with keys in [from, to]. A malformed proof gives false.
 * @param root The root hash from a trusted source, as 64 hex digits.
 */
export function verifyRange(root: string, from: string, to: string, rows: readonly Row[], proof: Uint8Array): boolean {
  const tree = treeOfRoot(root, proof);
  if (tree === undefined) return false;
  const shown: Uint8Array[] = [];
  return collect(tree, null, null, from, to, shown) && isSame(shown, rows);
}

/**
 * Returns a proof that the tree has no row with this key, or null if it has one. A tombstone counts as a row; prove its
 * inclusion instead.
 */
export function proveAbsence(tree: Tree, key: string): Uint8Array | null {
  return find(tree, key) === undefined ? proveRange(tree, key, key) : null;
}

/** Checks that the tree with this root has no row with this key. Never throws. */
export function verifyAbsence(root: string, key: string, proof: Uint8Array): boolean {
  return verifyRange(root, key, key, [], proof);
}

/**
 * Returns the changes from `before` to `after` in key order, and a proof that there are no others. The proof has
 * O(changes × depth) pages.
 */
export function proveConsistency(
  before: Tree,
  after: Tree,
): { readonly changes: readonly RowChange[]; readonly proof: Uint8Array } {
  const changes = changesBetween(before, after);
  // Also reveal the pages adjacent to a changed key, because removing the key merges them.
  const touches = (low: Bound, high: Bound): boolean => {
    const at = lowerBound(changes, low);
    return at < changes.length && (high === null || changes[at]!.key <= high);
  };
  return { changes, proof: encodePartial(before, touches) };
}

/**
 * Checks that applying `changes` to the set with root `before` yields the root `after`, that each row is replaced only
 * by a later version, and that only tombstones and shadow rows are removed. Needs only the two trusted roots. Never
 * throws.
 */
export function verifyConsistency(
  before: string,
  after: string,
  changes: readonly RowChange[],
  proof: Uint8Array,
): boolean {
  let tree = treeOfRoot(before, proof);
  if (tree === undefined || !ROOT_HEX.test(after)) return false;
  try {
    for (const [i, { key, row }] of changes.entries()) {
      if (i > 0 && changes[i - 1]!.key >= key) return false;
      const old = findLeaf<Header>(tree, key)?.row;
      if (row === null) {
        if (old?.kind !== 'tombstone' && old?.kind !== 'shadow') return false;
        tree = remove<Header>(tree, key);
      } else {
        if (row.key !== key || (old !== undefined && compareVersions(row, old) <= 0)) return false;
        tree = putLeaf<Header>(tree, { row: headerOf(row), hash: leafHash(row) });
      }
    }
    return toHex(rootHash(tree)) === after;
  } catch (error) {
    if (error instanceof NotShown) return false;
    throw error;
  }
}

/** Returns the changes from `before` to `after` in key order. Visits only the pages that differ. */
export function changesBetween(before: Tree, after: Tree): RowChange[] {
  if (after === null) return [...rowsOf(before)].map(({ key }) => ({ key, row: null }));
  if (before === null) return [...rowsOf(after)].map((row) => ({ key: row.key, row }));
  if (sameBytes(pageHash(before), pageHash(after))) return [];
  const changes: RowChange[] = [];
  const { leaves, children } = after;
  for (const [i, child] of children.entries()) {
    const [low, high] = [leaves[i - 1]?.row.key ?? null, leaves[i]?.row.key ?? null];
    for (const change of changesBetween(slice(before, low, high), child)) changes.push(change);
    const leaf = leaves[i];
    if (leaf === undefined) break;
    const old = findLeaf(before, leaf.row.key);
    if (old === undefined || !sameBytes(old.hash, leaf.hash)) changes.push({ key: leaf.row.key, row: leaf.row });
  }
  return changes;
}

/** Decodes a partial tree. Returns undefined if it is malformed or has another root. */
function treeOfRoot(root: string, proof: Uint8Array): PartialTree | undefined {
  const tree = ROOT_HEX.test(root) ? decodePartial(proof) : undefined;
  return tree !== undefined && toHex(rootHash(tree)) === root ? tree : undefined;
}

/** Appends the hashes of all leaves in [from, to]. Returns false if a page that overlaps the range is not revealed. */
function collect(page: PartialTree, low: Bound, high: Bound, from: string, to: string, hashes: Uint8Array[]): boolean {
  if (page === null || !meets(low, high, from, to)) return true;
  if (isClosed(page)) return false;
  const { leaves, children } = page;
  for (let i = indexOfKey(page, from); i < children.length; i++) {
    const [left, right] = [leaves[i - 1]?.row.key ?? low, leaves[i]];
    if (!collect(children[i]!, left, right?.row.key ?? high, from, to, hashes)) return false;
    if (right === undefined || right.row.key > to) break;
    hashes.push(right.hash);
  }
  return true;
}

function isSame(hashes: readonly Uint8Array[], rows: readonly Row[]): boolean {
  return hashes.length === rows.length && hashes.every((hash, i) => sameBytes(hash, leafHash(rows[i]!)));
}

/** Whether the open interval (low, high) may overlap [from, to]. */
function meets(low: Bound, high: Bound, from: string, to: string): boolean {
  return (high === null || high > from) && (low === null || low < to);
}

/** Returns the index of the first change whose key is not less than `low`. */
function lowerBound(changes: readonly RowChange[], low: Bound): number {
  let [from, to] = [0, changes.length];
  if (low === null) return 0;
  while (from < to) {
    const middle = (from + to) >>> 1;
    if (changes[middle]!.key < low) from = middle + 1;
    else to = middle;
  }
  return from;
}
