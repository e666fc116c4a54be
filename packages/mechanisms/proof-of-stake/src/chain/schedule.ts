import type { NodeId } from '@hypersync/interface';
import { Prng } from '@hypersync/consensus-kit';
import { nextSeed } from '@hypersync/governance';

/** Each validator's effective stake, in sixteenths of a unit of weight, so that the leak can reduce a weight of 1. */
export type Stakes = ReadonlyMap<NodeId, number>;

/**
 * Returns the seed for a staking epoch's duties, derived only from the genesis root and the epoch number. No block
 * content affects it, so it cannot be ground. In exchange, all future duties are public.
 */
export function seedOf(epoch: number, genesis: Uint8Array): Uint8Array {
  return nextSeed(genesis, epoch).seed;
}

/** The committees and each slot's proposer are drawn from separate random streams of one seed. */
const COMMITTEE_STREAM = 0;
const FIRST_PROPOSER_STREAM = 1;

function prngOf(seed: Uint8Array, stream: number): Prng {
  return new Prng(new DataView(seed.buffer, seed.byteOffset).getUint32(0), stream);
}

const TWO_32 = 2 ** 32;
const TWO_53 = 2 ** 53;

/** Draws the proposer of the slot at offset `place` in the staking epoch, with probability proportional to stake. */
export function proposerAt(seed: Uint8Array, place: number, stakes: Stakes): NodeId {
  const ids = [...stakes.keys()].sort();
  const total = ids.reduce((sum, id) => sum + stakes.get(id)!, 0);
  if (total === 0) return ids[place % ids.length]!;
  const random = prngOf(seed, FIRST_PROPOSER_STREAM + place);
  // Rejection sampling of 53 bits, which avoids modulo bias.
  const limit = TWO_53 - (TWO_53 % total);
  let drawn = limit;
  while (drawn >= limit) drawn = random.nextInt(2 ** 21) * TWO_32 + random.nextU32();
  let rest = drawn % total;
  for (const id of ids) {
    rest -= stakes.get(id)!;
    if (rest < 0) return id;
  }
  return ids[0]!;
}

/**
 * Returns each validator's attestation slot as an offset in the staking epoch. Validators are shuffled into committees
 * of nearly equal size.
 */
export function committees(seed: Uint8Array, slotsPerEpoch: number, stakes: Stakes): ReadonlyMap<NodeId, number> {
  const order = prngOf(seed, COMMITTEE_STREAM).shuffle([...stakes.keys()].sort());
  return new Map(order.map((id, i) => [id, Math.floor((i * slotsPerEpoch) / order.length)]));
}
