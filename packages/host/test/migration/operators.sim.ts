import { expect, it } from 'vitest';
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
