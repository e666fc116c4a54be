import { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import { toHex } from '../hex.ts';
import { HASH_BYTES, leafHash, type Row } from '../row.ts';
import { borrowHash, hashOfPage, pageHash, indexOfKey, type Page, type Tree } from '../search-tree.ts';

/** One page on the path to the root. `at` is the index of the row in the first step, and of the child in the others. */
interface Step {
  readonly level: number;
  readonly at: number;
  readonly leaves: readonly Uint8Array[];
  readonly children: readonly (Uint8Array | null)[];
}

/** Proof that a tree contains a row: the hashes in each page from the row up to the root. */
export type InclusionProof = readonly Step[];

const MAX_STEPS = 64;
const MAX_LEAVES = 65_536;
const ROOT_HEX = /^[0-9a-f]{64}$/;

/** Returns an inclusion proof for the row with this key, or null if the tree has no such row. */
export function proveInclusion(tree: Tree, key: string): InclusionProof | null {
  return pathTo(tree, key)?.map(({ page, at }) => stepOf(page, at)) ?? null;
}

/** Returns the pages from a key's row up to the root, or null if it has no row. */
function pathTo(tree: Tree, key: string): readonly { readonly page: Page; readonly at: number }[] | null {
  const path = [];
  let page = tree;
  while (page !== null) {
    const at = indexOfKey(page, key);
    path.push({ page, at });
    if (page.leaves[at]?.row.key === key) return path.reverse();
    page = page.children[at]!;
  }
  return null;
}

function stepOf(page: Page, at: number): Step {
  return {
    level: page.level,
    at,
    leaves: page.leaves.map((leaf) => leaf.hash),
    children: page.children.map((child) => (child === null ? null : pageHash(child))),
  };
}

/**
 * Checks that the tree with this root contains exactly this row. A malformed proof gives false.
 * @param root The root hash from a trusted source, as 64 hex digits (the format of a position's `root`).
 * @throws RangeError if a number in the row is negative or not an integer.
 */
export function verifyInclusion(root: string, row: Row, proof: InclusionProof): boolean {
  if (!ROOT_HEX.test(root) || proof.length === 0 || proof.length > MAX_STEPS) return false;
  let hash = leafHash(row);
  for (const [i, { level, at, leaves, children }] of proof.entries()) {
    if (!Number.isInteger(level) || level < 0 || level > 255 || children.length !== leaves.length + 1) return false;
    // Substitute the computed hash at index `at`, so that a proof for anything else yields a different root.
    const size = i === 0 ? leaves.length : children.length;
    if (!Number.isInteger(at) || at < 0 || at >= size) return false;
    const proven = hash;
    hash = hashOfPage(
      level,
      leaves.length,
      (k) => (i === 0 && k === at ? proven : leaves[k]!),
      (k) => (i > 0 && k === at ? proven : children[k]!),
    );
  }
  return toHex(hash) === root;
}

/** Returns the encoded inclusion proof of a row, or no bytes if the row has been overwritten. */
export function certificateOf(tree: Tree, row: Row): Uint8Array {
  const path = pathTo(tree, row.key);
  if (path === null || path[0]!.page.leaves[path[0]!.at]!.row !== row) return new Uint8Array(0);
  // Most writes need this, so it skips the copies that `proveInclusion` makes.
  const writer = new ByteWriter().varint(path.length);
  for (const { page, at } of path) {
    writer.u8(page.level).varint(at).varint(page.leaves.length);
    for (const leaf of page.leaves) writer.raw(borrowHash(leaf));
    for (const child of page.children) writeChild(writer, child === null ? null : pageHash(child));
  }
  return writer.finish();
}

function writeChild(writer: ByteWriter, hash: Uint8Array | null): void {
  writer.bool(hash !== null);
  if (hash !== null) writer.raw(hash);
}

/** Encodes an inclusion proof in the format of a decision's certificate. */
export function encodeProof(proof: InclusionProof): Uint8Array {
  const writer = new ByteWriter(1024);
  writer.list(proof, (inner, { level, at, leaves, children }) => {
    inner
      .u8(level)
      .varint(at)
      .list(leaves, (each, leaf) => each.raw(leaf));
    for (const child of children) writeChild(inner, child);
  });
  return writer.finish();
}

/** Decodes the output of `encodeProof`, such as a decision's certificate. Returns null if it is malformed. */
export function decodeProof(bytes: Uint8Array): InclusionProof | null {
  const reader = new ByteReader(bytes);
  const proof = reader.list(MAX_STEPS, () => {
    const level = reader.u8();
    const at = reader.varint();
    const leaves = reader.list(MAX_LEAVES, () => reader.raw(HASH_BYTES));
    const children: (Uint8Array | null)[] = [];
    for (let i = 0; i <= leaves.length && reader.ok; i++) children.push(reader.bool() ? reader.raw(HASH_BYTES) : null);
    return { level, at, leaves, children };
  });
  return reader.done() ? proof : null;
}
