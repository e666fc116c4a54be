// @module-tag slow
import { extended, NEW_SESSION, type Position, type SessionToken } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { NETWORKED, ready, startBlank } from '../identity/cluster.ts';
import { inFleet, type Fleet } from './fleet.ts';

const LOST = { code: 'HS-2063' };
const TIMED_OUT = { code: 'HS-2017' };

const inCluster = (scenario: (fleet: Fleet) => Promise<void>, mechanism = 'vector-clock') =>
  inFleet(
    mechanism,
    async (fleet) => {
      await ready(fleet.world, 'abc');
      await scenario(fleet);
    },
    NETWORKED,
  );

async function sessionOfWrite({ world }: Fleet, id: string): Promise<SessionToken> {
  const { position } = await world.node(id).propose({ key: 'color', value: 'blue' });
  return extended(NEW_SESSION, position as Position<'causal'>);
}

it('refuses a session whose write was only on a lost disk, and does so at once the next time', () =>
  inCluster(async (fleet) => {
    const { world } = fleet;
    world.loses = ({ from }) => from === 'c';
    const after = await sessionOfWrite(fleet, 'c');
    await startBlank(world, 'c');
    world.loses = () => false;
    await ready(world, 'abc');

    for (const id of 'abc') await expect(world.node(id).read('color', { after })).rejects.toMatchObject(LOST);
    const write = world.node('a').propose({ key: 'color', value: 'red' }, { after, timeoutMs: 100 });
    await expect(write).rejects.toMatchObject(LOST);
    expect(await fleet.valuesAt('a')).toEqual([]);
  }));

it('waits for a write that another member has, even if its writer is retired and that member is away', () =>
  inCluster(async (fleet) => {
    const { world } = fleet;
    world.loses = ({ from, to }) => from === 'b' || (from === 'c' && to === 'a');
    const after = await sessionOfWrite(fleet, 'c');
    await world.simulation.pass(500);
    world.kill('c');
    await world
      .node('a')
      .migration.start(
        { mechanism: 'vector-clock', members: ['a', 'b'].map((id) => world.member(id)) },
        { allowWeaker: true },
      );

    await expect(world.node('a').read('color', { after })).rejects.toMatchObject(TIMED_OUT);
    world.kill('b');
    await expect(world.node('a').read('color', { after })).rejects.toMatchObject(TIMED_OUT);
    world.loses = () => false;
    await world.restart('b');
    expect((await world.node('a').read('color', { after })).values).toHaveLength(1);
  }));

it.for([
  { epoch: 1, seen: { b: 500 } },
  { epoch: 1, seen: { 'b@2': 1 } },
  { epoch: 7, seen: { b: 1 } },
])('refuses the session %j of a former cluster', (after) =>
  inCluster(async ({ world }) => {
    await expect(world.node('a').read('color', { after })).rejects.toMatchObject(LOST);
  }),
);

it('lets a session of a later epoch wait while no peer answers', () =>
  inCluster(async ({ world }) => {
    for (const id of 'bc') world.kill(id);
    await world.simulation.pass(100);
    const read = world.node('a').read('color', { after: { epoch: 7, seen: {} }, timeoutMs: 1000 });
    await expect(read).rejects.toMatchObject(TIMED_OUT);
  }));

it('does not judge a later write of an active writer by an earlier answer', () =>
  inCluster(async (fleet) => {
    const { world } = fleet;
    await expect(world.node('a').read('color', { after: { epoch: 1, seen: { b: 1 } } })).rejects.toMatchObject(LOST);
    const after = await sessionOfWrite(fleet, 'b');
    expect((await world.node('a').read('color', { after })).values).toHaveLength(1);
  }));

describe.for([
  { mechanism: 'vector-clock', read: 'siblings.get', write: 'siblings.put' },
  { mechanism: 'crdt', read: 'object.get', write: 'register.set' },
])('a context under $mechanism', ({ mechanism, read, write }) => {
  async function contextAt({ world }: Fleet, id: string) {
    const { output } = await world.node(id).call(read, { key: 'color' });
    return (output as { context: string }).context;
  }

  const writeWith = ({ world }: Fleet, id: string, context: string) =>
    world.node(id).call(write, { key: 'color', value: 'red', context });

  it('is refused if it has seen a write that was only on a lost disk, also while others write', () =>
    inCluster(async (fleet) => {
      const { world } = fleet;
      world.loses = ({ from }) => from === 'c';
      await world.node('c').propose({ key: 'color', value: 'blue' });
      const context = await contextAt(fleet, 'c');
      await startBlank(world, 'c');
      world.loses = () => false;
      await ready(world, 'abc');

      const load = { runs: true };
      const writing = (async () => {
        for (; load.runs; await world.simulation.pass(20)) await fleet.write('b');
      })();
      for (const id of 'ac') await expect(writeWith(fleet, id, context)).rejects.toMatchObject(LOST);
      load.runs = false;
      await writing;
      expect(await fleet.valuesAt('a')).not.toContain('red');
      await writeWith(fleet, 'a', await contextAt(fleet, 'a'));
      expect(await fleet.valuesAt('a')).toContain('red');
    }, mechanism));

  it('waits for a write that another member has, whether that member answers or not', () =>
    inCluster(async (fleet) => {
      const { world } = fleet;
      world.node('c').member.isWithdrawn = true;
      await world.node('c').propose({ key: 'color', value: 'blue' });
      const context = await contextAt(fleet, 'c');
      await expect(writeWith(fleet, 'a', context)).rejects.toMatchObject(TIMED_OUT);
      world.kill('c');
      await expect(writeWith(fleet, 'a', context)).rejects.toMatchObject(TIMED_OUT);
      await world.restart('c');
      await writeWith(fleet, 'a', context);
      // A write that has timed out may still take effect.
      expect(new Set(await fleet.valuesAt('a'))).toEqual(new Set(['red']));
    }, mechanism));
});
