import { describe, expect, it, vi } from 'vitest';
import { readRange, type Store } from '@hypersync/state';
import { bytes, execute, PATIENCE_MS } from '../../../../../test/world/store-cluster.ts';
import { inWorld, type World, type WorldOptions } from '../../../../../test/world/world.ts';

const KEYS = 1000;
const RANGE = { key: bytes('k'), end: bytes('l') };
const NODES = ['a', 'b', 'c'];
const CLUSTER: WorldOptions = {
  mechanisms: ['raft'],
  nodes: NODES,
  geometry: { bytes: 8192, records: 128 },
};

const storeOn = (world: World, id: string): Store => world.node(id).member.state.machine as Store;

async function fill(world: World): Promise<void> {
  const value = new Uint8Array(200);
  for (let first = 0; first < KEYS; first += 125) {
    const success = Array.from(
      { length: 125 },
      (_, i) => ({ type: 'put', key: bytes(`k${first + i}`), value }) as const,
    );
    await execute(world, 'a', { type: 'txn', compare: [], success, failure: [] });
  }
  for (const id of NODES) await execute(world, id, { type: 'leases' });
}

/** Makes a member's next command stop after its first writes, until the returned function is called. */
function pauseNextCommand(world: World, id: string): () => void {
  const { keyspace } = storeOn(world, id).state;
  const { promise, resolve } = Promise.withResolvers<void>();
  const isolate = keyspace.isolate.bind(keyspace);
  const { end } = keyspace.log;
  keyspace.isolate = function* (command) {
    keyspace.isolate = isolate;
    const work = isolate(command);
    for (;;) {
      const step = work.next();
      if (step.done === true) return step.value;
      yield keyspace.log.end > end ? promise : undefined;
    }
  };
  return resolve;
}

describe('while a delete is paused on the leader', () => {
  it('it keeps its leadership, shows no part of the delete, and answers in order afterwards', () =>
    inWorld(CLUSTER, async (world) => {
      await fill(world);
      const leader = world.node(world.node('a').leader!);
      const before = leader.store.status!;
      const { term } = await leader.status();
      const watch = leader.store.watch(RANGE);
      await watch.next();
      const resume = pauseNextCommand(world, leader.id);
      const done: string[] = [];
      const deleted = execute(world, leader.id, { type: 'delete', ...RANGE }).finally(() => done.push('delete'));
      await world.simulation.pass(100);
      const written = leader.propose({ key: 'z', value: 'v' }, { timeoutMs: PATIENCE_MS });
      const watched = watch.next().finally(() => done.push('watch'));
      await world.simulation.pass(5000);

      expect([done, leader.member.state.isBetweenEntries]).toEqual([[], false]);
      expect(leader.store.status).toMatchObject({ revision: before.revision, keys: KEYS });
      expect(storeOn(world, leader.id).entries()).toHaveLength(KEYS);
      expect(storeOn(world, leader.id).read('k0')).toHaveLength(1);
      expect(() => storeOn(world, leader.id).capture()).toThrow('in the middle of a command');
      expect(await leader.status()).toMatchObject({ term, leader: leader.id });
      expect(NODES.filter((id) => world.node(id).store.status?.keys === 1)).toHaveLength(2);

      resume();
      expect(await deleted).toMatchObject({ deleted: KEYS, revision: before.revision + 1 });
      await written;
      expect((await watched).value).toMatchObject({ changes: { length: KEYS } });
    }));

  it.each(['mechanism', 'process'])(
    'a restart of its %s leads to the same checkpoint as on the others',
    async (what) => {
      await inWorld(CLUSTER, async (world) => {
        await fill(world);
        const leader = world.node('a').leader!;
        const follower = NODES.find((id) => id !== leader)!;
        const resume = pauseNextCommand(world, leader);
        await execute(world, follower, { type: 'delete', ...RANGE });
        await world.simulation.pass(100);
        expect(storeOn(world, leader).isBusy).toBe(true);
        const restarted = what === 'process' ? world.restart(leader) : world.node(leader).restart();
        await world.simulation.pass(100);
        resume();
        await restarted;
        expect(await execute(world, leader, { type: 'range', ...RANGE })).toMatchObject({ entries: [] });
        await world.simulation.pass(1000);
        expect(world.node(leader).checkpoints.at(-1)).toEqual(world.node(follower).checkpoints.at(-1));
      });
    },
  );
});

it('space returns after a delete and a compaction, without a new revision or a loss of history', () =>
  inWorld(CLUSTER, async (world) => {
    const old = { key: bytes('a'), value: bytes('old') };
    await execute(world, 'a', { type: 'put', ...old });
    await fill(world);
    await execute(world, 'a', { type: 'delete', ...RANGE, limit: KEYS - 100 });
    const { revision } = await execute(world, 'a', { type: 'delete', ...RANGE });
    await execute(world, 'a', { type: 'put', key: old.key, value: bytes('new') });
    const { logBytes } = world.node('a').store.status!;
    await execute(world, 'a', { type: 'compact', revision });
    await world.simulation.pass(10_000);
    await world.restart('b');

    expect(await execute(world, 'b', { type: 'range', key: old.key, revision })).toMatchObject({
      entries: [old],
      revision: revision + 1,
    });
    const watch = world.node('b').store.watch({ key: old.key, revision, previous: true });
    await watch.next();
    expect((await watch.next()).value).toMatchObject({ changes: [{ previous: old }] });
    for (const id of NODES) {
      expect(world.node(id).store.status!.logBytes).toBeLessThan(logBytes / 10);
      expect(storeOn(world, id).state.needsCleaning).toBe(false);
    }
  }));

it('a query at an old revision reads a bounded number of records in each step', () =>
  inWorld({ ...CLUSTER, geometry: { bytes: 1 << 20, records: 4096 } }, async (world) => {
    const put = { type: 'put', key: bytes('k'), value: bytes('v') } as const;
    const { revision } = await execute(world, 'a', put);
    await Promise.all(Array.from({ length: KEYS }, () => execute(world, 'a', put)));
    const { keyspace } = storeOn(world, 'a').state;
    const recordAt = vi.spyOn(keyspace, 'recordAt');
    const work = readRange(keyspace, { type: 'range', ...RANGE, revision });
    let step = work.next();
    for (; step.done !== true; step = work.next()) {
      expect(recordAt.mock.calls.length).toBeLessThan(KEYS / 3);
      recordAt.mockClear();
    }
    expect(recordAt.mock.calls.length).toBeLessThan(KEYS / 3);
    expect(step.value.entries).toMatchObject([{ version: 1 }]);
    expect(await execute(world, 'a', { type: 'range', ...RANGE, revision })).toEqual(step.value);
  }));
