import { once } from 'node:events';
// @module-tag slow
import { connect } from 'node:http2';
import { status } from '@grpc/grpc-js';
import { codes } from '@hypersync/base';
import type { Node } from '@hypersync/host';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { startRunning, type Running } from '../../api/test/running.ts';
import * as etcd from '../src/generated/rpc_pb.ts';
import { openEtcdApi } from '../src/index.ts';
import { encode } from '../src/methods.ts';
import { bytes, TestClient, under } from './client.ts';
import { connectRaw, frameOf, RawCall } from './raw-client.ts';

let running: Running;
beforeAll(async () => void (running = await startRunning({ nodes: 1 })));
afterAll(() => running[Symbol.asyncDispose]());

const KEY = { key: bytes('k') };
const STOPPED = { code: status.UNAVAILABLE, details: 'etcdserver: server stopped' };

async function open(node: Node = running.nodes[0]!) {
  const api = await openEtcdApi({ node, listen: '127.0.0.1:0', insecure: true, tokens: null, progressMs: 100 });
  const client = new TestClient(api.address);
  onTestFinished(async () => {
    client[Symbol.dispose]();
    await api.close();
  });
  return { api, client, node };
}

const failureOf = (call: Promise<unknown>): Promise<unknown> => call.catch((error: unknown) => error);

/** Delays the store's requests of one type until `release` is called. */
function holdBack({ store }: Node, type: string) {
  const { promise, resolve: release } = Promise.withResolvers<void>();
  const execute = store.execute.bind(store);
  let held = 0;
  const spy = vi.spyOn(store, 'execute').mockImplementation(async (request, options) => {
    if (request.type === type) await (held++, promise);
    return execute(request, options);
  });
  onTestFinished(() => spy.mockRestore());
  return { held: () => held, release };
}

describe('a cluster that cannot serve the API', () => {
  it.each([['no total order', { mechanisms: ['gossip'] }, 'mechanism "gossip" does not provide. Migrate']])(
    'says what to do if it has %s',
    async (_, options, advice) => {
      await using cluster = await startRunning({ nodes: 1, ...options });
      const { api, client } = await open(cluster.nodes[0]);
      const refusal = { code: status.FAILED_PRECONDITION, details: expect.stringContaining(advice) };
      expect(api.unsupported()?.code).toBe(codes.unsupportedOperation);
      await expect(client.put(KEY)).rejects.toMatchObject(refusal);
      await expect(client.compact({})).rejects.toMatchObject(refusal);
      const { call, failure } = await client.watch();
      call.write({ requestUnion: { case: 'createRequest', value: KEY } });
      expect(await failure).toMatchObject(refusal);
      expect((await client.status({})).errors).toEqual([refusal.details]);
    },
  );

  it('never answers with a missing or falling revision once a migration has ended total order', async () => {
    await using cluster = await startRunning({ mechanisms: ['raft', 'quorum'] });
    const { client, node } = await open(cluster.nodes[0]);
    const revisions = new Set([(await client.put({ ...KEY, value: bytes('v') })).header!.revision]);
    const repeat = async (request: () => Promise<{ header?: etcd.ResponseHeader | undefined }>) => {
      for (;;) revisions.add((await request()).header!.revision);
    };
    const requests = [() => client.put({ ...KEY, value: bytes('v') }), () => client.range(KEY)];
    const failures = requests.map((request) => failureOf(repeat(request)));
    await node.migration.start({ mechanism: 'quorum' }, { allowWeaker: true });
    await Promise.all(failures);
    await expect(client.range(KEY)).rejects.toMatchObject({ code: status.FAILED_PRECONDITION });
    expect(revisions).not.toContain(0n);
    for (const member of cluster.nodes) {
      await expect.poll(() => member.descriptor.id).toBe('quorum');
      const { header } = await (await open(member)).client.status({});
      expect([...revisions].filter((revision) => revision > header!.revision)).toEqual([]);
    }
  });

  it('has no leader while the node waits to be added', async () => {
    await using cluster = await startRunning({ nodes: 2, node: () => ({ joins: true }) });
    const { api, client } = await open(cluster.nodes[0]);
    await expect(client.put(KEY)).rejects.toMatchObject({ details: 'etcdserver: no leader' });
    const probe = async (path: string): Promise<number> => (await fetch(`http://${api.address}${path}`)).status;
    expect([await probe('/livez'), await probe('/readyz'), await probe('/health')]).toEqual([200, 503, 503]);
    expect(await client.status({})).toMatchObject({ leader: 0n, errors: ['etcdserver: no leader'] });
  });
});

describe("a call that breaks gRPC's protocol", () => {
  const key = bytes('invalid');
  const put = frameOf(encode(etcd.PutRequestSchema, { key }));
  const flagged = (flag: number): Buffer => Buffer.concat([Buffer.of(flag), put.subarray(1)]);

  it.each<[string, Record<string, string>, Buffer[], number, status]>([
    ['the method PUT', { ':method': 'PUT' }, [put], 405, status.INTERNAL],
    ['the type of gRPC-Web', { 'content-type': 'application/grpc-web' }, [put], 415, status.INVALID_ARGUMENT],
    ['a malformed timeout', { 'grpc-timeout': 'soon' }, [put], 400, status.INTERNAL],
    ['a second message', {}, [put, put], 200, status.INTERNAL],
    ['compression without an encoding', {}, [flagged(1)], 200, status.INTERNAL],
    ['an unknown flag', { 'grpc-encoding': 'gzip' }, [flagged(2)], 200, status.INTERNAL],
    ['an unknown encoding', { 'grpc-encoding': 'zstd' }, [flagged(1)], 200, status.UNIMPLEMENTED],
  ])('has no effect if it has %s', async (_, headers, frames, httpStatus, code) => {
    const { api, client } = await open();
    const call = new RawCall(connectRaw(api.address), 'KV/Put', headers);
    for (const frame of frames) {
      call.stream.write(frame);
      await client.put(KEY);
    }
    call.stream.end();
    expect(await call.answered).toMatchObject({ ':status': httpStatus, 'grpc-status': String(code) });
    expect((await client.range({ key })).count).toBe(0n);
  });
});

describe('a listener that closes', () => {
  it('tells its clients to leave first, and then completes their writes', async () => {
    const { api, node } = await open();
    const { held, release } = holdBack(node, 'put');
    const session = connectRaw(api.address);
    const call = new RawCall(session, 'KV/Put');
    call.stream.end(frameOf(encode(etcd.PutRequestSchema, KEY)));
    const posted = fetch(`http://${api.address}/v3/kv/put`, { method: 'POST', body: '{"key":"YQ=="}' });
    await expect.poll(held).toBe(2);

    const closed = api.close({ drainMs: 600_000 });
    await once(session, 'goaway');
    release();
    expect((await call.finish(etcd.PutResponseSchema)).code).toBe(status.OK);
    const response = await posted;
    expect([response.status, response.headers.get('connection')]).toEqual([200, 'close']);
    await closed;
  });

  it("ends its watches and pending locks, and keeps a waiter's place in the queue for its retry", async () => {
    const [first, second] = [await open(), await open()];
    const name = bytes('closing');
    const holder = await second.client.lock({ name });
    const { id: lease } = await first.client.grant({ ttl: 600n });
    const waiting = failureOf(first.client.lock({ name, lease }));
    const watch = await first.client.watch(KEY);
    await expect.poll(async () => (await second.client.range(under('closing'))).count).toBe(2n);
    const { kvs } = await second.client.range(under('closing'));
    await first.api.close({ drainMs: 60_000 });
    expect([await waiting, await watch.failure]).toMatchObject([STOPPED, STOPPED]);
    const retried = second.client.lock({ name, lease });
    await second.client.unlock({ key: holder.key });
    const { key } = await retried;
    expect(kvs).toContainEqual((await second.client.range({ key })).kvs[0]);
  });
});

describe('a lock waiter', () => {
  it('leaves the queue when its connection is lost', async () => {
    const { api, client } = await open();
    const name = bytes('lost');
    const count = async () => (await client.range(under('lost'))).count;
    await client.lock({ name });
    const session = connect(`http://${api.address}`);
    const message = encode(etcd.LockRequestSchema, { name });
    session
      .request({ ':method': 'POST', ':path': '/v3lockpb.Lock/Lock', 'content-type': 'application/grpc' })
      .on('error', () => {})
      .end(Buffer.concat([Uint8Array.of(0, 0, 0, 0, message.length), message]));
    await expect.poll(count).toBe(2n);
    session.destroy();
    await expect.poll(count).toBe(1n);
  });

  it('keeps a lock that it holds when it cancels a duplicate request', async () => {
    const { api, client, node } = await open();
    const request = { name: bytes('held'), lease: (await client.grant({ ttl: 600n })).id };
    const { key } = await client.lock(request);
    const [reads, giveUp] = [holdBack(node, 'range'), new AbortController()];
    void failureOf(client.lock(request, giveUp.signal));
    await expect.poll(reads.held).toBe(1);
    giveUp.abort();
    await expect.poll(() => api.metrics()).toContain('{method="Lock",code="CANCELLED"} 1');
    reads.release();
    // A deletion would be proposed before the second of these.
    for (let count = 0; count < 2; count++) await client.put(KEY);
    expect((await client.range({ key })).count).toBe(1n);
  });
});

it('commits the renewals of one stream together, and answers them in order', async () => {
  const { client, node } = await open();
  const ids = await Promise.all(Array.from({ length: 20 }, async () => (await client.grant({ ttl: 600n })).id));
  const renewals = holdBack(node, 'keep-alive');
  const path = '/etcdserverpb.Lease/LeaseKeepAlive';
  const { call, received } = client.stream(path, etcd.LeaseIdSchema, etcd.LeaseResponseSchema);
  for (const id of ids) call.write({ id });
  call.end();
  await expect.poll(renewals.held).toBe(ids.length);
  renewals.release();
  await expect.poll(() => received.map(({ id }) => id)).toEqual(ids);
});

describe('a watch', () => {
  it('is notified of progress while its filter drops every change', async () => {
    const { client } = await open();
    const filters = [etcd.WatchCreateRequest_FilterType.NOPUT];
    const { received } = await client.watch({ ...KEY, filters, progressNotify: true });
    await client.put(KEY);
    // The next notification may have been sent before that put was applied.
    const later = received.length + 1;
    while (received.length <= later) await client.put(KEY);
    expect(received[later]).toMatchObject({ events: [] });
    expect(received[later]!.header!.revision).toBeGreaterThan(received[0]!.header!.revision);
  });

  it('whose client does not read delays no other, and then gets every event', async () => {
    const { api, client } = await open();
    const [slow, prompt] = [await client.watch(under('slow')), await client.watch(under('slow'))];
    slow.call.pause();
    const keys = Array.from({ length: 60 }, (_, at) => `slow/${at}`);
    for (const key of keys) await client.put({ key: bytes(key), value: new Uint8Array(50_000) });
    await expect.poll(prompt.keys).toEqual(keys);
    expect(slow.keys()).toEqual([]);
    slow.call.resume();
    await expect.poll(slow.keys).toEqual(keys);
    for (const { call } of [slow, prompt]) call.cancel();
    await expect.poll(() => api.metrics()).toContain('hypersync_etcd_open_calls{method="Watch"} 0');
  });

  it('can share a connection with hundreds of others, and leaks nothing', async () => {
    const { client, node } = await open();
    const streams = await Promise.all(Array.from({ length: 200 }, () => client.watch({ key: bytes('many') })));
    await client.put({ key: bytes('many') });
    await expect.poll(() => streams.flatMap(({ keys }) => keys())).toHaveLength(200);
    for (const { call } of streams) call.cancel();
    await expect.poll(() => node.store.status?.watches).toBe(0);
  });
});

it('counts calls by method and status, and refuses a request that is missing or malformed', async () => {
  const { api, client } = await open();
  const { header } = await client.put(KEY);
  expect((await client.range(KEY)).header).toEqual(header);
  await failureOf(client.put({}));
  const missing = client.stream('/etcdserverpb.KV/Put', etcd.PutRequestSchema, etcd.PutResponseSchema);
  missing.call.end();
  // The key of a Put is a number in this message, and is read as the length of bytes that do not follow.
  const malformed = client.method('/etcdserverpb.KV/Put', etcd.LeaseIdSchema, etcd.PutResponseSchema);
  for (const failure of [await missing.failure, await failureOf(malformed({ id: 9n }))])
    expect(failure).toMatchObject({ details: expect.stringContaining(codes.protocolViolation) });
  await client.watch(KEY);
  expect(api.metrics().match(/^\w.* [1-9]\d*$/gm)).toEqual([
    'hypersync_etcd_requests_total{method="Range",code="OK"} 1',
    'hypersync_etcd_requests_total{method="Put",code="OK"} 1',
    'hypersync_etcd_requests_total{method="Put",code="INVALID_ARGUMENT"} 3',
    'hypersync_etcd_open_calls{method="Watch"} 1',
  ]);
});
