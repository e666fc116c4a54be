/**
 * @file Merkle trees with the shape of RFC 6962: nodes are paired from the left, and an unpaired node moves up a level
 * unchanged. Callers start their leaves with another byte than `NODE_TAG`, so that an inner node cannot pass for a
 * leaf.
 */

/** SHA-256. The caller supplies it, because a plugin has no native implementation and a host needs one for speed. */
export type Sha256 = (bytes: Uint8Array) => Uint8Array;

const NODE_TAG = 1;

/** A shared scratch buffer. At 65 bytes it is allocated outside the V8 heap, which costs as much as the hash. */
const JOINED = new Uint8Array(65).fill(NODE_TAG);

function above(sha256: Sha256, left: Uint8Array, right: Uint8Array): Uint8Array {
  JOINED.set(left, 1);
  JOINED.set(right, 33);
  return sha256(JOINED);
}

function levelAbove(sha256: Sha256, level: readonly Uint8Array[]): Uint8Array[] {
  const next: Uint8Array[] = [];
  for (let i = 0; i < level.length; i += 2)
    next.push(i + 1 < level.length ? above(sha256, level[i]!, level[i + 1]!) : level[i]!);
  return next;
}

/** A tree whose nodes have been hashed. */
export interface HashTree {
  /** All zeros if there are no leaves. */
  readonly root: Uint8Array;
  /** Returns a leaf's Merkle path, from the bottom up. */
  pathOf(place: number): Uint8Array[];
}

export function hashTree(sha256: Sha256, leaves: readonly Uint8Array[]): HashTree {
  const levels = [leaves];
  while (levels.at(-1)!.length > 1) levels.push(levelAbove(sha256, levels.at(-1)!));
  return {
    root: levels.at(-1)![0] ?? new Uint8Array(32),
    pathOf: (place) => levels.map((level, height) => level[(place >> height) ^ 1]).filter((hash) => hash !== undefined),
  };
}

/** Where a leaf is in a tree. */
export interface MerkleProof {
  /** The index of the leaf. */
  readonly place: number;
  /** The number of leaves. */
  readonly count: number;
  readonly path: readonly Uint8Array[];
}

/** Computes the root from a leaf. Returns null if the index or the length of the path is invalid. */
export function rootFrom(sha256: Sha256, leaf: Uint8Array, { place, count, path }: MerkleProof): Uint8Array | null {
  if (place >= count) return null;
  let [hash, used] = [leaf, 0];
  for (let [i, size] = [place, count]; size > 1; i >>= 1, size = (size + 1) >> 1) {
    if ((i ^ 1) >= size) continue;
    const sibling = path[used++];
    if (sibling === undefined) return null;
    hash = i % 2 === 0 ? above(sha256, hash, sibling) : above(sha256, sibling, hash);
  }
  return used === path.length ? hash : null;
}
