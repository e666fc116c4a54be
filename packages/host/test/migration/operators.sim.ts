import { expect, it, vi } from 'vitest';
import { IN_TIME_MS } from './guarantees.ts';
import { inWorld, type World } from './world.ts';

const cluster = { mechanisms: ['raft', 'paxos'], nodes: ['a', 'b', 'c'] };

it('a member whose question was lost with a connection is asked again when it is back', async () => {
  await inWorld(cluster, async (world) => {
    world.onBoundary = (_node, what, about) => {
      if (what !== 'tells c' || about !== 'prepare') return;
      world.onBoundary = () => {};
      world.separate(['c']);
      queueMicrotask(() => world.heal());
    };
    const asked = world.simulation.ms;
    expect((await world.node('a').migration.plan({ mechanism: 'paxos' })).members).toEqual({ a: '', b: '', c: '' });
    expect(world.simulation.ms - asked).toBeLessThan(100);
  });
});

it('a member that was cut off does not say "done" of its own migration when the others have made two of theirs', async () => {
  await inWorld(cluster, async (world) => {
    let ready = 0;
    world.onBoundary = (_node, _what, about) => {
      // The last answer still gets through.
      if (about === 'ready' && ++ready === 2) queueMicrotask(() => world.separate(['a']));
    };
    const [a, b] = [world.node('a'), world.node('b')];
    const lost = a.migration.start({ mechanism: 'paxos' });
    await world.demand(() => a.migration.phase === 'sealing', IN_TIME_MS, 'a does not ask for the end');
    for (let i = 0; i < 2; i++) await b.migration.start({ mechanism: 'raft' });
    world.heal();
    await expect(lost).rejects.toMatchObject({ code: 'HS-2054' });
    expect(a.epoch).toMatchObject({ number: 3, mechanism: 'raft' });
  });
});

it.each([
  ['who may come yet', (world: World) => vi.spyOn(world.node('a'), 'peers', 'get').mockReturnValue([])],
  ['whose answer takes long', (world: World) => vi.spyOn(world.node('c').migration, 'receive').mockReturnValue()],
])('a migration waits no longer than it was told for a member %s, and changes nothing', async (_, hinder) => {
  await inWorld(cluster, async (world) => {
    const a = world.node('a');
    hinder(world);
    const asked = world.simulation.ms;
    await expect(a.migration.start({ mechanism: 'paxos' }, { timeoutMs: 500 })).rejects.toMatchObject({
      code: 'HS-2017',
      message: expect.stringContaining('c did not answer in time'),
    });
    expect(world.simulation.ms - asked).toBeLessThan(510);
    await a.propose({ key: 'color', value: 'blue' });
    expect([a.epoch.number, a.migration.phase]).toEqual([1, 'idle']);
  });
});
