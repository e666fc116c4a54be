import { once } from 'node:events';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { get } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LIMITS } from '@hypersync/base';
import type { Node } from '@hypersync/host';
import { freePort } from '@hypersync/network';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { BackgroundProcess } from '../../../../test/harness/process.ts';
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
});

/** Starts nginx with its default settings for proxying, and returns its URL. */
async function startProxy(target: string, folder: string): Promise<string> {
  const address = `127.0.0.1:${await freePort()}`;
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${kind};`);
  await writeFile(
    join(folder, 'nginx.conf'),
    `daemon off; master_process off; pid nginx.pid; events {}
    http { ${temporary.join(' ')} access_log off; server { listen ${address}; location / { proxy_pass ${target}; } } }`,
  );
  const nginx = new BackgroundProcess('nginx', ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'], { stdio: 'ignore' });
  onTestFinished(() => nginx.stop('SIGKILL'));
  await nginx.untilReady(() => fetch(`http://${address}/livez`), { intervalMs: 20 });
  return `http://${address}`;
}

it('an EventSource behind nginx waits for a free stream, and then gets changes and idle progress', async () => {
  const { address } = running.apis[0]!;
  await using folder = await mkdtempDisposable(join(tmpdir(), 'hypersync-nginx-'));
  await using browser = await launchChromium();
  const page = await browser.newPage();
  await page.goto(await startProxy(address, folder.path));
  const others = Array.from({ length: LIMITS.eventReaders }, () =>
    get(`${address}/v1/decisions`).on('error', () => {}),
  );
  await Promise.all(others.map((request) => once(request, 'response')));

  const stateAfterRefusal = await page.evaluate(`new Promise((resolve) => {
    globalThis.seen = [];
    const source = new EventSource('/v1/watch?prefix=n');
    for (const type of ['put', 'progress']) source.addEventListener(type, () => seen.push(type));
    source.onerror = () => resolve(source.readyState === EventSource.CLOSED ? 'closed' : 'reconnecting');
  })`);
  expect(stateAfterRefusal).toBe('reconnecting');
  for (const request of others) request.destroy();

  const sees = (events: string) =>
    vi.waitFor(async () => expect(await page.evaluate('seen.join()')).toContain(events), 30_000);
  await sees('progress');
  await write('proxied');
  await sees('put,progress');
});
