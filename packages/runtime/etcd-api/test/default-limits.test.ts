// @module-tag slow
import { LIMITS } from '@hypersync/base';
import { narrowLeaseId } from '@hypersync/kv-model';
import { describe, expect, it } from 'vitest';
import { IS_LONG } from '../../../../test/strict.ts';
import { startRunning } from '../../api/test/running.ts';
import { ORDERED } from '../../../../test/world/mechanisms.ts';
import * as etcd from '../src/generated/rpc_pb.ts';
import { openEtcdApi } from '../src/index.ts';
import { bytes, TestClient, text, under } from './client.ts';

const MIB = 1024 * 1024;
const WIDE = 2n ** 63n - 1n;
const PATIENT = { patience: { attemptMs: 30_000, retries: 1 } };

async function start(mechanisms: readonly string[], nodes: number, settings = {}) {
  const stack = new AsyncDisposableStack();
  const running = stack.use(await startRunning({ mechanisms, nodes, node: () => settings }));
  const node = running.nodes.at(-1)!;
  const api = await openEtcdApi({ node, listen: '127.0.0.1:0', insecure: true, tokens: null });
  stack.defer(() => api.close());
  return Object.assign(stack, { running, node, client: stack.use(new TestClient(api.address)) });
}

const pattern = (size: number) => Buffer.alloc(size, 'abcdefg');
const puts = (count: number, prefix = 'k') =>
  Array.from({ length: count }, (_, i) => ({
    request: { case: 'requestPut', value: { key: bytes(`${prefix}/${i}`) } } as const,
  }));

describe('what a default etcd accepts', () => {
  it.each(IS_LONG ? ORDERED : ['raft', 'pbft'])(
    'is accepted under %s, and reaches every member',
    async (mechanism) => {
      await using cluster = await start([mechanism], 4, PATIENT);
      const { client, running } = cluster;
      const value = pattern(1.5 * MIB - 64);
      await client.grant({ id: WIDE, ttl: 9_000_000_000n });
      const keys = ['big/1', 'big/2', 'big/3'];
      await Promise.all(keys.map((key) => client.put({ key: bytes(key), value, lease: WIDE })));
      const compare = puts(128).map(({ request }) => ({ key: request.value.key }));
      expect((await client.txn({ compare, success: puts(128), failure: puts(128) })).responses).toHaveLength(128);
      const { kvs } = await client.range(under('big'));
      expect(kvs.map((kv) => [text(kv.key), kv.lease, value.equals(kv.value)])).toEqual(
        keys.map((key) => [key, WIDE, true]),
      );
      const reads = running.nodes.map((node) => node.store.execute({ type: 'range', key: bytes('big/3') }));
      for (const { entries } of await Promise.all(reads))
        expect([entries[0]?.lease, entries[0]?.value.length]).toEqual([narrowLeaseId(WIDE), value.length]);
    },
    180_000,
  );

  it('includes every call on a 64-bit lease ID', async () => {
    await using cluster = await start(['raft'], 1, PATIENT);
    const { client } = cluster;
    const lease = (method: string) => `/etcdserverpb.Lease/Lease${method}`;
    const list = client.method(lease('Leases'), etcd.EmptyRequestSchema, etcd.LeaseLeasesResponseSchema);
    const revoke = client.method(lease('Revoke'), etcd.LeaseIdSchema, etcd.HeaderResponseSchema);
    const timeToLive = client.method(
      lease('TimeToLive'),
      etcd.LeaseTimeToLiveRequestSchema,
      etcd.LeaseTimeToLiveResponseSchema,
    );
    const ids = [WIDE, WIDE - 2n ** 53n, 2n ** 53n - 1n, -5n];
    for (const id of ids) expect((await client.grant({ id, ttl: 60n })).id).toBe(id);
    await expect(client.grant({ id: WIDE, ttl: 60n })).rejects.toThrow('lease already exists');
    await expect(client.grant({ ttl: 9_000_000_001n })).rejects.toThrow('too large lease TTL');
    expect((await list({})).leases.map(({ id }) => id)).toEqual(ids);

    const key = bytes('key');
    for (const id of [WIDE - (2n ** 52n - 47n), BigInt(narrowLeaseId(WIDE))]) {
      await expect(revoke({ id })).rejects.toThrow('lease not found');
      await expect(client.put({ key, lease: id })).rejects.toThrow('lease not found');
      expect((await timeToLive({ id })).ttl).toBe(-1n);
    }
    await client.put({ key, lease: WIDE - 2n ** 53n });
    const holds = async (result: etcd.Compare_CompareResult, value: bigint) => {
      const comparison = { key, result, target: etcd.Compare_CompareTarget.LEASE };
      return (await client.txn({ compare: [{ ...comparison, targetUnion: { case: 'lease', value } }] })).succeeded;
    };
    const { EQUAL, GREATER, LESS } = etcd.Compare_CompareResult;
    expect(await Promise.all(ids.map((id) => holds(EQUAL, id)))).toEqual([false, true, false, false]);
    expect(await Promise.all(ids.map((id) => holds(LESS, id)))).toEqual([true, false, false, false]);
    expect(await Promise.all(ids.map((id) => holds(GREATER, id)))).toEqual([false, false, true, true]);

    const long = Array.from({ length: 600 }, (_, i) => `${1000 + i}`.padEnd(4000, 'x'));
    await Promise.all(long.map((name) => client.put({ key: bytes(name), lease: WIDE })));
    expect((await timeToLive({ id: WIDE, keys: true })).keys.map(text)).toEqual(long);
    const watch = await client.watch({ key: bytes(long[0]!), prevKv: true });
    await revoke({ id: WIDE });
    await expect.poll(() => watch.received.at(-1)?.events[0]?.prevKv?.lease).toBe(WIDE);
    watch.call.cancel();
  });

  it('includes leases whose IDs map to the same store ID', async () => {
    await using cluster = await start(['raft'], 1, PATIENT);
    const { client } = cluster;
    const revoke = client.method('/etcdserverpb.Lease/LeaseRevoke', etcd.LeaseIdSchema, etcd.HeaderResponseSchema);
    const ids = [WIDE, WIDE - (2n ** 52n - 47n), WIDE - 2n * (2n ** 52n - 47n), BigInt(narrowLeaseId(WIDE))];
    for (const [i, id] of ids.entries()) {
      await client.grant({ id, ttl: 600n });
      await client.put({ key: bytes(`k/${i}`), lease: id });
    }
    const leases = async () => (await client.range(under('k'))).kvs.map(({ lease }) => lease);
    expect(await leases()).toEqual(ids);
    await revoke({ id: WIDE });
    for (const id of ids.slice(1)) await expect(client.grant({ id, ttl: 60n })).rejects.toThrow('already exists');
    await revoke({ id: ids[2]! });
    expect(await leases()).toEqual([ids[1], ids[3]]);
  });
});

describe('the limits on a request', () => {
  it('refuse what etcd refuses, until the cluster raises them', async () => {
    await using cluster = await start(['raft'], IS_LONG ? 3 : 1, PATIENT);
    const { client, node } = cluster;
    const large = { key: bytes('large'), value: pattern(LIMITS.storeRequestBytes - 64) };
    await expect(client.put({ ...large, value: pattern(1.5 * MIB) })).rejects.toThrow('request is too large');
    await expect(client.txn({ failure: puts(129) })).rejects.toThrow('too many operations');
    const nested = { request: { case: 'requestTxn', value: { success: puts(65, 'n') } } } as const;
    await expect(client.txn({ success: [...puts(63), nested] })).rejects.toThrow('too many operations');

    const store = {
      requestBytes: LIMITS.storeRequestBytes,
      txnOperations: IS_LONG ? LIMITS.txnBranchOperations : 1024,
    };
    await node.migration.start({ mechanism: 'raft', store });
    await expect.poll(() => node.store.limits).toMatchObject(store);
    await Promise.all([client.put(large), client.put(large)]);
    expect(large.value.equals((await client.range({ key: large.key })).kvs[0]!.value)).toBe(true);
    const many = puts(store.txnOperations);
    expect((await client.txn({ success: many })).responses).toHaveLength(many.length);
    await expect(client.txn({ success: [...many.slice(1), many[9]!] })).rejects.toThrow('duplicate key');
  });
});
