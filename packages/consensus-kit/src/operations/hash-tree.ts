import { sha256 } from '../sha256.ts';

/**
 * A Merkle tree over hashes, in pairs from the left; the odd one out of a level goes up as it is (the shape of RFC 6962). Leaves are hashed under a tag of
 * their own by whoever makes them, so that no inner hash passes for one.
 */
const NODE_TAG = 1;

/** Filled and hashed in one go: one byte too long for the heap, a new one costs as much as the hash. */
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

/** Of no leaf: zeros, which no hash has. */
export function rootOf(leaves: readonly Uint8Array[]): Uint8Array {
  let level = leaves;
  while (level.length > 1) level = levelAbove(level);
  return level[0] ?? new Uint8Array(32);
}

/** For the place of a leaf, what is missing between it and the root, from below. The tree is hashed once, here. */
export function pathsOf(leaves: readonly Uint8Array[]): (place: number) => Uint8Array[] {
  const levels = [leaves];
  while (levels.at(-1)!.length > 2) levels.push(levelAbove(levels.at(-1)!));
  return (place) => levels.map((level, height) => level[(place >> height) ^ 1]).filter((hash) => hash !== undefined);
}

/** The root that a leaf at this place of so many has with this path; null where the path does not fit. */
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
