import { sha256 } from '../sha256.ts';

/**
 * The tag of inner nodes. Callers hash leaves with another tag, so that an inner node cannot pass for a leaf. The tree
 * has the shape of RFC 6962: nodes are paired from the left, and an unpaired node moves up a level unchanged.
 */
const NODE_TAG = 1;

/** A shared scratch buffer. At 65 bytes it is allocated outside the V8 heap, which costs as much as the hash. */
const JOINED = new Uint8Array(65).fill(NODE_TAG);

function above(left: Uint8Array, right: Uint8Array): Uint8Array {
  JOINED.set(left, 1);
  JOINED.set(right, 33);
  return sha256(JOINED);
}

function levelAbove(level: readonly Uint8Array[]): Uint8Array[] {
  const next: Uint8Array[] = [];
  for (let i = 0; i < level.length; i += 2)
    next.push(i + 1 < level.length ? above(level[i]!, level[i + 1]!) : level[i]!);
  return next;
}

/** Returns the Merkle root, or all zeros if there are no leaves. */
export function rootOf(leaves: readonly Uint8Array[]): Uint8Array {
  let level = leaves;
  while (level.length > 1) level = levelAbove(level);
  return level[0] ?? new Uint8Array(32);
}

/** Hashes the tree once and returns a function that gives a leaf's Merkle path, from the bottom up. */
export function pathsOf(leaves: readonly Uint8Array[]): (place: number) => Uint8Array[] {
  const levels = [leaves];
  while (levels.at(-1)!.length > 2) levels.push(levelAbove(levels.at(-1)!));
  return (place) => levels.map((level, height) => level[(place >> height) ^ 1]).filter((hash) => hash !== undefined);
}

/**
 * Computes the root from a leaf, its index among `count` leaves, and its path. Returns null if the index or the path
 * length is invalid.
 */
export function rootFrom(
  leaf: Uint8Array,
  place: number,
  count: number,
  path: readonly Uint8Array[],
): Uint8Array | null {
  if (place >= count) return null;
  let [hash, used] = [leaf, 0];
  for (let [i, size] = [place, count]; size > 1; i >>= 1, size = (size + 1) >> 1) {
    if ((i ^ 1) >= size) continue;
    const sibling = path[used++];
    if (sibling === undefined) return null;
    hash = i % 2 === 0 ? above(hash, sibling) : above(sibling, hash);
  }
  return used === path.length ? hash : null;
}
