// @module-tag slow
import { describe, expect, it, vi } from 'vitest';
import { NETWORKED, ready } from '../identity/cluster.ts';
import { ALL, inFleet, KEYED, type Fleet } from './fleet.ts';

/** Lets c take writes that no other member gets, and stops it. Only the first `kept` of them must survive. */
async function writeOffline(fleet: Fleet, kept: number) {
  const { world } = fleet;
  world.separate(['c']);
  await fleet.write('c', kept);
  const { records } = world.node('c').member;
  await fleet.write('c', 3);
  fleet.acknowledged.splice(-3);
  await world.simulation.pass(100);
  const later = world.node('c').member.records - records;
  world.kill('c');
  return later;
}

async function rejoinWithDamage({ world }: Fleet, fromEnd: number) {
  world.oracle.allowDamage();
  world.host('c').directory.damageLogs(fromEnd);
  world.heal();
  await world.restart('c');
  await ready(world, 'abc');
}

describe.for(ALL)('a member with a damaged log under %s', (mechanism) => {
  const inCluster = (scenario: (fleet: Fleet) => Promise<void>, config = {}) =>
    inFleet(
      mechanism,
      async (fleet) => {
        await ready(fleet.world, 'abc');
        await scenario(fleet);
      },
      { ...NETWORKED, config },
    );

  it('passes on the intact writes that only it has, and goes on as a new writer', () =>
    inCluster(async (fleet) => {
      for (const round of [1, 2]) {
        const fromEnd = await writeOffline(fleet, 5);
        await fleet.write('a', 2);
        await rejoinWithDamage(fleet, fromEnd);
        expect(fleet.world.node('c').epoch.number).toBe(1 + round);
        await fleet.write('c', 5);
        await fleet.expectConverged('abc');
      }
    }));

  it('gets back the writes after the damage that its peers have', () =>
    inCluster(async (fleet) => {
      await fleet.write('c', 10);
      await fleet.world.simulation.pass(2000);
      fleet.world.kill('c');
      await rejoinWithDamage(fleet, 6);
      expect(await fleet.valuesAt('c')).toEqual(expect.arrayContaining(fleet.acknowledged));
      await fleet.expectConverged('abc');
    }));

  if (KEYED.includes(mechanism))
    it('revives no key whose delete is after the damage', () =>
      inCluster(async (fleet) => {
        const { world } = fleet;
        await world.node('c').propose({ key: 'gone', value: 'deleted later' });
        await world.simulation.pass(2000);
        const { records } = world.node('c').member;
        await world.node('a').propose({ key: 'gone', value: null });
        await world.simulation.pass(60_000);
        const fromEnd = world.node('c').member.records - records;
        world.kill('c');
        await rejoinWithDamage(fleet, fromEnd);
        await fleet.expectConverged('abc');
        expect(await fleet.valuesAt('a')).toEqual([]);
      }));

  if (mechanism !== 'crdt')
    it('signs a write again whose signature is after the damage', () =>
      inCluster(
        async (fleet) => {
          const { world } = fleet;
          world.separate(['c']);
          await fleet.write('c', 3);
          // A slow signature gets a record of its own.
          vi.spyOn(world.simulation, 'take').mockImplementation((what) =>
            world.simulation.pass(what === 'signature' ? 20 : 1),
          );
          await fleet.write('c');
          await world.simulation.pass(100);
          world.kill('c');
          await rejoinWithDamage(fleet, 1);
          await fleet.write('c');
          await fleet.expectConverged('abc');
        },
        { authentication: 'signatures' },
      ));

  it('does not merge an old copy of its disk that has reused counters', () =>
    inCluster(async (fleet) => {
      const { world } = fleet;
      const copy = await world.host('c').directory.copy();
      await fleet.write('c', 5);
      await world.simulation.pass(2000);
      world.kill('c');
      world.separate(['c']);
      world.host('c').directory = copy;
      await world.restart('c');
      await ready(world, 'c');
      const fromEnd = await writeOffline(fleet, 10);
      fleet.acknowledged.splice(5);
      await rejoinWithDamage(fleet, fromEnd);
      await fleet.expectConverged('abc');
      expect((await fleet.valuesAt('c')).sort()).toEqual(fleet.acknowledged);
    }));
});
