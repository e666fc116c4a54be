import { toUtf8 } from '@hypersync/base';
import { AccessController, Policy } from '@hypersync/compliance/access';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { accessibilityProblems, launchChromium } from '../../web/test/chromium.ts';
import { openApi } from '../src/index.ts';
import { catalog, startRunning, type Running } from './running.ts';

const MARKUP = '<img src=x onerror=alert(1)>';

describe('keys in a browser', () => {
  let running: Running;
  let browser: Browser;
  let page: Page;
  const put = (key: string | Uint8Array, value: string | Uint8Array, lease = 0) =>
    running.nodes[0]!.store.execute(
      { type: 'put', key: Buffer.from(key), value: Buffer.from(value), lease },
      { timeoutMs: 20_000 },
    );

  beforeAll(async () => {
    running = await startRunning({ node: () => ({ store: { quotaBytes: 100_000 } }) });
    await Promise.all(Array.from({ length: 60 }, (_, i) => put(`many/${100 + i}`, 'x'.repeat(1400))));
    await running.nodes[0]!.store.execute({ type: 'grant', lease: 77, ttlSeconds: 600 });
    await put(`odd/${MARKUP}\u202e`, `${MARKUP}\n\u001b`, 77);
    await put(Uint8Array.of(...toUtf8('odd/'), 0xff), Uint8Array.of(0xff, 0, 0x3c));
    browser = await launchChromium();
    page = await browser.newPage();
    await page.goto(running.apis[0]!.address);
  });
  afterAll(async () => {
    await browser.close();
    await running[Symbol.asyncDispose]();
  });

  async function filter(prefix: string, extent: string): Promise<void> {
    await page.fill('input[name=prefix]', prefix);
    await page.keyboard.press('Enter');
    await page.waitForSelector(`output:has-text("${extent}")`);
  }

  it('shows the size of the state against its quota', async () => {
    await page.waitForSelector('section:has(meter):has-text("of the quota of 98 KiB is used (85%)") .bad');
    expect(await accessibilityProblems(page)).toEqual([]);
  });

  it('lists a prefix in pages', async () => {
    await page.click('a:text("Browse the keys")');
    await page.waitForSelector('output:has-text("1 to 50 of 62")');
    await filter('many/', '1 to 50 of 60');
    await page.click('button:text("Next")');
    await page.waitForSelector('output:has-text("51 to 60 of 60")');
    expect(await page.locator('tbody th a.key').first().textContent()).toBe('many/150');
    expect(await page.isDisabled('button:text("Next")')).toBe(true);
  });

  it('shows keys and values as text, with hidden characters and bytes escaped', async () => {
    await filter('odd/', '1 to 2 of 2');
    expect(await page.locator('tbody th a.key').allTextContents()).toEqual([`odd/${MARKUP}\\u{202e}`, 'odd/\\xff']);
    await page.locator('tbody th a.key').first().click();
    expect(await page.textContent('.value')).toBe(`${MARKUP}\n\\u{1b}`);
    expect(await page.textContent('#entry .facts')).toMatch(/Version1Lease77, \d+ min of 10 min left/);
    expect(await page.locator('main img').count()).toBe(0);
    expect(await accessibilityProblems(page)).toEqual([]);
    await page.locator('tbody th a.key').last().click();
    await expect.poll(() => page.textContent('.value')).toMatch(/^ff 00 3c +\.\.<$/);
  });

  it('opens at a prefix that its user may read, and offers the others', async () => {
    const rules = [{ name: 'own', effect: 'allow', actions: ['keys:read'], prefixes: ['many/', 'odd/'] }];
    const text = JSON.stringify({ version: 1, principals: { local: { roles: [] } }, rules });
    const policy = new AccessController(await Policy.parse(text, 'policy.yaml'), { audit: null });
    const { host, nodes } = running;
    const api = await openApi({ host, catalog, node: nodes[0]!, listen: '127.0.0.1:0', tokens: null, policy });
    const confined = await browser.newPage();
    onTestFinished(() => confined.close().then(() => api.close()));
    await confined.goto(`${api.address}/#/keys`);
    await confined.waitForSelector('output:has-text("1 to 50 of 60")');
    expect(await confined.inputValue('input[name=prefix]')).toBe('many/');
    expect(await accessibilityProblems(confined)).toEqual([]);
    await confined.click('#readable a:has-text("odd/")');
    await confined.waitForSelector('output:has-text("1 to 2 of 2")');
    expect(await confined.inputValue('input[name=prefix]')).toBe('odd/');
  });

  it('lets an EventSource follow a prefix across a broken connection', async () => {
    await page.evaluate(`
      globalThis.seen = [];
      const source = new EventSource('/v1/watch?prefix=live/');
      source.addEventListener('put', ({ data }) => seen.push(JSON.parse(data).key));
      new Promise((resolve) => source.addEventListener('progress', () => resolve()));
    `);
    await put('live/1', '');
    await expect.poll(() => page.evaluate('seen')).toEqual(['live/1']);
    // Changing the access list closes all streams.
    running.apis[0]!.changeTokens([]);
    await put('live/2', '');
    await expect.poll(() => page.evaluate('seen'), { timeout: 15_000 }).toEqual(['live/1', 'live/2']);
  });
});
