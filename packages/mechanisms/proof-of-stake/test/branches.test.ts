/**
 * @file A random search for forks in the rules of the chain alone. It is much faster than the simulator, so it reaches
 * histories in which reputations drift for over a hundred staking epochs. The adversary controls every message and
 * vote.
 */
import { Prng } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { IS_LONG } from '../../../../test/strict.ts';
import { attestationStatement, type Attestation } from '../src/chain/attestation.ts';
import { isSupermajority, stakeOf, totalStake, type ChainState } from '../src/chain/chain-state.ts';
import { isRequestDue, type Request } from '../src/chain/registry.ts';
import type { Stakes } from '../src/chain/schedule.ts';
import { isIncludable, justify } from '../src/chain/transition.ts';
import { makeEvidence, type Evidence } from '../src/slashing/offences.ts';
import { SlashProtection } from '../src/slashing/slash-protection.ts';
import { at, extend, signature, SLOTS, vote, world, type World } from './chain.ts';

interface Branch {
  readonly state: ChainState;
  /** The keys of its blocks. */
  readonly keys: readonly string[];
  /** Votes that its next block includes, a staking epoch late. */
  readonly late: readonly Attestation[];
}

/** One history: a trunk on which weights change, and two branches that both try to finalize. */
class History {
  /** The members that have signed what their slashing protection forbids. */
  readonly offenders = new Set<NodeId>();
  readonly #stakes: Stakes[] = [];
  readonly #protection: ReadonlyMap<NodeId, SlashProtection>;
  readonly #world: World;
  readonly #random: Prng;
  readonly #hasRequests: boolean;
  #epoch = 1;

  constructor(w: World, random: Prng, hasRequests: boolean) {
    this.#world = w;
    this.#random = random;
    this.#hasRequests = hasRequests;
    this.#protection = new Map(w.ids.map((id) => [id, new SlashProtection()]));
  }

  /** Whether the offenders held over a third of any weights that were ever in force. */
  get isBeyondTheBound(): boolean {
    return this.#stakes.some((stakes) => 3 * stakeOf(stakes, this.offenders) > totalStake(stakes));
  }

  /** Grows a chain on which all members vote, then only some, and then all again. */
  growTrunk(longestAbsence: number): Branch {
    const [{ genesis, ids }, random] = [this.#world, this.#random];
    const online = random.sample(ids, random.between(2, ids.length));
    const periods = [
      [ids, random.between(0, 6)],
      [online, random.between(0, longestAbsence)],
      [ids, random.chance(1, 2) ? 1 : random.between(2, 6)],
    ] as const;
    let trunk: Branch = { state: genesis, keys: [genesis.key], late: [] };
    for (const [voters, epochs] of periods)
      for (let i = 0; i < epochs; i++, this.#epoch++) trunk = this.#grow(trunk, 1, this.#sign(trunk, voters));
    return trunk;
  }

  /** Forks the trunk. Each branch gets just enough votes for a while, from the members that suit it best. */
  growBranches(trunk: Branch): readonly [Branch, Branch] {
    const random = this.#random;
    // The branches share this epoch's checkpoint, but only one of them gets its votes.
    let branches = [this.#grow(trunk, 1, this.#sign(trunk, this.#world.ids)), this.#grow(trunk, 2, [])] as const;
    const starts = branches.map(() => this.#epoch + random.between(1, random.chance(1, 2) ? 2 : 8));
    const ends = starts.map((start) => start + random.between(2, 7));
    const orders = this.#rank(branches, starts);
    for (this.#epoch++; this.#epoch <= Math.max(...ends); this.#epoch++) {
      const next = (side: 0 | 1): Branch => {
        const isVoting = this.#epoch >= starts[side]! && this.#epoch < ends[side]!;
        const voters = isVoting ? this.#quorum(branches[side], orders[side]) : [];
        return this.#grow(branches[side], 1, this.#sign(branches[side], voters));
      };
      branches = [next(0), next(1)];
    }
    return branches;
  }

  /** Orders the members for each branch by how much more they will weigh on it than on the other. */
  #rank(branches: readonly Branch[], epochs: readonly number[]): readonly [NodeId[], NodeId[]] {
    const [left, right] = branches.map(({ state }, i) => at(this.#world, state, epochs[i]!).stakes) as [Stakes, Stakes];
    const lead = (id: NodeId): number =>
      stakeOf(left, [id]) / totalStake(left) - stakeOf(right, [id]) / totalStake(right);
    const order = this.#random.shuffle([...this.#world.ids]).toSorted((a, b) => lead(b) - lead(a));
    return [order, order.toReversed()];
  }

  #quorum({ state }: Branch, order: readonly NodeId[]): NodeId[] {
    const present = at(this.#world, state, this.#epoch);
    const size = order.findIndex((_, i) => isSupermajority(present, new Set(order.slice(0, i + 1))));
    return order.slice(0, size + 1);
  }

  /** Returns the votes of those members whose votes count on the branch. */
  #sign({ state }: Branch, voters: readonly NodeId[]): Attestation[] {
    const present = at(this.#world, state, this.#epoch);
    const votes = voters
      .map((id) => vote(present, id))
      .filter((one) => isIncludable(present, one, this.#epoch * SLOTS + 1, this.#world.rules));
    for (const { validator, data } of votes) {
      const protection = this.#protection.get(validator)!;
      if (protection.allowsAttestation(data)) protection.markAttestation(data);
      else this.offenders.add(validator);
    }
    return votes;
  }

  #grow({ state, keys, late }: Branch, offset: number, votes: readonly Attestation[]): Branch {
    const present = at(this.#world, state, this.#epoch);
    const isLate = this.#random.chance(1, 8);
    const attestations = [...late, ...(isLate ? [] : votes)].filter((one) =>
      isIncludable(present, one, this.#epoch * SLOTS + offset, this.#world.rules),
    );
    const changes = this.#hasRequests ? this.#drawChange(present) : {};
    const next = extend(this.#world, state, this.#epoch * SLOTS + offset, { attestations, ...changes });
    this.#stakes.push(next.stakes);
    return { state: next, keys: [...keys, next.key], late: isLate ? votes : [] };
  }

  /** Draws an exit, an activation or, rarely, the evidence of a double vote. */
  #drawChange(present: ChainState): { requests?: Request[]; evidence?: Evidence[] } {
    const validator = this.#random.pick(this.#world.ids);
    if (this.#random.chance(1, 60) && !present.slashed.has(validator)) {
      const signed = (slot: number) => ({
        payload: attestationStatement(vote(present, validator, { slot }).data),
        signature,
      });
      this.offenders.add(validator);
      return { evidence: [makeEvidence(validator, signed(0), signed(1))!] };
    }
    const request = { validator, sequence: (present.registry.get(validator)?.sequence ?? 0) + 1, signature };
    return isRequestDue(present, request, this.#world.rules) ? { requests: [request] } : {};
  }
}

function drawWorld(random: Prng, weighting: 'capped' | 'stake'): World {
  const ids = Array.from(
    { length: weighting === 'stake' ? random.between(5, 12) : random.between(10, 24) },
    (_, i) => `n${i + 1}`,
  );
  const most = random.pick([1, 4, 40]);
  const delays = { exitDelayEpochs: random.between(1, 6), activationDelayEpochs: random.between(1, 6) };
  return world(Object.fromEntries(ids.map((id) => [id, random.between(1, most)])), 0, { weighting, ...delays });
}

function searchForks(weighting: 'capped' | 'stake', hasRequests: boolean): void {
  // Histories without requests are several times as long.
  const seeds = (hasRequests ? 150 : 50) * (IS_LONG ? 10 : 1);
  let forks = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const random = new Prng(seed, 0);
    const history = new History(drawWorld(random, weighting), random, hasRequests);
    const [left, right] = history.growBranches(history.growTrunk(hasRequests ? 6 : 150));
    const isFinalOn = ({ state }: Branch, other: Branch): boolean => other.keys.includes(justify(state).finalized.key);
    if (isFinalOn(left, right) || isFinalOn(right, left)) continue;
    forks++;
    expect(history.isBeyondTheBound, `seed ${seed}, offenders [${[...history.offenders].join(', ')}]`).toBe(true);
  }
  expect(forks).toBeGreaterThan(seeds / 4);
}

describe('a fork needs offenders with over a third of the weight', () => {
  it('while validators exit, return and are slashed', () => searchForks('stake', true));
  it('while reputations change', () => searchForks('capped', false));
  it('while both happen', () => searchForks('capped', true));
});
