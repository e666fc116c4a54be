import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { text as textOf } from 'node:stream/consumers';
import { createServer as createTlsServer } from 'node:tls';
import { toUtf8 } from '@hypersync/base';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { issueCertificates } from '../../../runtime/network/src/index.ts';
import { serveProxy } from '../../registry-client/test/servers.ts';
import { agentsFor, send } from '../src/http.ts';
import { commitChange, findGarbage, openStore, readObject, readVersion, storeTree } from '../src/index.ts';
import type { ObjectStore, StoreOptions } from '../src/index.ts';
import { isHeadSwap, refuse, relay, startProxy, type Exchange } from './proxy.ts';
import { createLockedBucket, S3_DOMAIN, startAzurite, startSeaweed, type StoreServer } from './servers.ts';

const file = (path: string, text: string) => ({ path, read: () => toUtf8(text) });

async function contentOf(store: ObjectStore): Promise<Record<string, string>> {
  const content: Record<string, string> = {};
  for (const [path, ref] of (await readVersion(store)).files)
    content[path] = Buffer.from(await readObject(store, ref, path)).toString();
  return content;
}

/** Transient failures, which a proxy injects instead of relaying a request. */
const FAULTS: Readonly<Record<string, (exchange: Exchange) => unknown>> = {
  'HTTP 503': ({ response }) => response.writeHead(503).end(),
  'HTTP 429': ({ response }) => response.writeHead(429).end(),
  'a reset connection': ({ response }) => response.destroy(),
  'a truncated body': ({ response }) =>
    response.writeHead(200, { 'content-length': 4, etag: '"1"' }).write('te', () => response.destroy()),
};

const STALLS: typeof FAULTS = {
  'no response': () => {},
  'a stalled body': ({ response }) => response.writeHead(200, { 'content-length': 4, etag: '"1"' }).write('te'),
};

/** Returns the variables with which `host` is reached at a test's store, through a proxy and TLS. */
async function proxiedTo(endpoint: string, host: string) {
  const { authority, nodes } = issueCertificates({ nodes: [{ id: 'store', hosts: [host] }] });
  const { certificate: cert, key } = nodes.get('store')!;
  const front = createTlsServer({ cert, key }, (socket) => {
    pipeline(socket, connect(Number(new URL(endpoint).port), '127.0.0.1'), socket, () => {});
  });
  await once(front.listen(0, '127.0.0.1'), 'listening');
  const proxy = await serveProxy((front.address() as AddressInfo).port);
  const folder = mkdtempSync(join(tmpdir(), 'store-ca-'));
  writeFileSync(join(folder, 'ca.crt'), authority.certificate);
  onTestFinished(async () => {
    front.close();
    await proxy[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true });
  });
  return { HTTPS_PROXY: proxy.address, SSL_CERT_DIR: folder };
}

describe.each([
  ['SeaweedFS', startSeaweed],
  ['Azurite', startAzurite],
])('%s', (_name, start) => {
  let server: StoreServer;
  beforeAll(async () => void (server = await start()));
  afterAll(() => server[Symbol.asyncDispose]());
  const open = (env = {}) => openStore({ location: server.newLocation(), env: { ...server.env, ...env } });
  const openAt = ({ endpoint }: { endpoint: string }, options: Partial<StoreOptions> = {}) =>
    openStore({ location: server.newLocation(), env: server.env, endpoint, ...options });

  if (start === startSeaweed) {
    it('stores, lists and signs virtual-hosted URLs through a proxy', async () => {
      const env = { ...server.env, ...(await proxiedTo(server.endpoint, `registry.${S3_DOMAIN}`)) };
      const store = await openAt({ endpoint: `https://{bucket}.${S3_DOMAIN}` }, { env });
      await storeTree(store, [file('a', 'one')], { replace: false });
      expect(await contentOf(store)).toEqual({ a: 'one' });
      expect(await store.list('head')).toMatchObject([{ key: 'head.json' }]);
      const url = new URL(await store.signedUrl('head.json', 60));
      const request = { method: 'GET', headers: {}, signal: AbortSignal.timeout(20_000) };
      expect(await textOf(await send(agentsFor(env), url, request))).toContain('tree-head');
    });

    it('commits and prunes a tree in a bucket with a default retention', async () => {
      const store = await openAt(server, { location: await createLockedBucket(server) });
      await storeTree(store, [file('a', 'old')], { replace: false });
      const base = await readVersion(store);
      await commitChange(store, base, { write: [file('a', 'new')] });
      await expect(commitChange(store, base, { write: [file('a', 'late')] })).rejects.toMatchObject({
        code: 'HS-1824',
      });
      for (const { key } of await findGarbage(store)) await store.delete(key);
      expect([base.isVersioned, await findGarbage(store), await contentOf(store)]).toEqual([true, [], { a: 'new' }]);
    });
  }

  it('names a proxy that refuses it, without the password', async () => {
    await using proxy = await serveProxy({ refuse: 407 });
    const env = { ...server.env, HTTPS_PROXY: `user:hush@127.0.0.1:${proxy.port}` };
    const store = await openAt({ endpoint: `https://account.${S3_DOMAIN}` }, { env, attempts: 1 });
    const message = expect.stringMatching(/^(?!.*hush).*\(from HTTPS_PROXY\) refused .* 407\.$/) as unknown;
    await expect(store.get('a', 1)).rejects.toMatchObject({ code: 'HS-1821', message });
  });

  it("stores a tree although a lock refuses deletions, and reports the service's reason", async () => {
    await using proxy = await startProxy(server.endpoint, async (exchange) => {
      if (exchange.request.method !== 'DELETE') return relay(exchange);
      refuse(exchange, 409, 'BlobImmutableDueToPolicy', 'It is immutable.\nRequestId:1');
    });
    const store = await openAt(proxy);
    await storeTree(store, [file('a', 'one')], { replace: false });
    await expect(store.delete('head.json')).rejects.toThrow('HTTP 409 BlobImmutableDueToPolicy (It is immutable).');
    expect((await readVersion(store)).isVersioned).toBe(false);
  });

  it('stores, lists, signs and deletes an object', async () => {
    const store = await open();
    await store.put('a/b', toUtf8('text'));
    expect(await store.list('a/')).toEqual([{ key: 'a/b', size: 4 }]);
    await expect(store.get('a/b', 3)).rejects.toMatchObject({ code: 'HS-1008' });
    const url = await store.signedUrl('a/b', 60);
    expect(await (await fetch(url)).text()).toBe('text');
    expect((await fetch(url.replace('a/b', 'a/c'))).status).toBe(403);
    await store.delete('a/b');
    expect(await store.get('a/b', 4)).toBeNull();
  });

  it('reports wrong credentials without printing them', async () => {
    const store = await open({ AWS_SECRET_ACCESS_KEY: 'd3Jvbmc=', AZURE_STORAGE_KEY: 'd3Jvbmc=' });
    const message = expect.not.stringContaining('d3Jvbmc') as unknown;
    await expect(store.get('a', 1)).rejects.toMatchObject({ code: 'HS-1822', message });
  });

  it('keeps the old tree if a commit stops at any step, and a rerun survives pruning', async () => {
    const store = await open();
    await storeTree(store, [file('a', 'old')], { replace: false });
    const base = await readVersion(store);
    const write = [file('a', 'new'), file('b', 'added')];
    for (const fatal of ['upload b', 'upload the index', 'swap the head']) {
      const onStep = (step: string): void => {
        if (step === fatal) throw new Error(step);
      };
      await expect(commitChange(store, base, { write, onStep })).rejects.toThrow(fatal);
      expect(await findGarbage(store)).toEqual([]);
      expect(await contentOf(store)).toEqual({ a: 'old' });
    }
    await commitChange(store, base, { write });
    await expect(commitChange(store, base, { write: [file('a', 'late')] })).rejects.toMatchObject({ code: 'HS-1824' });
    const garbage = await findGarbage(store);
    expect(garbage).toHaveLength(4);
    for (const { key } of garbage) await store.delete(key);
    expect(await contentOf(store)).toEqual({ a: 'new', b: 'added' });
  });

  it('lets exactly one of several concurrent commits win', async () => {
    const store = await open();
    await storeTree(store, [file('a', 'old')], { replace: false });
    const base = await readVersion(store);
    const names = ['1', '2', '3', '4', '5', '6'];
    const results = await Promise.allSettled(
      names.map((name) => commitChange(store, base, { write: [file('a', name)] })),
    );
    const winners = names.filter((_, number) => results[number]?.status === 'fulfilled');
    expect([(await contentOf(store))['a']]).toEqual(winners);
  });

  it.each(Object.entries(FAULTS))('retries a read after %s', async (_fault, inject) => {
    let reads = 0;
    await using proxy = await startProxy(server.endpoint, async (exchange) => {
      await (exchange.request.method === 'GET' && ++reads === 1 ? inject(exchange) : relay(exchange));
    });
    const store = await openAt(proxy);
    await store.put('a', toUtf8('text'));
    expect((await store.get('a', 4))?.bytes).toEqual(toUtf8('text'));
    expect(reads).toBe(2);
  });

  it.each(Object.entries(STALLS))('times out on %s', async (_fault, inject) => {
    await using proxy = await startProxy(server.endpoint, async (exchange) => void inject(exchange));
    const store = await openAt(proxy, { timeoutMs: 200, attempts: 2 });
    const message = expect.stringContaining('timed out') as unknown;
    await expect(store.get('a', 4)).rejects.toMatchObject({ code: 'HS-1821', message });
  });

  it.each([
    [503, 'HS-1821', 2],
    [403, 'HS-1822', 1],
  ])('reports persistent HTTP %i as %s after %i attempts', async (status, code, attempts) => {
    let requests = 0;
    await using proxy = await startProxy(server.endpoint, async ({ response }) => {
      requests++;
      response.writeHead(status).end();
    });
    const store = await openAt(proxy, { attempts: 2 });
    await expect(store.put('a', toUtf8('text'))).rejects.toMatchObject({ code });
    expect(requests).toBe(attempts);
  });

  it('recognizes its own commit after the response was lost', async () => {
    let swaps = 0;
    await using proxy = await startProxy(server.endpoint, async (exchange) => {
      const answer = await exchange.forward();
      if (isHeadSwap(exchange) && ++swaps === 2) exchange.response.destroy();
      else answer();
    });
    const store = await openAt(proxy);
    await storeTree(store, [file('a', 'old')], { replace: false });
    await commitChange(store, await readVersion(store), { write: [file('a', 'new')] });
    expect([swaps, await contentOf(store)]).toEqual([3, { a: 'new' }]);
  });

  it('reports a missing bucket as a refusal', async () => {
    const store = await openAt(server, { location: server.newLocation().replace('//registry', '//absent') });
    await expect(store.get('a', 1)).rejects.toMatchObject({ code: 'HS-1822' });
  });
});
