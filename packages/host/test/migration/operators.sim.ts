import { expect, it } from 'vitest';
import { IN_TIME_MS } from './promises.ts';
import { inWorld } from './world.ts';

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
