import { LIMITS } from '@hypersync/base';
import type { Node } from '@hypersync/host';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openApi, type Api } from '../src/index.ts';
import { ask, catalog, startRunning, type Running } from './running.ts';

let running: Running;
const write = (value: string) => running.nodes[0]!.propose({ key: 'n', value }, { timeoutMs: 20_000 });
const open = (node: Node | null, listen = '127.0.0.1:0'): Promise<Api> =>
  openApi({ host: running.host, catalog, node, listen, tokens: null });

beforeAll(async () => {
  running = await startRunning();
  await write('first');
});
afterAll(() => running[Symbol.asyncDispose]());

/** Returns the first block of a stream that has an event ID. */
async function firstBlock(query: string, headers: Record<string, string> = {}): Promise<string> {
  const { body } = await fetch(`${running.apis[0]!.address}/v1/decisions${query}`, { headers });
  let text = '';
  for await (const part of body!.pipeThrough(new TextDecoderStream())) {
    text += part;
    const block = /^id: .*?\n\n/ms.exec(text)?.[0];
    if (block !== undefined) return block;
  }
  return text;
}

it.each(['/v1/decisions', '/v1/cluster/events'])('a starting node asks an EventSource on %s to retry', async (path) => {
  const api = await open(null);
  const streamed = await ask(api, path, { headers: { accept: 'text/event-stream' } });
  expect([streamed.status, streamed.text]).toEqual([200, ': HS-2311 Node is not ready\nretry: 1000\n\n']);
  expect((await ask(api, path)).status).toBe(503);
  await api.close();
});

it.each(['1-5000', '7-1', '1-1-00000000', 'not an ID'])('resuming after %j reports a gap', async (id) => {
  expect(await firstBlock('', { 'last-event-id': id })).toContain('event: gap');
});

it('event IDs have checksums on request, and resume without a gap', async () => {
  expect(await firstBlock('')).toMatch(/^id: 1-\d+\n\n$/);
  const block = await firstBlock('?ids=checksum');
  expect(block).toMatch(/^id: 1-\d+-[0-9a-f]{8}\n\n$/);
  expect(await firstBlock(`?ids=checksum&after=${block.slice('id: '.length).trim()}`)).toBe(block);
});

it('a caller over its rate is asked to reconnect only if it wants a stream', async () => {
  const options = { host: running.host, catalog, node: running.nodes[0]!, listen: '127.0.0.1:0' };
  const api = await openApi({ ...options, tokens: [], clock: { now: () => 0 } });
  const watch = () => ask(api, '/v1/watch', { headers: { accept: 'text/event-stream' } });
  // Failed authentications exhaust a rate soonest. Until then, the refusal is final.
  expect((await watch()).status).toBe(401);
  await expect.poll(async () => (await ask(api, '/v1/watch')).status, { interval: 1 }).toBe(429);
  expect(await watch()).toMatchObject({ status: 200, text: ': HS-2305 Too many requests\nretry: 3000\n\n' });
  await api.close();
});

it('a watch whose first previous value has been reclaimed is refused before it opens', async () => {
  await using single = await startRunning({ nodes: 1 });
  const { store } = single.nodes[0]!;
  const put = (key: string, bytes: number) =>
    store.execute({ type: 'put', key: Buffer.from(key), value: Buffer.alloc(bytes) });
  const statusOf = async (query: string): Promise<number> => {
    const { status, body } = await fetch(`${single.apis[0]!.address}/v1/watch?${query}`, {
      headers: { accept: 'text/event-stream' },
    });
    await body!.cancel();
    return status;
  };
  // A small value would be kept. The later ones seal its segment.
  await put('a', LIMITS.proposalBytes / 2);
  for (let i = 0; i < 20; i++) await put('filler', LIMITS.proposalBytes / 2);
  const { revision } = await put('a', 1);
  await store.execute({ type: 'compact', revision });

  await expect.poll(() => statusOf(`prefix=a&previous=true&revision=${revision}`), { timeout: 30_000 }).toBe(410);
  expect(await statusOf(`prefix=a&revision=${revision}`)).toBe(200);
  expect(await statusOf(`prefix=b&previous=true&revision=${revision}`)).toBe(200);
  expect(await statusOf(`prefix=a&previous=true&revision=${revision + 1}`)).toBe(200);
  await expect.poll(() => store.status!.watches).toBe(0);
});
