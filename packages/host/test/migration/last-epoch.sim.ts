import { expect, it } from 'vitest';
import { demandLastEpochOnly, IN_TIME_MS } from './guarantees.ts';
import { inWorld } from './world.ts';

const nodes = ['a', 'b', 'c'];
const cluster = { mechanisms: ['raft', 'paxos'], nodes };

it('is kept while a member is missing; then it is dropped, also by who started again and by who missed its end', async () => {
  await inWorld(cluster, async (world) => {
    world.kill('c');
    await world.migrate({ mechanism: 'paxos' }, {});
    await world.demand(() => world.node('b').epoch.number === 2, IN_TIME_MS, 'b does not follow');
    await world.restart('b');
    await world.simulation.pass(2_000);
    expect([world.epochsOf('a'), world.epochsOf('b')]).toEqual([
      [1, 2],
      [1, 2],
    ]);
    await world.restart('a'); // nobody runs the first epoch any more
    await world.restart('c');
    await world.demand(() => world.node('c').epoch.number === 2, IN_TIME_MS, 'c does not follow');
    await demandLastEpochOnly(world, nodes);
  });
});

it('is left alone by a node that was stopped: its folder may be somebody else’s by then', async () => {
  await inWorld(cluster, async (world) => {
    await world.migrate({ mechanism: 'paxos' }, {});
    await world.demand(() => world.node('a').migration.behind.length === 0, IN_TIME_MS, 'the others do not follow');
    await world.node('a').stop({ drainMs: 0 });
    await world.simulation.pass(2_000);
    expect([world.epochsOf('a'), world.epochsOf('b')]).toEqual([[1, 2], [2]]);
  });
});
