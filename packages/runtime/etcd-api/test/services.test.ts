// @module-tag slow
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startRunning, type Running } from '../../api/test/running.ts';
import * as etcd from '../src/generated/rpc_pb.ts';
import { openEtcdApi, type EtcdApi } from '../src/index.ts';
import { bytes, TestClient, text, under } from './client.ts';

let running: Running;
let api: EtcdApi;
let client: TestClient;
beforeAll(async () => {
  running = await startRunning({ mechanisms: ['raft', 'pbft'], nodes: 4 });
  api = await openEtcdApi({
    node: running.nodes[0]!,
    listen: '127.0.0.1:0',
    insecure: true,
    tokens: null,
    progressMs: 100,
  });
  client = new TestClient(api.address);
});
afterAll(async () => {
  client[Symbol.dispose]();
  await api.close();
  await running[Symbol.asyncDispose]();
});

const keysOf = (kvs: readonly etcd.KeyValue[]): string[] => kvs.map(({ key }) => text(key));
const put = (key: string) => client.put({ key: bytes(key) });

describe('results larger than one page of the store', () => {
  const KEYS = ['big/1', 'big/2', 'big/3', 'big/4', 'big/5'];
  const BIG = under('big');
  beforeAll(async () => {
    for (const key of KEYS) await client.put({ key: bytes(key), value: new Uint8Array(800_000) });
  });

  it('are complete, sorted and counted', async () => {
    expect(keysOf((await client.range(BIG)).kvs)).toEqual(KEYS);
    const { kvs, more, count } = await client.range({
      ...BIG,
      limit: 2n,
      sortOrder: etcd.RangeRequest_SortOrder.DESCEND,
    });
    expect([keysOf(kvs), more, count]).toEqual([['big/5', 'big/4'], true, 5n]);
  });

  it('let each operation of a transaction see earlier writes, and reach a watch in fragments', async () => {
    const deleted = { key: bytes('big/2'), rangeEnd: BIG.rangeEnd, prevKv: true };
    const [whole, split] = [await client.watch(deleted), await client.watch({ ...deleted, fragment: true })];
    const read = { request: { case: 'requestRange', value: BIG } } as const;
    const { responses } = await client.txn({
      success: [
        read,
        { request: { case: 'requestPut', value: { key: bytes('big/0') } } },
        read,
        { request: { case: 'requestDeleteRange', value: deleted } },
        read,
      ],
    });
    const listed = responses.map(({ response: { case: kind, value } }) =>
      keysOf(kind === 'responseRange' ? value.kvs : kind === 'responseDeleteRange' ? value.prevKvs : []),
    );
    expect(listed).toEqual([KEYS, [], ['big/0', ...KEYS], KEYS.slice(1), ['big/0', 'big/1']]);
    await expect.poll(() => [whole.keys(), split.keys()]).toEqual([KEYS.slice(1), KEYS.slice(1)]);
    expect(whole.received.slice(1).map(({ fragment }) => fragment)).toEqual([false]);
    expect(split.received.slice(1).map(({ fragment }) => fragment)).toEqual([true, false]);
  });
});

it('answers a progress request after the events before it, and notifies an idle watch', async () => {
  const startRevision = (await put('p/1')).header!.revision;
  const { revision } = (await put('other')).header!;
  const { call, received } = await client.watch({ ...under('p'), startRevision });
  call.write({ requestUnion: { case: 'progressRequest', value: {} } });
  await expect.poll(() => received[2]).toMatchObject({ watchId: -1n, header: { revision } });
  expect(received[1]!.events).toHaveLength(1);
  const idle = await client.watch({ ...under('p'), progressNotify: true });
  await expect.poll(() => idle.received[1]).toMatchObject({ events: [], header: { revision } });
});

it('waits for a future start revision', async () => {
  const { revision } = (await put('f/0')).header!;
  const { keys } = await client.watch({ ...under('f'), startRevision: revision + 3n });
  for (const key of ['f/1', 'f/2', 'f/3']) await put(key);
  await expect.poll(keys).toEqual(['f/3']);
});

it('grants a lock only after a former holder has given up its claim', async () => {
  const { store } = running.nodes[0]!;
  const key = bytes('claimed/9');
  await store.execute({ type: 'grant', lease: 9, ttlSeconds: 600 });
  const { revision } = await store.execute({ type: 'put', key, value: bytes(''), lease: 9 });
  await store.execute({ type: 'keep-alive', lease: 9, claim: { key, fencingToken: revision, isHolder: false } });
  await store.execute({ type: 'revoke', lease: 9 });
  const next = client.lock({ name: bytes('claimed') });
  await expect.poll(() => client.range(under('claimed'))).toMatchObject({ count: 1n });
  expect(await Promise.race([next, sleep(200, 'waits')])).toBe('waits');
  await store.execute({ type: 'revoke', lease: 9, holderStopped: true });
  await client.unlock({ key: (await next).key });
});

it('grants a lock in request order, and removes a waiter that cancels', async () => {
  const name = bytes('lock');
  const contenders = async () => (await client.range(under('lock'))).count;
  const first = await client.lock({ name });
  const giveUp = new AbortController();
  const second = client.lock({ name }, giveUp.signal).catch(() => 'cancelled');
  await expect.poll(contenders).toBe(2n);
  const third = client.lock({ name });
  await expect.poll(contenders).toBe(3n);
  giveUp.abort();
  await expect.poll(contenders).toBe(2n);
  const { header } = await client.unlock({ key: first.key });
  expect([await second, (await third).header!.revision]).toEqual(['cancelled', header!.revision]);
});

it('shows an observer each leader and each of its values', async () => {
  const [name, path] = [bytes('vote'), '/v3electionpb.Election'];
  const campaign = client.method(`${path}/Campaign`, etcd.CampaignRequestSchema, etcd.CampaignResponseSchema);
  const { call, received } = client.stream(`${path}/Observe`, etcd.LeaderRequestSchema, etcd.LeaderResponseSchema);
  call.end({ name });
  const values = () => received.map(({ kv }) => text(kv?.value));
  const leader = (await campaign({ name, value: bytes('a') })).leader!;
  await expect.poll(values).toEqual(['a']);
  const next = campaign({ name, value: bytes('c') });
  await client.method(
    `${path}/Proclaim`,
    etcd.ProclaimRequestSchema,
    etcd.HeaderResponseSchema,
  )({ leader, value: bytes('b') });
  await client.method(`${path}/Resign`, etcd.ResignRequestSchema, etcd.HeaderResponseSchema)({ leader });
  await next;
  await expect.poll(values).toEqual(['a', 'b', 'c']);
});

it('answers every renewal of a stream, with a TTL of 0 for an unknown lease', async () => {
  const { id } = await client.grant({ ttl: 60n });
  const { call, received } = client.stream(
    '/etcdserverpb.Lease/LeaseKeepAlive',
    etcd.LeaseIdSchema,
    etcd.LeaseResponseSchema,
  );
  call.write({ id });
  call.end({ id: -1n });
  expect(await once(call, 'status')).toMatchObject([{ code: 0 }]);
  await expect.poll(() => received.map(({ ttl }) => ttl)).toEqual([60n, 0n]);
});

it('applies each write once and keeps a watch across a change of leader and a migration to pbft', async () => {
  const { keys } = await client.watch(under('m'));
  const written: string[] = [];
  const writeDuring = async (change: Promise<unknown>): Promise<void> => {
    let isDone = false;
    const settled = change.finally(() => (isDone = true));
    for (let isLast = false; !isLast;) {
      isLast = isDone;
      written.push(`m/${written.length}`);
      await put(written.at(-1)!);
    }
    await settled;
  };
  const [node] = running.nodes;
  await writeDuring(running.nodes.find(({ id }) => id === node!.leader)!.restart());
  const { header } = await put('before');
  await writeDuring(node!.migration.start({ mechanism: 'pbft' }));
  expect(node!.descriptor.id).toBe('pbft');
  const { header: after } = await put('after');
  expect(after!.raftTerm).toBeGreaterThan(header!.raftTerm);
  for (const { clusterId } of [header!, after!]) expect(clusterId).toBe(BigInt(`0x${node!.clusterId!.slice(0, 16)}`));
  await expect.poll(keys).toEqual(written);
});

it('reports the change of the compaction revision without its previous value, as etcd does', async () => {
  const key = bytes('compacted');
  await client.put({ key, value: bytes('first') });
  const { revision } = (await client.put({ key, value: bytes('second') })).header!;
  await client.put({ key, value: bytes('third') });
  await client.compact({ revision });
  const { received } = await client.watch({ key, startRevision: revision, prevKv: true });
  const values = () =>
    received.flatMap(({ events }) => events.map(({ kv, prevKv }) => [text(kv?.value), prevKv && text(prevKv.value)]));
  await expect.poll(() => values().length).toBe(2);
  expect(values()).toEqual([
    ['second', undefined],
    ['third', 'second'],
  ]);
});
