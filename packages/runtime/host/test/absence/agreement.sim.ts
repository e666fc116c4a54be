// @module-tag slow
import { expect, it } from 'vitest';
import { SEED } from '../../../../../test/seed.ts';
import type { MigrationTarget } from '../../src/migration/coordinator.ts';
import { inFleet, type Fleet } from './fleet.ts';

/** Lets the members finish an interrupted change, and checks that those that remain agree and take writes. */
async function expectSettled(fleet: Fleet, witness: string) {
  await fleet.world.simulation.pass(25_000);
  const members = fleet.membersAt(witness);
  for (const id of members) await fleet.write(id);
  await fleet.expectConverged(members);
  return members;
}

it.for(['a', 'b', 'c'])('loses no write if node %s crashes at any durable step of removing c', async (victim) => {
  let crashes = 0;
  for (let point = 0; point === crashes; point++)
    await inFleet('merkle-tree', async (fleet) => {
      const { world } = fleet;
      let left = point;
      world.onBoundary = (id, what) => {
        if (id === victim && /vote|epoch \d/.test(what) && left-- === 0) world.kill(victim);
      };
      const work = Promise.allSettled([fleet.write('c', 40), fleet.setMembers('a', 'ab')]);
      await world.simulation.pass(3000);
      world.onBoundary = () => {};
      if (!world.isDead(victim)) return;
      crashes++;
      await world.restart(victim);
      await work;
      await expectSettled(fleet, 'b');
    });
  expect(crashes).toBeGreaterThan(3);
});

it.for([0, 1, 2, 3])('starts one epoch if two majorities with one common member ask for different ones (%i)', (i) =>
  inFleet(
    'vector-clock',
    async (fleet) => {
      const { world } = fleet;
      world.cut('a', 'c');
      const ask = (id: string, idleIntervalMs: number) =>
        world.node(id).migration.start({ mechanism: 'vector-clock', config: { idleIntervalMs } });
      const results = await Promise.allSettled([ask('a', 501), ask('c', 502)]);
      expect(results.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
      world.heal();
      await expectSettled(fleet, 'b');
    },
    { seed: SEED + i },
  ),
);

/** Crashes the coordinator when the others have accepted its proposal, and restarts it. */
async function interrupt({ world }: Fleet, target: MigrationTarget) {
  let votes = 0;
  world.onBoundary = (id, what) => {
    if (id !== 'a' && what === 'after it stored its vote' && ++votes === 3) world.kill('a');
  };
  const asked = Promise.allSettled([world.node('a').migration.start(target)]);
  await world.simulation.pass(1000);
  await world.restart('a');
  await asked;
  expect(world.node('b').epoch.number).toBe(1);
}

const SAME = { mechanism: 'merkle-tree', config: { idleIntervalMs: 500 } };

it('does not continue an epoch that may already be sealed', () =>
  inFleet('merkle-tree', async (fleet) => {
    const { migration } = fleet.world.node('b');
    await interrupt(fleet, { mechanism: 'raft' });
    fleet.world.separate(['a']);
    await expect(migration.start(SAME)).rejects.toThrow(/needs every member: a/);
    await fleet.write('b');
    fleet.world.heal();
    await migration.start(SAME);
    expect(fleet.world.node('b').member.genesis.transferred.kind).toBe('own');
    await fleet.expectConverged('abc');
  }));

it('does not seal an epoch that may already be continued', () =>
  inFleet('merkle-tree', async (fleet) => {
    await interrupt(fleet, SAME);
    await expect(fleet.world.node('b').migration.start({ mechanism: 'raft' })).rejects.toMatchObject({
      code: 'HS-2054',
    });
    await fleet.expectConverged('abc');
    expect(fleet.world.node('a').epoch).toMatchObject(SAME);
  }));

it('a member that has handed over its writes takes none after a restart, until a majority keeps it', () =>
  inFleet('crdt', async (fleet) => {
    const { world } = fleet;
    world.onBoundary = (id, what) => {
      if (id === 'c' && what === 'after it stored its vote') world.separate(['c']);
    };
    await expect(fleet.setMembers('a', 'ab', { timeoutMs: 8000 })).rejects.toThrow(/nobody was removed/);
    world.onBoundary = () => {};
    await world.restart('c');
    await expect(fleet.write('c')).rejects.toMatchObject({ code: 'HS-2017' });
    expect(world.node('c').health.reason?.message).toMatch(/decide on its removal/);
    world.heal();
    expect(await expectSettled(fleet, 'b')).toBe('abc');
  }));
