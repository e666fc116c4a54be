import { expect, it, vi } from 'vitest';
import { EpochManager } from '../../src/runner/epoch-manager.ts';
import { IN_TIME_MS } from './guarantees.ts';
import { inWorld, type World } from '../../../../../test/world/world.ts';

const cluster = { mechanisms: ['raft', 'paxos'], nodes: ['a', 'b', 'c'] };

it('a prepare request that was lost with a connection is resent after the reconnect', async () => {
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

it('a partitioned coordinator does not report success after the others have migrated twice', async () => {
  await inWorld(cluster, async (world) => {
    let ready = 0;
    world.onBoundary = (_node, _what, about) => {
      // The last answer still gets through.
      if (about === 'ready' && ++ready === 2) queueMicrotask(() => world.separate(['a']));
    };
    const [a, b] = [world.node('a'), world.node('b')];
    const lost = a.migration.start({ mechanism: 'paxos' });
    await world.waitFor(() => a.migration.phase === 'sealing', IN_TIME_MS, 'a does not ask for the end');
    for (let i = 0; i < 2; i++) await b.migration.start({ mechanism: 'raft' });
    world.heal();
    await expect(lost).rejects.toMatchObject({ code: 'HS-2054' });
    expect(a.epoch).toMatchObject({ number: 3, mechanism: 'raft' });
  });
});

it.each([
  ['that has not connected yet', () => vi.spyOn(EpochManager.prototype, 'peers', 'get').mockReturnValue([])],
  ['that does not answer', (world: World) => vi.spyOn(world.node('c').migration, 'receive').mockReturnValue()],
])('a migration times out on a member %s, and changes nothing', async (_, hinder) => {
  await inWorld(cluster, async (world) => {
    const a = world.node('a');
    using _spy = hinder(world);
    const asked = world.simulation.ms;
    await expect(a.migration.start({ mechanism: 'paxos' }, { timeoutMs: 500 })).rejects.toMatchObject({
      code: 'HS-2017',
      message: expect.stringMatching(/did not answer in time: (b, )?c\./),
    });
    expect(world.simulation.ms - asked).toBeLessThan(510);
    await a.propose({ key: 'color', value: 'blue' });
    expect([a.epoch.number, a.migration.phase]).toEqual([1, 'idle']);
  });
});
