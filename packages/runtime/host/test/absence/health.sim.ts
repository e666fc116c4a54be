// @module-tag slow
import type { MechanismPlugin } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { ALL, inFleet, type Fleet } from './fleet.ts';

const lagsAt = ({ world }: Fleet, id: string) => world.node(id).health.members.map(({ lag }) => lag);

/** Starts c, cut off, from a copy of its log that lacks writes. It then outgrows the lost log, and restarts. */
async function writeOnOldCopy(fleet: Fleet) {
  const { world } = fleet;
  world.oracle.allowDamage();
  const putBack = await world.copyLog('c');
  await fleet.write('c', 5);
  await world.simulation.pass(2000);
  world.separate(['c']);
  putBack();
  await world.restart('c');
  await fleet.write('c', 40);
  fleet.acknowledged.splice(5);
  await world.restart('c');
}

describe.for(ALL)('%s', (mechanism) => {
  it('reports how far an absent member is behind, also after a restart', () =>
    inFleet(mechanism, async (fleet) => {
      const { world } = fleet;
      await fleet.write('a', 2);
      await world.simulation.pass(2500);
      world.kill('c');
      await fleet.write('a', 7);
      await world.restart('a');
      await world.simulation.pass(2500);
      expect(lagsAt(fleet, 'a')).toEqual([0, 0, 7]);
      expect(world.node('a').health.ready).toBe(true);
      await world.restart('c');
      await fleet.expectConverged('abc');
      expect(lagsAt(fleet, 'a')).toEqual([0, 0, 0]);
    }));

  it('refuses an old copy of a disk that has outgrown the original, and can replace its member', () =>
    inFleet(mechanism, async (fleet) => {
      await writeOnOldCopy(fleet);
      fleet.world.heal();
      await fleet.world.simulation.pass(3000);
      expect(fleet.world.node('c').ended).toMatchObject({ code: 'HS-2024' });
      await fleet.setMembers('a', 'ab', { allowWeaker: true });
      await fleet.setMembers('a', 'abc');
      await fleet.expectConverged('abc');
      expect(await fleet.valuesAt('c')).toHaveLength(5);
    }));

  it('compares the states while every member keeps writing', () =>
    inFleet(mechanism, async (fleet) => {
      const checking = fleet.world.node('a').integrity.check();
      await Promise.all(['a', 'b', 'c'].map((id) => fleet.write(id, 300)));
      expect(await checking).toMatchObject({ isSound: true });
    }));
});

it('a member that has never met the original refuses an old copy', () =>
  inFleet('crdt', async (fleet) => {
    const { world } = fleet;
    await writeOnOldCopy(fleet);
    await world.join('d');
    await fleet.setMembers('a', 'abcd');
    world.heal();
    await world.simulation.pass(5000);
    expect(world.node('c').ended).toMatchObject({ code: 'HS-2024' });
    expect(world.node('d').absenceOf('c')).toMatch(/old copy/);
    expect(await fleet.valuesAt('d')).toHaveLength(5);
  }));

/** Makes a member receive "evil" in place of "good". */
function corrupting(honest: MechanismPlugin): MechanismPlugin {
  const corrupt = (bytes: Uint8Array) =>
    new Uint8Array(Buffer.from(Buffer.from(bytes).toString('latin1').replace('good', 'evil'), 'latin1'));
  return {
    ...honest,
    create(init, image) {
      const mechanism = honest.create(init, image);
      const step = mechanism.step.bind(mechanism);
      mechanism.step = (now, inputs) =>
        step(
          now,
          inputs.map((input) => (input.t === 'message' ? { ...input, bytes: corrupt(input.bytes) } : input)),
        );
      return mechanism;
    },
  };
}

it.for(ALL)('%s: a check names the member that has the same writes but another state', (mechanism) =>
  inFleet(
    mechanism,
    async ({ world }) => {
      await world.node('a').propose('good');
      await world.simulation.pass(2500);
      const { members } = await world.node('a').integrity.check();
      expect(members.map(({ state }) => state)).toEqual(['agrees', 'agrees', 'differs']);
    },
    { faulty: { c: corrupting } },
  ),
);
