import { describe, expect, it } from 'vitest';
import { ByteReader, hashKey, sha256 } from '@hypersync/consensus-kit';
import { decodeChainState, encodeChainState, totalStake, type ChainState } from '../src/chain/chain-state.ts';
import { isValidating, readRequest, type Request } from '../src/chain/registry.ts';
import { trackerOf } from '../src/chain/participation.ts';
import { at, blockOn, epochWith, extend, faultOf, SLOTS, signature, vote, world, type World } from './chain.ts';
import { Cluster, EPOCH } from './cluster.ts';

const capped = (weights: Record<string, number> | number): World => world(weights, 0, { weighting: 'capped' });

function epochsWith(w: World, from: ChainState, epochs: readonly number[], voters: readonly string[]): ChainState {
  return epochs.reduce((state, epoch) => epochWith(w, state, epoch, voters), from);
}

describe('weights of stake, reputation and uptime', () => {
  it.each([
    [3, 2],
    [6, 4],
    [9, 6],
  ])('of %i equal members, exactly two thirds are not a supermajority', (n, two) => {
    const w = capped(n);
    expect(at(w, epochWith(w, w.genesis, 2, w.ids.slice(0, two)), 3).justified.epoch).toBe(0);
    expect(at(w, epochWith(w, w.genesis, 2, w.ids.slice(0, two + 1)), 3).justified.epoch).toBe(2);
  });

  it('no member exceeds the weight cap, whatever its stake', () => {
    const w = capped({ a: 1000, b: 1, c: 1, d: 1, e: 1, f: 1, g: 1, h: 1, i: 1, j: 1 });
    expect(w.genesis.stakes.get('a')! / totalStake(w.genesis.stakes)).toBeLessThanOrEqual(0.1501);
    const plain = world({ a: 1000, b: 1, c: 1, d: 1 });
    expect(plain.genesis.stakes.get('a')! / totalStake(plain.genesis.stakes)).toBeGreaterThan(0.99);
  });

  it('a validator that does not attest loses weight at an epoch boundary, once those epochs are finalized', () => {
    const w = capped(10);
    const voters = w.ids.filter((id) => id !== 'n10');
    let state = w.genesis;
    const weightOf = (id: string): number => state.stakes.get(id)! / totalStake(state.stakes);
    for (let epoch = 2; epoch < 12; epoch++) {
      const before = state.stakes;
      state = epochWith(w, state, epoch, voters);
      const expected = state.finalized.participation;
      // never within an epoch, and never from more than what is final
      if (expected.scored === 0) expect(state.stakes).toEqual(w.genesis.stakes);
      expect(extend(w, state, epoch * SLOTS + SLOTS).stakes).toEqual(at(w, state, epoch + 1).stakes);
      if (epoch < 4) expect(state.stakes).toEqual(before);
    }
    expect(weightOf('n10')).toBeLessThan(0.098);
    expect(weightOf('n1')).toBeGreaterThan(0.1);
    const reputation = trackerOf(state.participation);
    expect(reputation.scoreOf('n10')).toBeLessThan(reputation.scoreOf('n1')!);
  });

  it('unfinalized blocks do not affect weights', () => {
    const w = capped(10);
    const state = epochsWith(w, w.genesis, [2, 3, 4, 5, 6, 7], w.ids.slice(0, 6));
    expect(state.participation.scored).toBeGreaterThan(3);
    expect(state.finalized.epoch).toBe(0);
    expect(at(w, state, 8).stakes).toEqual(w.genesis.stakes);
  });

  it('idle epochs do not change a reputation', () => {
    const w = capped(10);
    const state = epochsWith(w, w.genesis, [2, 3, 4, 5], w.ids.slice(0, 8));
    const rested = at(w, state, 500);
    expect(rested.participation).toEqual(at(w, state, 7).participation);
    expect(at(w, state, 9000).stakes).toEqual(rested.stakes);
  });
});

describe('exit and activation', () => {
  const request = (validator: string, sequence: number): Request => ({ validator, sequence, signature });

  it('an exit takes effect some epochs after finalization, and so does reactivation', () => {
    const w = world(5);
    const rest = ['n1', 'n2', 'n3', 'n4'];
    const asked = extend(w, w.genesis, 2 * SLOTS, { requests: [request('n5', 1)] });
    expect(asked.registry.get('n5')).toEqual({ sequence: 1, slot: 2 * SLOTS, due: null });
    let state = extend(w, asked, 2 * SLOTS + 3, { attestations: w.ids.map((id) => vote(asked, id)) });
    expect(at(w, state, 3).registry.get('n5')!.due).toBeNull();
    state = epochWith(w, state, 3, w.ids);
    const due = at(w, state, 4).registry.get('n5')!.due!;
    expect(due).toBe(4 + 3);
    // Dynasties begin in even epochs here. The member leaves the forward set with one, and the rear set with the next.
    state = epochsWith(w, state, [4, 5, 6, 7], w.ids);
    expect([...state.stakes.keys()]).toEqual(w.ids);
    expect([...at(w, state, 8).stakes.keys()]).toEqual(rest);
    expect(isValidating(at(w, state, 8), 'n5', 8)).toBe(true);
    state = epochsWith(w, state, [8, 9], w.ids);
    const block = extend(w, state, 10 * SLOTS);
    const late = blockOn(w, block, 10 * SLOTS + 1, { attestations: [vote(block, 'n5')] });
    expect(faultOf(block, late, w.rules)).toBe('bad-attestation');
    const back = extend(w, state, 10 * SLOTS, { requests: [request('n5', 2)] });
    const again = epochsWith(w, back, [11, 12, 13, 14, 15, 16], rest);
    expect([...at(w, again, 17).stakes.keys()]).toEqual(w.ids);
  });

  it('the members that stay are no quorum until a checkpoint without the leaving one is finalized', () => {
    const w = world({ a: 1, b: 1, c: 1, d: 1, e: 10 });
    const rest = ['a', 'b', 'c', 'd'];
    const asked = extend(w, w.genesis, SLOTS, { requests: [request('e', 1)] });
    const scheduled = epochsWith(w, asked, [2, 3], w.ids);
    expect(at(w, epochsWith(w, scheduled, [20, 21, 22], rest), 23).justified.epoch).toBe(3);
    const joint = epochsWith(w, scheduled, [20, 21], w.ids);
    expect([...at(w, joint, 22).stakes.keys()]).toEqual(rest);
    expect(at(w, epochsWith(w, joint, [22, 23, 24], rest), 25).justified.epoch).toBe(21);
    const left = epochsWith(w, joint, [22, 23], w.ids);
    expect(at(w, epochsWith(w, left, [24, 25], rest), 26).finalized.epoch).toBe(24);
  });

  it('before feature version 6, exits and reputation lead to the same state as in release 0.5.0', () => {
    const w = world(10, 0, { weighting: 'capped', hasDynasties: false });
    const asked = extend(w, w.genesis, SLOTS, { requests: [request('n5', 1)] });
    const state = at(w, epochsWith(w, asked, [2, 3, 4, 5, 6], w.ids.slice(0, 8)), 9);
    const bytes = encodeChainState(state, w.table);
    expect(hashKey(sha256(bytes))).toBe('3a67b0fe2fac8d5cbd0b1dad6b2ed10e9a92309399fd5bfb16cf6e8ba756d70f');
    expect(decodeChainState(bytes, w.rules)?.stakes).toEqual(state.stakes);
  });

  it('rejects duplicate, stale and out-of-order requests, and those of convicted members', () => {
    const w = world(6);
    const state = extend(w, w.genesis, 8, { requests: [request('n5', 1)] });
    for (const sequence of [1, 2, 3]) {
      const block = blockOn(w, state, 9, { requests: [request('n5', sequence)] });
      expect(faultOf(state, block, w.rules)).toBe('bad-request');
    }
    const skipping = blockOn(w, state, 9, { requests: [request('n6', 2)] });
    expect(faultOf(state, skipping, w.rules)).toBe('bad-request');
    const twice = blockOn(w, state, 9, { requests: [request('n6', 1), request('n6', 2)] });
    expect(faultOf(state, twice, w.rules)).toBe('bad-request');
  });

  it('never leaves fewer than four active validators', () => {
    const w = world(5);
    const state = extend(w, w.genesis, 8, { requests: [request('n5', 1)] });
    expect(faultOf(state, blockOn(w, state, 9, { requests: [request('n4', 1)] }), w.rules)).toBe('bad-request');
    expect(faultOf(w.genesis, blockOn(world(4), world(4).genesis, 9), w.rules)).toBe('wrong-parent');
  });

  it('exits are queued in request order, one per epoch in a small cluster', () => {
    const w = world(8);
    let state = extend(w, w.genesis, 8, { requests: [request('n7', 1)] });
    state = extend(w, state, 9, { requests: [request('n3', 1), request('n2', 1)] });
    const votes = w.ids.map((id) => vote({ ...state, current: at(w, state, 2).current }, id));
    state = extend(w, state, 11, { attestations: votes });
    for (const epoch of [3, 4, 5, 6]) state = epochWith(w, state, epoch, w.ids);
    const due = (id: string): number => at(w, state, 7).registry.get(id)!.due!;
    expect([due('n2') - due('n7'), due('n3') - due('n2')]).toEqual([1, 1]);
  });

  it('a request from a non-member or with sequence number 0 does not decode', () => {
    const w = world(4);
    const reader = new ByteReader(new Uint8Array([2, 120, 120, 1, 0]));
    readRequest(reader, w.table);
    expect(reader.ok).toBe(false);
  });

  it('a member on standby exits, and is reactivated when standby ends', () => {
    const config = { activationDelayEpochs: 2, exitDelayEpochs: 2 };
    const cluster = new Cluster(5, config);
    cluster.crash('n5');
    cluster.overrides.set('n5', { standby: 'n5' });
    cluster.restart('n5');
    cluster.settle();
    cluster.advance(12 * EPOCH);
    expect(cluster.ids.map((id) => cluster.detail(id, 'validators'))).toEqual([4, 4, 4, 4, 4]);
    expect(cluster.detail('n5', 'validating')).toBe(false);
    expect(cluster.detail('n1', 'resting')).toBe(true);
    const before = cluster.sent.length;
    cluster.propose('n5', 'x');
    cluster.settle();
    cluster.advance(5 * EPOCH);
    expect(cluster.values('n5')).toEqual(['x']);
    const voted = cluster.sent
      .slice(before)
      .filter(({ from, message }) => from === 'n5' && message.t === 'attestations');
    expect(voted).toEqual([]);
    cluster.crash('n5');
    cluster.overrides.clear();
    cluster.restart('n5');
    cluster.settle();
    cluster.advance(12 * EPOCH);
    expect(cluster.ids.map((id) => cluster.detail(id, 'validators'))).toEqual([5, 5, 5, 5, 5]);
    expect(cluster.detail('n5', 'validating')).toBe(true);
  });
});
