import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { toUtf8 } from '@hypersync/base';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { commitChange, findGarbage, openStore, readObject, readVersion, storeTree } from '../src/index.ts';
import type { ObjectStore, StoreOptions } from '../src/index.ts';
import { isHeadSwap, relay, startProxy, type Exchange } from './proxy.ts';
import { S3_DOMAIN, startAzurite, startSeaweed, type StoreServer } from './servers.ts';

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

/** Returns a `fetch` that sends every request to a test's store, under the host name in its URL. */
function fetchFrom(endpoint: string) {
  return async (url: URL | string, { method, headers, body }: RequestInit = {}): Promise<Response> => {
    const { host, pathname, search } = new URL(url);
    const all = { ...Object.fromEntries(new Headers(headers)), host };
    const sent = httpRequest(`${endpoint}${pathname}${search}`, { method, headers: all }).end(body ?? undefined);
    const [answer] = (await once(sent, 'response')) as [IncomingMessage];
    const content = await buffer(answer);
    const reply = { status: answer.statusCode ?? 0, headers: { etag: answer.headers.etag ?? '' } };
    return new Response(content.length === 0 ? null : content, reply);
  };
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
    it('stores, lists and signs virtual-hosted URLs', async () => {
      vi.stubGlobal('fetch', fetchFrom(server.endpoint));
      onTestFinished(() => void vi.unstubAllGlobals());
      const store = await openAt({ endpoint: `https://{bucket}.${S3_DOMAIN}` });
      await storeTree(store, [file('a', 'one')], { replace: false });
      expect(await contentOf(store)).toEqual({ a: 'one' });
      expect(await store.list('head')).toMatchObject([{ key: 'head.json' }]);
      expect(await (await fetch(await store.signedUrl('head.json', 60))).text()).toContain('tree-head');
    });
  }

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
