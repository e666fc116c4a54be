// @module-tag slow
import { HyperSyncError } from '@hypersync/base';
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

/** Lets c take a write that need not survive, and returns the number of its record. */
async function writeRecord(fleet: Fleet) {
  await fleet.world.simulation.pass(100);
  const record = fleet.world.node('c').member.records + 1;
  await fleet.write('c');
  await fleet.world.simulation.pass(100);
  return { record, value: fleet.acknowledged.pop()! };
}

/** Restarts c with damage to one record, and waits until these members, if any, are ready. */
async function damage({ world }: Fleet, record: number, ids = 'abc') {
  await world.simulation.pass(100);
  const { records } = world.node('c').member;
  world.kill('c');
  world.oracle.allowDamage();
  world.host('c').directory.damageLogs(records - record + 1);
  world.heal();
  await world.restart('c');
  await ready(world, ids);
}

/** Restarts c with a checkpoint that has lost the entries whose keys start with `prefix`. */
async function damageCheckpoint({ world }: Fleet, prefix: string) {
  await world.simulation.pass(100);
  world.kill('c');
  world.oracle.allowDamage();
  world.host('c').directory.damageCheckpoints((entries) => entries.filter(([key]) => key.startsWith(prefix)));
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

  it.for(['first', 'middle'])('repeats the writes after damage to its %s record, each once', (where) =>
    inCluster(async (fleet) => {
      const { world } = fleet;
      await fleet.write('c', 3);
      await world.simulation.pass(2000);
      world.separate(['c']);
      await fleet.write('c', 3);
      const damaged = await writeRecord(fleet);
      await fleet.write('c', 5);
      await fleet.write('a', 2);
      await damage(fleet, where === 'first' ? 1 : damaged.record);
      await fleet.expectConverged('abc');
      await world.restart('c');
      await fleet.expectConverged('abc');
      const lost = where === 'first' ? [] : [damaged.value];
      const all = [...fleet.acknowledged, damaged.value].filter((value) => !lost.includes(value));
      expect((await fleet.valuesAt('a')).sort()).toEqual(all.sort());
    }),
  );

  it('repeats more writes than one step takes', () =>
    inCluster(async (fleet) => {
      fleet.world.separate(['c']);
      const { record } = await writeRecord(fleet);
      for (let round = 0; round < 11; round++) await Promise.all(Array.from({ length: 100 }, () => fleet.write('c')));
      await damage(fleet, record);
      await fleet.world.simulation.pass(6000);
      const { detail } = await fleet.world.node('c').status();
      expect(detail).not.toHaveProperty('salvaged');
      if (mechanism === 'gossip') expect((await fleet.world.node('a').status()).detail['rumours']).toBe(1100);
      else expect((await fleet.valuesAt('a')).sort()).toEqual(fleet.acknowledged.toSorted());
    }));

  it('takes the same path if a restart of the mechanism finds the damage', () =>
    inCluster(async (fleet) => {
      const { world } = fleet;
      world.separate(['c']);
      await fleet.write('c', 3);
      const { record } = await writeRecord(fleet);
      await fleet.write('c', 3);
      await world.simulation.pass(100);
      const { member } = world.node('c');
      world.oracle.allowDamage();
      world.host('c').directory.damageLogs(member.records - record + 1);
      member.driver.fail(new HyperSyncError('HS-2027', 'A write has failed.'));
      await world.simulation.pass(2000);
      world.heal();
      await ready(world, 'abc');
      await fleet.write('c');
      await fleet.expectConverged('abc');
      expect(world.node('c').epoch.number).toBe(2);
    }));

  it('rejoins if it finds the damage when the next epoch reopens its log', () =>
    inCluster(async (fleet) => {
      const { world } = fleet;
      await fleet.write('c', 6);
      await world.simulation.pass(500);
      world.oracle.allowDamage();
      world.host('c').directory.damageLogs(3);
      await fleet.setMembers('a', 'ac');
      await world.waitFor(() => world.node('c').epoch.number === 3 && world.node('c').isReady, 15_000, 'c is out');
      await fleet.write('c');
      await fleet.expectConverged('ac');
    }));

  if (KEYED.includes(mechanism)) {
    it('repeats an overwrite and a delete, and replaces no newer value', () =>
      inCluster(async (fleet) => {
        const { world } = fleet;
        const put = (id: string, key: string, value: string | null) => world.node(id).propose({ key, value });
        for (const key of ['changed', 'deleted', 'raced']) await put('a', key, 'old');
        await world.simulation.pass(2000);
        world.separate(['c']);
        const { record } = await writeRecord(fleet);
        for (const value of ['interim', 'final']) await put('c', 'changed', value);
        await put('c', 'deleted', null);
        await put('c', 'brief', 'interim');
        await put('c', 'brief', null);
        await put('c', 'raced', 'earlier');
        await world.simulation.pass(1000);
        await put('a', 'raced', 'later');
        await damage(fleet, record);
        await fleet.expectConverged('abc');
        const siblings = mechanism === 'vector-clock' ? ['earlier'] : [];
        expect((await fleet.valuesAt('b')).sort()).toEqual([...siblings, 'final', 'later']);
      }));

    it('waits for an absent member, which may have received a write and deleted it', () =>
      inFleet(
        mechanism,
        async (fleet) => {
          const { world } = fleet;
          await ready(world, 'abcde');
          for (const one of 'ade') for (const other of 'bc') world.cut(one, other);
          const { record } = await writeRecord(fleet);
          await world.node('c').propose({ key: 'gone', value: 'deleted' });
          await world.simulation.pass(2000);
          world.separate(['c']);
          await world.node('b').propose({ key: 'gone', value: null });
          await fleet.write('c');
          world.kill('b');
          await damage(fleet, record, 'acde');
          await world.simulation.pass(20_000);
          expect(await fleet.valuesAt('a')).toEqual([]);
          expect((await world.node('c').status()).detail).toHaveProperty('salvaged');

          await world.restart('b');
          await fleet.expectConverged('abcde');
          expect(await fleet.valuesAt('a')).not.toContain('deleted');
        },
        { ...NETWORKED, nodes: ['a', 'b', 'c', 'd', 'e'], joiners: [] },
      ));
  }

  if (mechanism === 'crdt')
    it('repeats the edits of counters, sets and texts', () =>
      inCluster(async (fleet) => {
        const { world } = fleet;
        const call = async (id: string, name: string, input: object) =>
          (await world.node(id).call(name, input)).output as { value: unknown; context: string };
        const edit = async (name: string, input: object) => {
          const { context } = await call('c', 'object.get', { key: 'text' });
          await call('c', name, { key: 'text', context, ...input });
        };
        await call('c', 'counter.add', { key: 'count', amount: 1 });
        await call('c', 'set.add', { key: 'set', element: 'x' });
        await call('a', 'text.insert', { key: 'text', text: 'one three' });
        await world.simulation.pass(2000);
        world.separate(['c']);
        await call('c', 'counter.add', { key: 'count', amount: 10 });
        const { record } = await writeRecord(fleet);
        for (const key of ['count', 'count', 'fresh']) await call('c', 'counter.add', { key, amount: 100 });
        await call('a', 'counter.add', { key: 'count', amount: 1000 });
        await call('c', 'set.add', { key: 'set', element: 'y' });
        await call('c', 'set.remove', { key: 'set', element: 'x' });
        await edit('text.insert', { index: 4, text: 'twx ' });
        await edit('text.delete', { index: 6, length: 1 });
        await edit('text.insert', { index: 6, text: 'o' });
        await edit('text.delete', { index: 0, length: 1 });
        await edit('text.insert', { index: 0, text: 'O' });
        await damage(fleet, record);
        await fleet.expectConverged('abc');

        const objects = ['count', 'fresh', 'set', 'text'].map((key) => call('b', 'object.get', { key }));
        expect((await Promise.all(objects)).map(({ value }) => value)).toEqual([1211, 100, ['y'], 'One two three']);
      }));

  if (mechanism === 'crdt')
    it('repeats the delete of a counter and the increments to one, whatever another member did meanwhile', () =>
      inCluster(async (fleet) => {
        const { world } = fleet;
        const add = (id: string, key: string, amount: number) => world.node(id).call('counter.add', { key, amount });
        await add('b', 'deleted by c', 10);
        await add('c', 'deleted by b', 10);
        await world.simulation.pass(2000);
        world.separate(['c']);
        const { record } = await writeRecord(fleet);
        for (const id of 'bc') await world.node(id).propose({ key: `deleted by ${id}`, value: null });
        await add('b', 'deleted by c', 1);
        await add('c', 'deleted by b', 2);
        await damage(fleet, record);
        await fleet.expectConverged('abc');
        expect(await fleet.valuesAt('a')).toEqual(['2', '1']);
      }));

  if (mechanism === 'crdt')
    it('repeats the deletion of text whose tombstones it had already collected', () =>
      inCluster(async (fleet) => {
        const { world } = fleet;
        const call = (name: string, input: object) => world.node('c').call(name, input);
        world.separate(['c']);
        await call('text.insert', { key: 'text', text: 'zero ' });
        await world.simulation.pass(10_000);
        await call('text.insert', { key: 'text', text: 'one two three' });
        await call('text.insert', { key: 'whole', text: 'deleted' });
        const { record } = await writeRecord(fleet);
        const { context } = (await call('object.get', { key: 'text' })).output as { context: string };
        await call('text.delete', { key: 'text', context, index: 9, length: 4 });
        await world.node('c').propose({ key: 'whole', value: null });
        await damage(fleet, record);
        await fleet.expectConverged('abc');
        expect(await fleet.valuesAt('a')).toEqual(['zero one three']);
      }));

  if (mechanism === 'vector-clock')
    it.for(['meta', 'k/', 'clock'])('revives no replaced value if a checkpoint has lost %s', (prefix) =>
      inCluster(async (fleet) => {
        const { world } = fleet;
        await world.node('a').propose({ key: 'shared', value: 'old' });
        await world.simulation.pass(2000);
        world.separate(['c']);
        await world.node('c').propose({ key: 'shared', value: null });
        for (const value of ['interim', null]) await world.node('c').propose({ key: 'brief', value });
        for (const value of ['interim', 'final']) await world.node('c').propose({ key: 'changed', value });
        await damageCheckpoint(fleet, prefix);
        await fleet.expectConverged('abc');
        expect(await fleet.valuesAt('a')).toEqual(['final']);
      }),
    );

  if (mechanism === 'merkle-tree')
    it('revives no key whose tombstone is erased while it waits for a member, even after a restart', () =>
      inCluster(async (fleet) => {
        const { world } = fleet;
        world.separate(['c']);
        const { record } = await writeRecord(fleet);
        await world.node('c').propose({ key: 'gone', value: 'deleted' });
        await fleet.write('c');
        await world.simulation.pass(1000);
        await world.node('a').propose({ key: 'gone', value: null });
        await damage(fleet, record, '');
        await world.waitFor(() => world.node('b').epoch.number === 2, 15_000, 'c is out');
        world.cut('b', 'c');
        await world.simulation.pass(30_000);
        expect((await world.node('c').status()).detail).toMatchObject({ tombstones: 0, salvaged: expect.any(Number) });
        await world.restart('c');
        world.heal();
        await fleet.expectConverged('abc');
        expect(await fleet.valuesAt('a')).toEqual(fleet.acknowledged);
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
