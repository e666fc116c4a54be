import { expect, it, vi } from 'vitest';
import { PreflightExchange } from '../../../src/migration/preflight-exchange.ts';
import { inWorld, type World } from '../../../../../../test/world/world.ts';

const FOUR = ['a', 'b', 'c', 'd'];
const OPTIONS = { nodes: FOUR, reporting: true, identity: {} } as const;
const CONSENT = { allowWeaker: true };
const LOST = {
  code: 'HS-2054',
  message: expect.stringMatching(/^Another change won, and this one was not applied\. [^.]*epoch 2[^.]*\.$/),
  hint: expect.not.stringContaining('migrate plan'),
};

const awaitReady = (world: World): Promise<void> =>
  world.waitFor(() => FOUR.every((id) => world.node(id).isReady), 10_000, 'the members are not ready');

function remove(world: World, asked: string, leaving: string): Promise<unknown> {
  const { epoch, migration } = world.node(asked);
  return migration.start({ mechanism: epoch.mechanism, members: epoch.members.filter(({ id }) => id !== leaving) });
}

it.for(['raft', 'crdt'])('%s: the loser of two removals says that another change won', async (mechanism) => {
  await inWorld({ ...OPTIONS, mechanisms: [mechanism] }, async (world) => {
    await awaitReady(world);
    const results = await Promise.allSettled([remove(world, 'a', 'c'), remove(world, 'b', 'd')]);
    expect(results.filter(({ status }) => status === 'rejected')).toMatchObject([{ reason: LOST }]);
  });
});

it('a migration whose epoch a rival ends before the data is inspected says that another change won', () =>
  inWorld({ ...OPTIONS, mechanisms: ['crdt', 'vector-clock'] }, async (world) => {
    await awaitReady(world);
    const { askAll } = PreflightExchange.prototype;
    using spy = vi.spyOn(PreflightExchange.prototype, 'askAll');
    spy.mockImplementationOnce(async function (this: PreflightExchange, ...args) {
      const results = await askAll.apply(this, args);
      await remove(world, 'a', 'd');
      return results;
    });
    await expect(world.node('b').migration.start({ mechanism: 'vector-clock' }, CONSENT)).rejects.toMatchObject(LOST);
  }));

it.for([1, 2, 3])('a migration of crdt that races a removal wins, or says that it has lost (seed %i)', async (seed) => {
  await inWorld({ ...OPTIONS, seed, mechanisms: ['crdt', 'vector-clock'] }, async (world) => {
    await awaitReady(world);
    const migrating = world.node('b').migration.start({ mechanism: 'vector-clock' }, CONSENT);
    const results = await Promise.allSettled([remove(world, 'a', 'd'), migrating]);
    expect(results.filter(({ status }) => status === 'rejected')).toMatchObject([{ reason: { code: 'HS-2054' } }]);
  });
});

it('a plan waits for a mechanism that restarts before the data is inspected', () =>
  inWorld({ ...OPTIONS, mechanisms: ['crdt', 'vector-clock'] }, async (world) => {
    await awaitReady(world);
    const b = world.node('b');
    const { askAll } = PreflightExchange.prototype;
    using spy = vi.spyOn(PreflightExchange.prototype, 'askAll');
    spy.mockImplementationOnce(async function (this: PreflightExchange, ...args) {
      const results = await askAll.apply(this, args);
      void b.restart();
      return results;
    });
    const startedAt = performance.now();
    expect(await b.migration.plan({ mechanism: 'vector-clock' })).toMatchObject({ problem: null });
    expect(performance.now() - startedAt).toBeLessThan(1000);
  }));
