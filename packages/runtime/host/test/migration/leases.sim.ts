import { describe, expect, it } from 'vitest';
import { IS_STRICT } from '../../../../../test/strict.ts';
import type { Store } from '../../src/store/store.ts';
import { ORDERED } from './harness/mechanisms.ts';
import { bytes, execute, NODES, PATIENCE_MS, storeCluster } from './harness/store-cluster.ts';
import { inWorld, type World } from './harness/world.ts';

const LEASE = 7;
const TTL_MS = 6000;
const BYZANTINE = ORDERED.filter((id) => id !== 'raft' && id !== 'paxos');

async function grant(world: World, id: string, ttlMs = TTL_MS): Promise<void> {
  await execute(world, id, { type: 'grant', lease: LEASE, ttlSeconds: ttlMs / 1000 });
  await execute(world, id, { type: 'put', key: bytes('held'), value: bytes('v'), lease: LEASE });
}

async function isHeld(world: World, id: string): Promise<boolean> {
  return (await execute(world, id, { type: 'range', key: bytes('held') })).entries.length === 1;
}

/** Checks that the lease ends, but not before its TTL has passed since `start`. */
async function assertExpires(world: World, id: string, start: number, ttlMs = TTL_MS): Promise<void> {
  await world.waitFor(() => world.node(id).store.status?.leases === 0, PATIENCE_MS, 'the lease does not expire');
  expect(world.simulation.ms - start).toBeGreaterThanOrEqual(ttlMs);
  expect(await isHeld(world, id)).toBe(false);
}

describe.each(IS_STRICT ? BYZANTINE : ['pbft'])('under %s', (mechanism) => {
  it('one member with a fast clock votes early, and cannot expire a lease', () =>
    inWorld({ ...storeCluster(mechanism), clockRates: { d: 4 } }, async (world) => {
      const start = world.simulation.ms;
      // Under proof-of-stake a vote takes seconds, and the fast member must have time for one.
      await grant(world, 'a', 5 * TTL_MS);
      const { machine } = world.node('a').member.state;
      const votes = (): readonly string[] => (machine as Store).state.leases.require(LEASE).votes;
      await world.waitFor(() => votes().length > 0, 5 * TTL_MS, 'the fast member does not vote');
      expect(votes()).toEqual(['d']);
      await assertExpires(world, 'a', start, 5 * TTL_MS);
    }));
});

it('under pbft, two members with fast clocks are more than a third, and do expire a lease early', () =>
  inWorld({ ...storeCluster('pbft'), clockRates: { c: 4, d: 4 } }, async (world) => {
    await grant(world, 'a');
    await world.simulation.pass(TTL_MS / 2);
    expect(await isHeld(world, 'a')).toBe(false);
  }));

const PAIRS = ORDERED.map((from, i) => [from, ORDERED[(i + 2) % ORDERED.length]!] as const);

it.each(IS_STRICT ? PAIRS : PAIRS.slice(0, 1))(
  'a lease that is renewed survives a leader change under %s and a migration to %s, and then expires',
  async (from, to) => {
    await inWorld(storeCluster(from, to), async (world) => {
      const { simulation } = world;
      await execute(world, 'a', { type: 'leases' });
      const leader = world.node('a').leader ?? 'a';
      const holder = NODES.findLast((id) => id !== leader)!;
      await grant(world, holder);
      const renewal = { isWanted: true, sentAt: 0 };
      const renew = async (): Promise<void> => {
        for (; renewal.isWanted; await simulation.pass(TTL_MS / 3)) {
          renewal.sentAt = simulation.ms;
          await execute(world, holder, { type: 'keep-alive', lease: LEASE });
        }
      };
      const renewing = renew().catch((thrown: unknown) => simulation.fail(thrown));
      world.kill(leader);
      await simulation.pass(1.5 * TTL_MS);
      await world.restart(leader);
      await execute(world, leader, { type: 'leases' });
      await world.migrate({ mechanism: to }, { allowWeaker: true });
      await simulation.pass(1.5 * TTL_MS);
      expect(await isHeld(world, leader)).toBe(true);
      renewal.isWanted = false;
      await renewing;
      await assertExpires(world, holder, renewal.sentAt);
    });
  },
);

it('a lease outlives a loss of the quorum that lasts longer than its TTL', () =>
  inWorld(storeCluster('raft'), async (world) => {
    await grant(world, 'a');
    for (const id of NODES) world.separate([id]);
    await world.simulation.pass(3 * TTL_MS);
    world.heal();
    const start = world.simulation.ms;
    await execute(world, 'b', { type: 'keep-alive', lease: LEASE });
    await assertExpires(world, 'a', start);
  }));
