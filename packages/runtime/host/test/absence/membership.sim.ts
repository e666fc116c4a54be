// @module-tag slow
import { describe, expect, it } from 'vitest';
import { lineageOf } from '../../src/epoch/lineage.ts';
import { ALL, inFleet, KEYED } from './fleet.ts';

describe.for(ALL)('%s', (mechanism) => {
  it('merges the writes of a member that missed several changes of the members', () =>
    inFleet(mechanism, async (fleet) => {
      const { world } = fleet;
      await fleet.write('a');
      world.separate(['c']);
      await fleet.write('c', 3);
      await Promise.all([world.join('d'), world.join('e')]);
      await fleet.setMembers('a', 'abcde');
      await fleet.write('b');
      await fleet.write('d');
      await fleet.setMembers('d', 'acde');
      await world.restart('c');
      await world.restart('a');
      await fleet.write('c');
      expect(world.node('c').epoch.number).toBe(1);
      world.heal();
      await fleet.expectConverged('acde');
    }));

  it('fails no write and loses none while the writing members are replaced', () =>
    inFleet(mechanism, async (fleet) => {
      await fleet.world.join('d');
      const leaving = Promise.allSettled([fleet.write('a', 60), fleet.write('b', 60)]);
      await Promise.all([fleet.write('c', 60), fleet.setMembers('a', 'cd'), leaving]);
      await fleet.expectConverged('cd');
      await fleet.setMembers('d', 'd');
      await fleet.expectConverged('d');
    }));

  it('removes a lost majority only together, and only with consent', () =>
    inFleet(mechanism, async (fleet) => {
      fleet.world.kill('b');
      fleet.world.kill('c');
      await expect(fleet.setMembers('a', 'ab', { allowWeaker: true })).rejects.toThrow(/members remove b c --allow/);
      const refusal = { code: 'HS-2055', message: expect.stringMatching(/^This change loses: /) };
      await expect(fleet.setMembers('a', 'a')).rejects.toMatchObject(refusal);
      await fleet.setMembers('a', 'a', { allowWeaker: true });
      await fleet.write('a');
      await fleet.expectConverged('a');
    }));

  it('takes a removed member back under its name, as a new writer', () =>
    inFleet(mechanism, async (fleet) => {
      await fleet.write('c', 2);
      await fleet.setMembers('a', 'ab');
      await fleet.setMembers('a', 'abc');
      await fleet.write('c');
      await fleet.expectConverged('abc');
    }));
});

describe.for(KEYED)('%s', (mechanism) => {
  it('keeps a key deleted when a member that still has it returns in a later epoch', () =>
    inFleet(mechanism, async (fleet) => {
      const { world } = fleet;
      await world.node('a').propose({ key: 'door', value: 'open' });
      await world.simulation.pass(500);
      world.kill('c');
      await world.node('b').propose({ key: 'door', value: null });
      await world.node('a').migration.start({ mechanism, config: { idleIntervalMs: 500 } });
      await world.restart('c');
      await fleet.expectConverged('abc');
      expect(await fleet.valuesAt('c')).toEqual([]);
    }));

  it('changes the mechanism only once the absent member is back, and keeps its writes', () =>
    inFleet(mechanism, async (fleet) => {
      const { world } = fleet;
      const migrate = () => world.node('a').migration.start({ mechanism: 'raft' }, { allowWeaker: true });
      world.separate(['c']);
      await Promise.all([fleet.write('b'), fleet.write('c')]);
      await fleet.setMembers('a', 'ac');
      await expect(migrate()).rejects.toThrow(/needs the writes of every member/);
      world.heal();
      await world.simulation.pass(3000);
      await migrate();
      await fleet.expectConverged('ac');
    }));
});

it('drops the retired writers at a change in which every member takes part', () =>
  inFleet('crdt', async (fleet) => {
    for (let round = 0; round < 32; round++) {
      await fleet.write('c');
      await fleet.setMembers('a', 'ab');
      await fleet.setMembers('a', 'abc');
    }
    await fleet.expectConverged('abc');
    expect(lineageOf(fleet.world.node('a').member.genesis).writers).toHaveLength(3);
  }));

it('refuses a limit below the size of the state', () =>
  inFleet('crdt', async ({ world }) => {
    for (const key of 'wxyz') await world.node('a').propose({ key, value: new Uint8Array(700_000) });
    const lowered = world.node('a').migration.start({ mechanism: 'crdt', config: { maxStateBytes: 2 ** 21 } });
    await expect(lowered).rejects.toThrow(/exceeds the new limit/);
  }));
