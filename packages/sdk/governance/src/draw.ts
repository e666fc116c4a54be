import type { Epoch, NodeId } from '@hypersync/interface';
import { ByteWriter, sameBytes, sha256, type WeightTable } from '@hypersync/consensus-kit';

const DRAW = 'hypersync/draw/1';
const SEED = 'hypersync/seed/1';
const COMMITMENT = 'hypersync/commitment/1';
const TWO_20 = 2 ** 20;
const TWO_32 = 2 ** 32;
const TWO_52 = 2 ** 52;

/**
 * Draws the leader of a slot or round (`place`) with probability exactly proportional to weight. The draw depends only
 * on the whole seed, `place` and the table, so every node gets the same result.
 */
export function drawLeader(seed: Uint8Array, place: number, table: WeightTable): NodeId {
  const limit = TWO_52 - (TWO_52 % table.total); // rejection sampling avoids modulo bias
  for (let attempt = 0; ; attempt++) {
    const digest = sha256(new ByteWriter(96).string(DRAW).bytes(seed).varint(place).varint(attempt).finish());
    const view = new DataView(digest.buffer, digest.byteOffset);
    const drawn = (view.getUint32(0) % TWO_20) * TWO_32 + view.getUint32(4);
    if (drawn < limit) return memberAt(table, drawn % table.total);
  }
}

/** Returns the member that owns `point` when the weights are laid end to end. */
function memberAt(table: WeightTable, point: number): NodeId {
  let rest = point;
  for (const { id, weight } of table.members) {
    if (rest < weight) return id;
    rest -= weight;
  }
  throw new RangeError('The drawn value exceeds the total weight.');
}

/** A member's commit-reveal contribution to a seed. It commits to a secret in one epoch and reveals it in the next. */
export interface SeedContribution {
  readonly nodeId: NodeId;
  /** `commitmentTo(nodeId, secret)`. It must be committed to the log before any secret is revealed. */
  readonly commitment: Uint8Array;
  /** The revealed secret, or null if it was not revealed in time. */
  readonly secret: Uint8Array | null;
}

/** Returns the hash with which a member commits to its secret. */
export function commitmentTo(nodeId: NodeId, secret: Uint8Array): Uint8Array {
  return sha256(new ByteWriter(160).string(COMMITMENT).string(nodeId).bytes(secret).finish());
}

/**
 * Derives the seed of an epoch. Block contents are not an input, because a proposer could grind them.
 *
 * Without contributions, nobody can bias the seed, but all future leaders are predictable. With contributions they are
 * not, but k colluding members can choose among 2^k seeds by withholding their secrets. Those members are returned in
 * `withheld`, so that the caller can penalize them.
 */
export function nextSeed(
  previous: Uint8Array,
  epoch: Epoch,
  contributions: readonly SeedContribution[] = [],
): { readonly seed: Uint8Array; readonly withheld: readonly NodeId[] } {
  const sorted = contributions.toSorted((a, b) => (a.nodeId < b.nodeId ? -1 : 1));
  const withheld: NodeId[] = [];
  const shown: { nodeId: NodeId; secret: Uint8Array }[] = [];
  for (const { nodeId, commitment, secret } of sorted) {
    if (secret !== null && sameBytes(commitmentTo(nodeId, secret), commitment)) shown.push({ nodeId, secret });
    else withheld.push(nodeId);
  }
  const writer = new ByteWriter(128).string(SEED).bytes(previous).varint(epoch);
  writer.list(shown, (w, { nodeId, secret }) => void w.string(nodeId).bytes(secret));
  return { seed: sha256(writer.finish()), withheld };
}
