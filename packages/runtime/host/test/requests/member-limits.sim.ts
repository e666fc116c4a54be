import { codes } from '@hypersync/base';
import { planFor, type MemoryPlan } from '@hypersync/base/memory-plan';
import { prefixRange, type KeyRequest, type TxnRequest } from '@hypersync/kv-model';
import { describe, expect, it } from 'vitest';
import { bytes, execute, PATIENCE_MS } from '../../../../../test/world/store-cluster.ts';
import { AMPLE_PLAN, inWorld, type World, type WorldOptions } from '../../../../../test/world/world.ts';
import { decodePeerMessage, encodePeerMessage } from '../../src/epoch/peer-messages.ts';

const OPTIONS = { timeoutMs: PATIENCE_MS };
/** It allows 6,144 operations in a transaction, 24 MiB of deleted keys and a state of 6 MiB. */
const SMALL_PLAN = planFor(200 * 2 ** 20);

/** Three members, of which `c` has little memory. */
function cluster(mechanism: string, more: Partial<WorldOptions> = {}): WorldOptions {
  const planOf = (host: string): MemoryPlan => (host === 'c' ? SMALL_PLAN : AMPLE_PLAN);
  return { mechanisms: [mechanism], nodes: ['a', 'b', 'c'], reporting: true, planOf, ...more };
}

const txnOf = (success: readonly KeyRequest[]): TxnRequest => ({ type: 'txn', compare: [], success, failure: [] });
const repeated = (request: KeyRequest, times: number): TxnRequest => txnOf(Array(times).fill(request));
const READ: KeyRequest = { type: 'range', key: bytes('none') };
const PUT: KeyRequest = { type: 'put', key: bytes('written'), value: bytes('v') };
/** It has 8,422 operations. */
const LARGE_TXN = txnOf([PUT, repeated(repeated(repeated(READ, 20), 20), 20)]);

const refusalBy = (node: string, code: string = codes.limitExceeded): object => ({
  code,
  message: expect.stringContaining(`the memory limit of node "${node}"`),
});

async function countOf(world: World, prefix: string): Promise<number | undefined> {
  return (await execute(world, 'a', { type: 'range', ...prefixRange(bytes(prefix)), limit: 1, count: true })).count;
}

/** A write passes only after the members have met. */
const meet = (world: World): Promise<unknown> => world.node('a').propose({ key: 'met', value: 'v' }, OPTIONS);

describe('a member with much memory', () => {
  it.each(['raft', 'pbft'])(
    'refuses a transaction that is too large for another member under %s',
    async (mechanism) => {
      await inWorld(cluster(mechanism, { nodes: ['a', 'b', 'c', 'd'] }), async (world) => {
        await meet(world);
        for (const id of ['a', 'b', 'c'])
          await expect(execute(world, id, LARGE_TXN)).rejects.toMatchObject(refusalBy('c'));
        expect(await countOf(world, 'written')).toBe(0);
      });
    },
  );

  it('refuses a range delete that is too large for another member, and takes it in halves', () =>
    inWorld(cluster('raft'), async (world) => {
      for (let batch = 0; batch < 60; batch++) {
        const keyOf = (i: number): Uint8Array => bytes(`k${batch % 2}/${batch}/${i}`.padEnd(4000));
        await execute(world, 'a', txnOf(Array.from({ length: 100 }, (_, i) => ({ ...PUT, key: keyOf(i) }))));
      }
      const remove = (prefix: string): Promise<unknown> =>
        execute(world, 'a', { type: 'delete', ...prefixRange(bytes(prefix)) });
      await expect(remove('k')).rejects.toMatchObject(refusalBy('c'));
      expect(await countOf(world, 'k')).toBe(6000);
      for (const half of ['k0', 'k1']) await remove(half);
      expect(await countOf(world, 'k')).toBe(0);
    }));

  it.each(['crdt', 'merkle-tree', 'quorum', 'vector-clock'])(
    "refuses to grow the state of %s beyond another member's memory",
    async (mechanism) => {
      await inWorld(cluster(mechanism), async (world) => {
        const value = 'v'.repeat(50_000);
        let written = 0;
        const fill = async (): Promise<void> => {
          for (; written < 200; written++) await world.node('a').propose({ key: `k${written}`, value }, OPTIONS);
        };
        await expect(fill()).rejects.toMatchObject(refusalBy('c', codes.stateFull));
        expect(written * value.length).toBeLessThanOrEqual(SMALL_PLAN.stateBytes);
        expect(written * value.length).toBeGreaterThan(0.9 * SMALL_PLAN.stateBytes);
        expect(await world.node('a').stateUsage()).toMatchObject({ quotaBytes: SMALL_PLAN.stateBytes });
      });
    },
  );

  it.each(['crdt', 'merkle-tree', 'quorum', 'vector-clock'])(
    'restores the backup of a full state under %s',
    async (mechanism) => {
      await inWorld(cluster(mechanism), async (world) => {
        const node = world.node('a');
        const fill = async (): Promise<void> => {
          for (let i = 0; i < 200; i++) await node.propose({ key: `k${i}`, value: 'v'.repeat(200_000) }, OPTIONS);
        };
        await expect(fill()).rejects.toMatchObject(refusalBy('c', codes.stateFull));
        const backup = await node.mechanism.save({});
        expect(await node.mechanism.restore(backup, { exact: true })).toMatchObject({
          restored: backup.entries.length,
        });
      });
    },
  );

  it.each(['crdt', 'merkle-tree', 'quorum', 'vector-clock'])(
    'restores a backup whose large values belong to other keys than those of the state under %s',
    async (mechanism) => {
      await inWorld(cluster(mechanism), async (world) => {
        const node = world.node('a');
        const write = async (prefix: string, size: number): Promise<void> => {
          for (let i = 0; i < 28; i++) await node.propose({ key: prefix + i, value: 'v'.repeat(size) }, OPTIONS);
        };
        await write('z', 1);
        await write('a', 200_000);
        const backup = await node.mechanism.save({});
        await write('a', 1);
        await write('z', 200_000);
        expect(await node.mechanism.restore(backup, {})).toMatchObject({ restored: 56 });
        const sizesOf = ({ entries }: typeof backup) => entries.map(({ key, values }) => [key, values[0]!.length]);
        expect(sizesOf(await node.mechanism.save({}))).toEqual(sizesOf(backup));
      });
    },
  );

  it.each(['crdt', 'merkle-tree', 'quorum', 'vector-clock'])(
    'restores the backup of a state that concurrent writes have taken beyond the limit under %s',
    async (mechanism) => {
      await inWorld(cluster(mechanism), async (world) => {
        const node = world.node('a');
        const write = (id: string, key: string): Promise<unknown> =>
          world.node(id).propose({ key, value: 'v'.repeat(200_000) }, OPTIONS);
        for (let i = 0; i < 30; i++) await write('a', `k${i}`);
        await Promise.all(['a', 'b', 'c'].map((id) => write(id, id)));
        await expect(write('a', 'more')).rejects.toMatchObject(refusalBy('c', codes.stateFull));
        const backup = await node.mechanism.save({});
        expect((await node.stateUsage())!.bytes).toBeGreaterThan(SMALL_PLAN.stateBytes);
        expect(await node.mechanism.restore(backup, {})).toMatchObject({ restored: backup.entries.length });
      });
    },
  );

  it.each([
    ['crdt', { maxStateBytes: 2 ** 20 }, 2400, 400],
    ['merkle-tree', { maxStateBytes: 2 ** 20 }, 30, 100_000],
    ['quorum', { maxKeys: 10 }, 11, 1],
    ['quorum', {}, 80, 100_000],
    ['vector-clock', {}, 80, 100_000],
  ])('changes no key for a backup that cannot fit under %s with %j', async (mechanism, config, count, size) => {
    await inWorld(cluster(mechanism, { config }), async (world) => {
      await meet(world);
      const node = world.node('a');
      await node.propose({ key: 'present', value: '100' }, OPTIONS);
      const before = await node.mechanism.save({});
      const entries = Array.from({ length: count }, (_, i) => ({ key: `k${i}`, values: [new Uint8Array(size)] }));
      for (const exact of [true, false])
        await expect(node.mechanism.restore({ ...before, entries }, { exact })).rejects.toMatchObject({
          code: codes.stateFull,
          message: expect.stringContaining('Nothing was restored'),
        });
      expect((await node.mechanism.save({})).entries).toEqual(before.entries);
    });
  });

  it('puts the former keys back if the data types of a backup turn out not to fit', () =>
    inWorld(cluster('crdt', { config: { maxStateBytes: 2 ** 20 } }), async (world) => {
      await meet(world);
      const node = world.node('a');
      for (let i = 0; i < 12; i++) await node.mechanism.call('set.add', { key: 'set', element: `${i}` }, OPTIONS);
      const before = await node.mechanism.save({});
      const set = before.entries.find(({ key }) => key === 'set')!;
      const entries = Array.from({ length: 600 }, (_, i) => ({ ...set, key: `k${i}` }));
      await expect(node.mechanism.restore({ ...before, entries }, { exact: true })).rejects.toThrow('were put back');
      expect((await node.mechanism.save({})).entries).toEqual(before.entries);
    }));

  it('remembers a small member that is down across its own restart', () =>
    inWorld(cluster('raft'), async (world) => {
      await meet(world);
      world.kill('c');
      await world.restart('a');
      await meet(world);
      await expect(execute(world, 'a', LARGE_TXN)).rejects.toMatchObject(refusalBy('c'));
    }));

  it('refuses to move the store into the memory of a small member that is down, unless that member leaves', () =>
    inWorld(cluster('raft', { mechanisms: ['raft', 'quorum'], nodes: ['a', 'b', 'c', 'd'] }), async (world) => {
      for (let i = 0; i < 14; i++) await world.node('a').propose({ key: `k${i}`, value: 'v'.repeat(500_000) }, OPTIONS);
      world.kill('c');
      const problemWith = async (ids: readonly string[]): Promise<string | null> => {
        const target = { mechanism: 'quorum', members: ids.map((id) => world.member(id)) };
        return (await world.node('a').migration.plan(target)).problem;
      };
      expect(await problemWith(['a', 'b', 'c', 'd'])).toContain('the memory limit of node "c"');
      expect(await problemWith(['a', 'b', 'd'])).toBeNull();
    }));

  it('takes the request once the small member has restarted with more memory', () => {
    let plan = SMALL_PLAN;
    return inWorld(cluster('raft', { planOf: (host) => (host === 'c' ? plan : AMPLE_PLAN) }), async (world) => {
      await meet(world);
      await expect(execute(world, 'a', LARGE_TXN)).rejects.toMatchObject(refusalBy('c'));
      plan = AMPLE_PLAN;
      await world.restart('c');
      await world.waitFor(() => world.node('c').isReady, PATIENCE_MS, 'c is not ready');
      await execute(world, 'a', LARGE_TXN);
      expect(await countOf(world, 'written')).toBe(1);
    });
  });

  it('counts a small node only while that is a member', () =>
    inWorld(cluster('raft', { nodes: ['a', 'b', 'd'], joiners: ['c'] }), async (world) => {
      const migrateTo = async (ids: readonly string[], epoch: number): Promise<void> => {
        await world.migrate({ mechanism: 'raft', members: ids.map((id) => world.member(id)) }, OPTIONS);
        await world.waitFor(() => world.node('a').epoch.number === epoch, PATIENCE_MS, 'a is in another epoch');
      };
      await world.join('c');
      await execute(world, 'a', LARGE_TXN);
      await migrateTo(['a', 'b', 'c', 'd'], 2);
      await expect(execute(world, 'a', LARGE_TXN)).rejects.toMatchObject(refusalBy('c'));
      await migrateTo(['a', 'b', 'd'], 3);
      await expect(execute(world, 'a', LARGE_TXN)).resolves.toMatchObject({ succeeded: true });
    }));

  it('learns of a small member that has joined while it was down', () =>
    inWorld(cluster('raft', { nodes: ['a', 'b', 'd'], joiners: ['c'] }), async (world) => {
      await meet(world);
      world.kill('d');
      await world.join('c');
      await world.migrate({ mechanism: 'raft', members: ['a', 'b', 'c', 'd'].map((id) => world.member(id)) }, OPTIONS);
      await world.restart('d');
      const node = world.node('d');
      const hasMet = (): boolean => node.isReady && node.peers.some(({ id, connected }) => id === 'c' && connected);
      await world.waitFor(hasMet, PATIENCE_MS, 'd has not met c');
      await node.propose({ key: 'met', value: 'v' }, OPTIONS);
      await expect(execute(world, 'd', LARGE_TXN)).rejects.toMatchObject(refusalBy('c'));
    }));
});

it('a faulty member that announces no memory cannot have ordinary requests refused', () =>
  inWorld(cluster('pbft', { nodes: ['a', 'b', 'd', 'e'] }), async (world) => {
    const capacity = { limit: 0, transactionOperations: 0, deletionBytes: 0, stateBytes: 0 };
    const forged = encodePeerMessage({ t: 'capacity', capacity, isReply: true });
    world.forge = (sent) =>
      sent.from === 'b' && decodePeerMessage(sent.bytes)?.t === 'capacity' ? forged : sent.bytes;
    await world.restart('b');
    await world.node('b').propose({ key: 'met', value: 'v' }, OPTIONS);
    await expect(execute(world, 'a', LARGE_TXN)).rejects.toMatchObject(refusalBy('b'));
    await execute(world, 'a', txnOf([PUT, repeated(repeated(READ, 50), 50)]));
    expect(await execute(world, 'a', { type: 'delete', ...prefixRange(bytes('w')) })).toMatchObject({ deleted: 1 });
  }));
