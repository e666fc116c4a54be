import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { BROWSERS } from '../../../runtime/web/test/browsers.ts';
import { accessibilityProblems } from '../../../runtime/web/test/chromium.ts';
import { startSubPaths } from '../../../runtime/web/test/sub-path.ts';
import { startForge } from '../src/forge/forge.ts';
import { ForgeClient } from '../src/protocol/forge-client.ts';
import type { Heartbeat } from '../src/protocol/messages.ts';
import { Seals } from '../src/protocol/signing.ts';
import { deploySummary, WEB } from './forge/fixture.ts';

const beat = (nodeId: string, more: Partial<Heartbeat> = {}): Heartbeat => ({
  environment: 'production',
  nodeId,
  instanceId: `${nodeId}-1`,
  epoch: 1,
  priority: 0,
  preferred: false,
  method: 'highest-epoch',
  address: `http://${nodeId}.example:7878`,
  staleAfterMs: 300_000,
  contactIntervalMs: 10_000,
  leadingTerm: null,
  ...more,
});

describe.each(BROWSERS)('the federation view in $name', ({ launch }) => {
  let browser: Browser;
  beforeAll(async () => void (browser = await launch()));
  afterAll(() => browser.close());

  /** Starts a forge on a clock that the test advances, and opens its view. */
  async function open(options: Parameters<Browser['newContext']>[0] = {}) {
    const dataDir = mkdtempSync(join(tmpdir(), 'hypersync-view-'));
    let skippedMs = 0;
    const clock = { now: () => Date.now() + skippedMs };
    const seals = new Seals(['a-seal-for-the-view-test']);
    let forge = await startForge({ host: '127.0.0.1', port: 0, dataDir, seals, clock });
    const client = new ForgeClient({ address: forge.url, seals, clock });
    const context = await browser.newContext(options);
    onTestFinished(async () => {
      await context.close();
      client.close();
      await forge.close();
      rmSync(dataDir, { recursive: true });
    });
    const page = await context.newPage();
    const faults: string[] = [];
    page.on('pageerror', ({ message }) => faults.push(message));
    page.on('console', (message) => message.type() === 'error' && faults.push(message.text()));
    await page.goto(forge.url);
    const elect = async (nodeId: string, more: Partial<Heartbeat> = {}) =>
      (await client.report({ ...beat(nodeId, more), leader: nodeId })).leader.term;
    const restart = async (whileDown: () => Promise<void>) => {
      await forge.close();
      await whileDown();
      forge = await startForge({ host: '127.0.0.1', port: forge.port, dataDir, seals, clock });
    };
    return { page, faults, forge, client, elect, restart, skip: (ms: number) => (skippedMs += ms) };
  }

  const headline = (page: Page) => expect.poll(() => page.textContent('.headline'));
  // One slow response replaces the whole banner until the next, so no part of it can be read only once.
  const reason = (page: Page) => expect.poll(() => page.textContent('.reason'));

  it('follows an election and a failover without a reload', async () => {
    const { page, faults, client, elect, skip } = await open();
    await headline(page).toBe('No agent has reported yet.');
    await client.heartbeat(beat('web-2', { engine: 'unavailable' }));
    await elect('web-1');
    await headline(page).toBe('Node "web-1" leads.');
    await reason(page).toBe('Two nodes are active.');

    skip(200_000);
    await client.heartbeat(beat('web-2'));
    skip(200_000);
    await elect('web-2');
    await headline(page).toBe('Node "web-2" leads.');
    await reason(page).toBe('One node is stale.');
    expect(await page.textContent('tr:has(th:text("web-1")) td')).toBe('stale');
    expect(await page.locator('.timeline .key').allTextContents()).toEqual(['web-1', 'web-2']);
    expect(await page.locator('td:text("became the leader")').allTextContents()).toEqual([
      'Node "web-2" became the leader.',
      'Node "web-1" became the leader.',
    ]);
    expect(faults).toEqual([]);
  });

  it('shows a silent leader as such, also after a restart of the forge, and ends its band', async () => {
    const { page, client, elect, restart, skip } = await open();
    await client.heartbeat(beat('web-2', { staleAfterMs: 1000 }));
    await elect('web-1');
    skip(60_000);
    await headline(page).toBe('The leader "web-1" has stopped polling.');
    expect(Number(await page.getAttribute('.timeline rect', 'width'))).toBeLessThan(500);
    await restart(() => headline(page).toBe('The forge does not respond.'));
    await headline(page).toBe('The leader "web-1" has not been heard since the forge started.');
    const cells = (nodeId: string) => page.locator(`tr:has(th:has-text("${nodeId}")) td`).allTextContents();
    expect((await cells('web-1')).slice(0, 3)).toEqual(['not heard since the forge started', '–', '1 min ago']);
    expect(await cells('web-2')).toContain('stale');
    skip(300_001);
    await headline(page).toBe('No node leads.');
    expect(Number(await page.getAttribute('.timeline rect', 'width'))).toBeLessThan(500);
  });

  it('works below a path of nginx, where it tells a refusal from an outage', async () => {
    const { page, forge, elect } = await open();
    await elect('web-1');
    await using nginx = await startSubPaths({ forge: forge.url });
    await page.goto(`${nginx.url}/forge/`);
    await headline(page).toBe('Node "web-1" leads.');
    await page.setExtraHTTPHeaders({ 'x-forwarded-for': '192.0.2.1' });
    await headline(page).toBe('This forge does not show its status.');
    await forge.close();
    await headline(page).toBe('The forge does not respond.');
  });

  it.each([
    ['light', 1280],
    ['dark', 390],
  ] as const)('shows a split brain and its end accessibly: %s, %i pixels wide', async (colorScheme, width) => {
    const { page, client, elect, skip } = await open({ colorScheme, viewport: { width, height: 900 } });
    const leadingTerm = await elect('web-1');
    await client.heartbeat(beat('web-1', { leadingTerm }));
    await client.heartbeat(beat('web-2', { leadingTerm, ledOffline: { startedMsAgo: 5000, endedMsAgo: 0 } }));
    await headline(page).toBe('The environment has a split brain.');
    await reason(page).toContain('"web-1", "web-2"');
    await expect.poll(() => page.title()).toMatch(/^!/);
    expect(await accessibilityProblems(page)).toEqual([]);

    skip(1000);
    await client.heartbeat(beat('web-2'));
    await headline(page).toBe('Node "web-1" leads.');
    await expect.poll(() => page.locator('td:text("The split brain ended.")').count()).toBe(1);
    expect(await accessibilityProblems(page)).toEqual([]);
  });

  it('switches between environments, and shows what an agent sent as text', async () => {
    const { page, elect } = await open();
    const address = 'http://web-1.example/<img/src=x>';
    await elect('web-1');
    await elect('test-1', { environment: 'staging', address });
    await page.click('nav a:text("staging")');
    await headline(page).toBe('Node "test-1" leads.');
    expect(await page.textContent('main')).toContain(address);
    expect(await page.locator('img').count()).toBe(0);
    await page.evaluate(`location.hash = '#/stagin'`);
    await headline(page).toBe('The forge knows no environment "stagin".');
    expect(await page.locator('main table').count()).toBe(0);
  });

  it('shows engines, containers and deploys as text, and marks the containers of a dead engine', async () => {
    const { page, faults, client, elect } = await open({ viewport: { width: 390, height: 900 } });
    const image = '<img src=x>';
    await elect('web-1', { engine: 'available' });
    const deploys = [deploySummary(1, { image, outcome: 'failed', code: 'HS-2544' })];
    await client.reportWorkload({ ...beat('web-1'), containers: [{ ...WEB, image }], deploys });
    const cells = (title: string) =>
      expect.poll(() => page.locator(`section:has(h2:text("${title}")) td`).allTextContents());
    await cells('Containers').toEqual(['web-1', 'running', image]);
    await cells('Deploys').toEqual(['web', 'failed (HS-2544)', image, 'a', '1']);
    await elect('web-1', { engine: 'unavailable' });
    await cells('Nodes').toContain('unavailable');
    await cells('Containers').toContain('unknown, was running');
    await reason(page).toBe('One node has no working container engine.');
    expect(await accessibilityProblems(page)).toEqual([]);
    expect(faults).toEqual([]);
  });
});
