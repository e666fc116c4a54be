/** @file The four listeners of a node, within the budget of the lowest memory limit. */
import { LIMITS } from '@hypersync/base';
import { MIN_MEMORY_LIMIT } from '@hypersync/base/memory-limit';
import { planFor } from '@hypersync/base/memory-plan';
import { clientHandler } from '@hypersync/host';
import type { KeyRequest } from '@hypersync/kv-model';
import { connectClient, openClientService } from '@hypersync/network';
import { ClientMemory } from '@hypersync/network/server';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { startRunning, type Running } from '../../api/test/running.ts';
import { openEtcdApi } from '../src/index.ts';
import { bytes, TestClient } from './client.ts';

const LARGE = 900_000;
const memory = new ClientMemory(planFor(MIN_MEMORY_LIMIT));
const opened = new AsyncDisposableStack();
let running: Running;
let addresses: Record<'native' | 'etcd', string>;

beforeAll(async () => {
  running = opened.use(await startRunning({ nodes: 1, api: { memory } }));
  const node = running.nodes[0]!;
  const options = { listen: '127.0.0.1:0', insecure: true, tokens: null, memory } as const;
  const native = await openClientService({ ...options, handler: clientHandler(node) });
  const etcd = await openEtcdApi({ ...options, node });
  for (const listener of [native, etcd]) opened.defer(() => listener.close({ drainMs: 0 }));
  addresses = { native: native.address, etcd: etcd.address };
});
afterAll(() => opened.disposeAsync());
afterEach(async () => {
  const pools = [memory.requests, memory.responses].flatMap(({ small, large }) => [small, large]);
  await expect.poll(() => pools.map(({ used }) => used)).toEqual([0, 0, 0, 0]);
});

/** Aborting the signal cancels a put. */
type Open = (signal: AbortSignal) => {
  put(key: string, size: number): Promise<unknown>;
  get(key: string): Promise<unknown>;
};

async function send(url: string, method: string, body: object | null, signal: AbortSignal): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(url, { method, headers, body: body && JSON.stringify(body), signal });
  const text = await response.text();
  if (!response.ok) throw new Error(`${response.status} ${text}`);
}

const LISTENERS: Record<string, Open> = {
  'the client port'(signal) {
    const connect = () => {
      const connection = connectClient({ addresses: [addresses.native], insecure: true });
      signal.addEventListener('abort', () => connection.close());
      return connection;
    };
    return {
      put: (key, size) => connect().execute({ type: 'put', key: bytes(key), value: new Uint8Array(size) }),
      get: (key) => connect().execute({ type: 'range', key: bytes(key) }),
    };
  },
  'the REST API'(signal) {
    const values = `${running.apis[0]!.address}/v1/values`;
    return {
      put: (key, size) => send(`${values}/${key}`, 'PUT', { value: 'x'.repeat(size) }, signal),
      get: (key) => send(`${values}/${key}`, 'GET', null, signal),
    };
  },
  'the etcd API'(signal) {
    const client = opened.use(new TestClient(addresses.etcd));
    return {
      put: (key, size) => client.put({ key: bytes(key), value: new Uint8Array(size) }, signal),
      get: (key) => client.range({ key: bytes(key) }),
    };
  },
  'the JSON gateway'(signal) {
    const kv = `http://${addresses.etcd}/v3/kv`;
    return {
      put: (key, size) => send(`${kv}/put`, 'POST', { key: btoa(key), value: btoa('x'.repeat(size)) }, signal),
      get: (key) => send(`${kv}/range`, 'POST', { key: btoa(key) }, signal),
    };
  },
};

describe.each(Object.entries(LISTENERS))('%s', (_, open) => {
  function setUp() {
    const cancellation = new AbortController();
    onTestFinished(() => cancellation.abort());
    return { client: open(cancellation.signal), cancellation };
  }

  it.each(['requests', 'responses'] as const)('lets small %s pass a large one that waits', async (share) => {
    const { client } = setUp();
    if (share === 'responses') await client.put('large', LARGE);
    const pool = memory[share].large;
    const taken = pool.open('another client');
    taken.settle(pool.limit);
    const large = share === 'requests' ? client.put('large', LARGE) : client.get('large');
    await expect.poll(() => pool.hasWaiters).toBe(true);
    await client.put('small', 5000);
    await client.get('small');
    taken.release();
    await large;
  });

  it('counts a cancelled request until its work has ended', async () => {
    const { client, cancellation } = setUp();
    const work = Promise.withResolvers<never>();
    using execute = vi.spyOn(running.nodes[0]!.store, 'execute').mockReturnValueOnce(work.promise);
    const put = client.put('large', LARGE);
    await expect.poll(() => execute.mock.calls.length).toBe(1);
    cancellation.abort();
    await expect(put).rejects.toThrow(/abort|cancel|closed/i);
    await setUp().client.put('small', 1);
    expect(memory.requests.large.used).toBeGreaterThanOrEqual(LARGE);
    work.reject(new Error('The work has ended.'));
  });

  it('refuses a request that has no memory to wait', async () => {
    memory.connections.add('another client', LIMITS.quotaBytes);
    onTestFinished(() => memory.connections.free('another client', LIMITS.quotaBytes));
    await expect(setUp().client.put('large', LARGE)).rejects.toThrow(/no memory|too many requests/);
  });
});

describe('a short request with too many items for the memory', () => {
  const REFUSAL = /more operations or JSON items than the node's memory limit of 256 MiB/;
  const items = Array.from({ length: 300_000 }, () => ({}));

  it('is refused by the REST API', async ({ signal }) => {
    const url = `${running.apis[0]!.address}/v1/values/items`;
    await expect(send(url, 'PUT', { value: items }, signal)).rejects.toThrow(REFUSAL);
    await send(url, 'PUT', { value: JSON.stringify(items) }, signal);
  });

  it('is refused by the JSON gateway', async ({ signal }) => {
    await expect(send(`http://${addresses.etcd}/v3/kv/txn`, 'POST', { success: items }, signal)).rejects.toThrow(
      REFUSAL,
    );
  });

  it('is refused by the etcd API', async () => {
    const client = opened.use(new TestClient(addresses.etcd));
    await expect(client.txn({ success: items.slice(0, 80_000) })).rejects.toThrow(REFUSAL);
  });
});

it('refuses a transaction with more operations than the memory allows', async () => {
  const node = running.nodes[0]!;
  const { store, capacities } = node;
  const transactionOperations = { ...memory.plan, node: node.id };
  using _ = vi.spyOn(node, 'capacities', 'get').mockReturnValue({ ...capacities, transactionOperations });
  const txn = (one: KeyRequest): KeyRequest => ({
    type: 'txn',
    compare: [],
    success: Array(24).fill(one),
    failure: [],
  });
  const small = txn(txn({ type: 'range', key: bytes('none') }));
  await store.execute(small);
  await expect(store.execute(txn(small))).rejects.toThrow('at most 12288 operations');
});

it('refuses a response with more keys than the memory allows, and says if its command has taken effect', async () => {
  const node = running.nodes[0]!;
  const tiny = new ClientMemory({ ...memory.plan, responseBytes: 512, responseKeyBytes: 1024 });
  const etcd = await openEtcdApi({ listen: '127.0.0.1:0', insecure: true, tokens: null, memory: tiny, node });
  onTestFinished(() => etcd.close({ drainMs: 0 }));
  const client = opened.use(new TestClient(etcd.address));
  const put = (i: number) => node.store.execute({ type: 'put', key: bytes(`m${i}`), value: new Uint8Array(200) });
  await Promise.all(Array.from({ length: 100 }, (_, i) => put(i)));
  const range = { key: bytes('m'), rangeEnd: bytes('n') };
  await expect(client.range(range)).rejects.toThrow('Read the range in pages');
  expect((await client.range({ ...range, limit: 10n })).kvs).toHaveLength(10);
  const request = { case: 'requestDeleteRange', value: { ...range, prevKv: true } } as const;
  await expect(client.txn({ success: [{ request }] })).rejects.toThrow(/has taken effect.*memory limit/);
});
