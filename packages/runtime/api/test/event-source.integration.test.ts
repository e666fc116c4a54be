import type { Node } from '@hypersync/host';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { launchChromium } from '../../web/test/chromium.ts';
import { openApi, type Api } from '../src/index.ts';
import { catalog, startRunning, type Running } from './running.ts';

let running: Running;
const write = (value: string) => running.nodes[0]!.propose({ key: 'n', value }, { timeoutMs: 20_000 });
const open = (node: Node | null, listen = '127.0.0.1:0'): Promise<Api> =>
  openApi({ host: running.host, catalog, node, listen, tokens: null });

beforeAll(async () => {
  running = await startRunning();
  await write('first');
});
afterAll(() => running[Symbol.asyncDispose]());

it('an EventSource in Chromium misses nothing while its node restarts', async () => {
  const node = running.nodes[0]!;
  const before = await open(node);
  await using browser = await launchChromium();
  const page = await browser.newPage();
  await page.goto(before.address);
  await page.evaluate(`new Promise((resolve) => {
    globalThis.seen = [];
    const source = new EventSource('/v1/decisions?ids=checksum');
    source.addEventListener('decision', ({ data }) => seen.push(JSON.parse(data).value));
    source.addEventListener('gap', () => seen.push('gap'));
    source.onopen = () => resolve();
  })`);
  const sees = (...values: string[]) =>
    vi.waitFor(async () => expect(await page.evaluate('seen')).toEqual(values), 20_000);
  await write('1');
  await sees('1');
  await before.close();
  const refused = page.waitForResponse((response) => response.url().includes('/v1/decisions'));
  const after = await open(null, new URL(before.address).host);
  await node.restart();
  await write('2');
  await refused;
  after.attach(node);
  await write('3');
  await sees('1', '2', '3');
  await after.close();
}, 60_000);
