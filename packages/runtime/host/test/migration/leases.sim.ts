import { describe, expect, it } from 'vitest';
import type { Store } from '@hypersync/state';
import { IS_LONG, IS_STRICT } from '../../../../../test/strict.ts';
import { requiredAuthorizers } from '../../src/migration/compatibility.ts';
import { ORDERED } from '../../../../../test/world/mechanisms.ts';
import { bytes, execute, NODES, PATIENCE_MS, storeCluster } from '../../../../../test/world/store-cluster.ts';
import { inWorld, type World, type WorldOptions } from '../../../../../test/world/world.ts';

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

async function remainingMs(world: World, id: string): Promise<number> {
  return 1000 * (await execute(world, id, { type: 'lease', lease: LEASE })).remainingSeconds;
}

const checkpointed = (mechanism: string): WorldOptions => ({ ...storeCluster(mechanism) });

describe.each(IS_LONG ? BYZANTINE : ['pbft'])('under %s', (mechanism) => {
  it('one member with a fast clock reports ages and votes early, and cannot shorten a lease', () =>
    inWorld({ ...checkpointed(mechanism), clockRates: { d: 4 } }, async (world) => {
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
/** One pair with a stable leader, and one with a rotating leader. */
const SHORT_PAIRS = PAIRS.filter(([from]) => from === 'raft' || (IS_STRICT && from === 'tendermint'));

it.each(IS_LONG ? PAIRS : SHORT_PAIRS)(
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

const FAULT_MODELS = IS_LONG ? ORDERED.filter((id) => id !== 'proof-of-stake') : ['raft', 'pbft'];
/** What the ticks, the wait for delayed renewals, a follower's delay and the disturbances themselves may add. */
const SLACK_MS = 3000;

/** Repeats a disturbance until the lease has ended, and checks that it has lasted about its TTL since `start`. */
async function assertEndsDespite(
  world: World,
  start: number,
  disturb: (round: number) => Promise<void>,
): Promise<void> {
  const { simulation } = world;
  let endedAt = Number.POSITIVE_INFINITY;
  const hasEnded = (): boolean =>
    NODES.some((id) => world.node(id).ended === null && world.node(id).store.status?.revision === 3);
  void world.notifier.until(hasEnded, 4 * TTL_MS).then((isTrue) => isTrue && (endedAt = simulation.ms));
  for (let round = 0; !hasEnded() && simulation.ms < start + 3 * TTL_MS; round++) await disturb(round);
  await simulation.pass(1);
  expect(endedAt - start).toBeGreaterThanOrEqual(TTL_MS);
  expect(endedAt - start).toBeLessThan(TTL_MS + SLACK_MS);
}

describe.each(FAULT_MODELS)('under %s, a lease that nobody renews', (mechanism) => {
  it('ends on time although epochs are shorter than its TTL', () =>
    inWorld(storeCluster(mechanism), async (world) => {
      await execute(world, 'a', { type: 'leases' });
      const start = world.simulation.ms;
      await grant(world, 'a');
      await assertEndsDespite(world, start, async () => {
        await world.migrate({ mechanism }, {});
        await world.simulation.pass(TTL_MS / 5);
      });
    }));

  it('keeps its remaining time through a loss of the quorum that lasts longer than its TTL', () =>
    inWorld(storeCluster(mechanism), async (world) => {
      await grant(world, 'a');
      await world.simulation.pass(TTL_MS / 2);
      for (const id of NODES) world.separate([id]);
      await world.simulation.pass(2 * TTL_MS);
      world.heal();
      const healedAt = world.simulation.ms;
      expect(await remainingMs(world, 'b')).toBeOneOf([TTL_MS / 2, TTL_MS / 2 + 1000]);
      await assertExpires(world, 'a', healedAt, TTL_MS / 2 - 200);
      expect(world.simulation.ms - healedAt).toBeLessThan(TTL_MS);
    }));

  it('ends on time although every member restarts within its TTL', () =>
    inWorld(checkpointed(mechanism), async (world) => {
      await execute(world, 'a', { type: 'leases' });
      const start = world.simulation.ms;
      await grant(world, 'a');
      await assertEndsDespite(world, start, async (round) => {
        await world.restart(NODES[round % NODES.length]!);
        await world.simulation.pass(TTL_MS / 6);
      });
    }));

  it('has the same remaining time on members that replace all others', () => {
    const joiners = ['e', 'f', 'g', 'h'];
    return inWorld({ ...checkpointed(mechanism), joiners }, async (world) => {
      await grant(world, 'a', 2 * TTL_MS);
      const start = world.simulation.ms;
      await world.simulation.pass(TTL_MS);
      for (const id of joiners) await world.join(id);
      const first = world.node('a').epoch.members;
      const added = joiners.map((id) => ({ ...first[0]!, id, publicKey: id }));
      await world.migrate({ mechanism, members: [...first, ...added] }, {});
      await world.waitFor(() => joiners.every((id) => world.node(id).isMember), PATIENCE_MS, 'they do not join');
      for (const id of joiners) await execute(world, id, { type: 'leases' });
      const { descriptor, epoch } = world.node('e');
      const asked = joiners.slice(0, requiredAuthorizers(descriptor, epoch));
      await Promise.all(asked.map((id) => world.node(id).migration.start({ mechanism, members: added }, {})));
      const leftMs = start + 2 * TTL_MS - world.simulation.ms;
      expect(await remainingMs(world, 'h')).toBeLessThan(leftMs + SLACK_MS);
      await assertExpires(world, 'h', start, 2 * TTL_MS - 100);
      expect(world.simulation.ms - start).toBeLessThan(2 * TTL_MS + SLACK_MS);
    });
  });
});

it('a lease that nobody renews ends on time although the leader changes several times within its TTL', () =>
  inWorld(storeCluster('raft'), async (world) => {
    await execute(world, 'a', { type: 'leases' });
    const start = world.simulation.ms;
    await grant(world, 'a');
    await assertEndsDespite(world, start, async () => {
      world.separate([NODES.find((id) => world.node(id).leader === id)!]);
      await world.simulation.pass(TTL_MS / 6);
      world.heal();
      await world.simulation.pass(TTL_MS / 12);
    });
  }));

it('a member that was cut off or has restarted reports the remaining time of the cluster', () =>
  inWorld(checkpointed('raft'), async (world) => {
    await grant(world, 'a', 100_000);
    const follower = NODES.find((id) => id !== world.node('a').leader)!;
    world.separate([follower]);
    await world.simulation.pass(5000);
    world.heal();
    await world.simulation.pass(1000);
    expect(await remainingMs(world, follower)).toBeOneOf([94_000, 95_000]);
    await world.simulation.pass(3000);
    await world.restart(follower);
    await world.simulation.pass(1000);
    expect(await remainingMs(world, follower)).toBeOneOf([90_000, 91_000]);
  }));
