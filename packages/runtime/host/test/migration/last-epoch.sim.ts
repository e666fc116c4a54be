import { expect, it } from 'vitest';
import { assertOnlyCurrentEpoch, IN_TIME_MS } from './guarantees.ts';
import { inWorld } from '../../../../../test/world/world.ts';

const nodes = ['a', 'b', 'c'];
const cluster = { mechanisms: ['raft', 'paxos'], nodes };

it('the previous epoch is kept while a member lags, then dropped even after a restart or a missed end', async () => {
  await inWorld(cluster, async (world) => {
    world.kill('c');
    await world.migrate({ mechanism: 'paxos' }, {});
    await world.waitFor(() => world.node('b').epoch.number === 2, IN_TIME_MS, 'b does not follow');
    await world.restart('b');
    await world.simulation.pass(2_000);
    expect([world.epochsOf('a'), world.epochsOf('b')]).toEqual([
      [1, 2],
      [1, 2],
    ]);
    await world.restart('a'); // No node runs the first epoch any more.
    await world.restart('c');
    await world.waitFor(() => world.node('c').epoch.number === 2, IN_TIME_MS, 'c does not follow');
    await assertOnlyCurrentEpoch(world, nodes);
  });
});

it('a stopped node does not drop the previous epoch, because another process may own its directory', async () => {
  await inWorld(cluster, async (world) => {
    await world.migrate({ mechanism: 'paxos' }, {});
    await world.waitFor(() => world.node('a').migration.behind.length === 0, IN_TIME_MS, 'the others do not follow');
    await world.node('a').stop({ drainMs: 0 });
    await world.simulation.pass(2_000);
    expect([world.epochsOf('a'), world.epochsOf('b')]).toEqual([[1, 2], [2]]);
  });
});
