import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { AccessController, Policy } from '@hypersync/compliance/access';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { BROWSERS } from '../../web/test/browsers.ts';
import { accessibilityProblems } from '../../web/test/chromium.ts';
import { startSubPaths } from '../../web/test/sub-path.ts';
import { openApi, type ApiOptions } from '../src/index.ts';
import { ask, catalog, startRunning, tokenFor, type Running } from './running.ts';

const PATIENT = { timeout: 20_000 };

let running: Running;
let browser: Browser;
let page: Page;

const store = () => running.nodes[0]!.store;
const put = (key: string | Uint8Array, value: string | Uint8Array, lease = 0) =>
  store().execute({ type: 'put', key: Buffer.from(key), value: Buffer.from(value), lease }, { timeoutMs: 20_000 });
const grant = (lease: number) => store().execute({ type: 'grant', lease, ttlSeconds: 600 });
const entryOf = async (key: string | Uint8Array) =>
  (await store().execute({ type: 'range', key: Buffer.from(key) })).entries[0];
const textOf = async (key: string) => Buffer.from((await entryOf(key))!.value).toString();
const press = (label: string) => page.click(`button:text-is("${label}")`);
const shown = (selector: string) => expect.poll(() => page.locator(selector).allTextContents(), PATIENT);

async function visit(query: string, address = running.apis[0]!.address): Promise<void> {
  await page.unrouteAll({ behavior: 'ignoreErrors' });
  await page.goto('about:blank');
  await page.goto(`${address}/#/keys?${query}`);
}

async function save(): Promise<void> {
  await press('Save');
  await page.waitForSelector('.editor', { state: 'detached' });
}

async function apiWith(options: Partial<ApiOptions>) {
  const { host, nodes } = running;
  const api = await openApi({ host, catalog, node: nodes[0]!, listen: '127.0.0.1:0', tokens: null, ...options });
  onTestFinished(() => page.goto('about:blank').then(() => api.close()));
  return api;
}

async function signIn(token: string): Promise<void> {
  await page.fill('input[name=token]', token);
  await press('Sign in');
}

/** Does something that must open a question, and answers it. */
async function answering(answer: 'accept' | 'dismiss', act: () => Promise<unknown>): Promise<void> {
  await Promise.all([page.waitForEvent('dialog').then((dialog) => dialog[answer]()), act()]);
}

describe.each(BROWSERS)('the key editor in $name', ({ name, launch }) => {
  // Firefox takes three times as long, so it leaves out the tests that concern only the node's data.
  const itOnce = name === 'Chromium' ? it : () => {};
  beforeAll(async () => {
    running = await startRunning({ nodes: 1 });
    await put('app/color', 'blue');
    for (const lease of [0xff, 0xa1, 0xb2]) await grant(lease);
    browser = await launch();
    page = await browser.newPage();
  });
  afterAll(async () => {
    await browser.close();
    await running[Symbol.asyncDispose]();
  });

  itOnce('a link opens a key, and the page follows changes by itself', async () => {
    await visit('prefix=app/&key=app/color');
    await shown('.value').toEqual(['blue']);
    await put('app/color', 'green');
    await put('app/size', 'large');
    await shown('.value').toEqual(['green']);
    await shown('tbody th a.key').toEqual(['app/color', 'app/size']);
    await store().execute({ type: 'delete', key: Buffer.from('app/size') });
    await shown('tbody th a.key').toEqual(['app/color']);
  });

  itOnce('a lock shows its holder and waiters, and no other key counts as a contender', async () => {
    await put('jobs/a', 'a registration with the lease of another ID', 0xb2);
    for (const lease of [0xff, 0xb2, 0xa1]) await put(`jobs/${lease.toString(16)}`, '', lease);
    await visit('prefix=app/');
    await shown('#locks a').toEqual(['jobs/ff', 'jobs/b2', 'jobs/a1']);
    await shown('#leases tbody th').toEqual(['255', '161', '178']);
    expect(await accessibilityProblems(page)).toEqual([]);
    await store().execute({ type: 'revoke', lease: 0xff });
    await shown('#locks td:first-of-type').toEqual(['jobs/b2']);
  });

  it('the previous key cannot be changed while the next one is being read', async () => {
    await put('pair/a', 'first');
    await put('pair/b', 'second');
    await visit('prefix=pair/&key=pair/a');
    await shown('.value, tbody th a.key').toEqual(['first', 'pair/a', 'pair/b']);
    const slowNode = Promise.withResolvers<void>();
    await page.route('**/v1/**', (route) => slowNode.promise.then(() => route.continue()));
    await page.click('tbody a.key:has-text("pair/b")');
    await shown('#entry button').toEqual([]);
    slowNode.resolve();
    await page.unrouteAll({ behavior: 'wait' });
    await shown('.value').toEqual(['second']);
  });

  it('a late answer about another key changes neither the page nor what Delete removes', async () => {
    await visit('prefix=pair/');
    const [asked, slowNode] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const isAboutA = (url: URL) => url.searchParams.get('key') === Buffer.from('pair/a').toString('base64url');
    await page.route(isAboutA, (route) => {
      asked.resolve();
      return slowNode.promise.then(() => route.continue());
    });
    await page.click('tbody a.key:has-text("pair/a")');
    await asked.promise;
    await page.click('tbody a.key:has-text("pair/b")');
    await shown('.value').toEqual(['second']);
    const lastAnswer = page.waitForResponse(
      (response) => response.url().includes('permissions') && isAboutA(new URL(response.url())),
    );
    slowNode.resolve();
    await lastAnswer;
    await press('Delete');
    expect(await page.locator('#entry h2, .value, .editor h2').allTextContents()).toEqual([
      'pair/b',
      'second',
      'Delete pair/b?',
    ]);
    await press('Delete the key');
    await shown('tbody th a.key').toEqual(['pair/a']);
    await page.unrouteAll({ behavior: 'wait' });
  });

  it('every way to leave a draft asks first', async () => {
    await put('pair/b', 'second');
    await visit('prefix=pair/');
    await page.click('tbody a.key:has-text("pair/a")');
    await press('Edit');
    await page.locator('textarea').pressSequentially('!');
    const [url, draft] = [page.url(), await page.inputValue('textarea')];
    for (const leave of [
      () => page.click('tbody a.key:has-text("pair/b")'),
      () => page.click('nav a:text("Members")'),
      () => page.evaluate('history.back()'),
      () => press('List keys'),
      () => press('New key'),
      () => press('Cancel'),
      () => page.evaluate('void setTimeout(() => location.reload())'),
    ]) {
      await answering('dismiss', leave);
      await expect.poll(() => page.evaluate('location.href'), { message: String(leave) }).toBe(url);
      expect(await page.inputValue('textarea'), String(leave)).toBe(draft);
    }
    await answering('accept', () => page.click('tbody a.key:has-text("pair/b")'));
    await shown('.value, .editor').toEqual(['second']);
  });

  it('a draft outlives a revoked token, and signing out asks first', async () => {
    const api = await apiWith({ tokens: [tokenFor('write')] });
    await visit('key=pair/a', api.address);
    await signIn('secret-write');
    await press('Edit');
    await page.fill('textarea', 'kept');
    await answering('dismiss', () => press('Sign out'));
    api.changeTokens([tokenFor('admin')]);
    await page.waitForSelector('.signin :text("unknown or revoked")');
    await signIn('secret-admin');
    await save();
    expect(await textOf('pair/a')).toBe('kept');

    await press('Edit');
    await page.fill('textarea', 'not for the next user');
    const [other] = await Promise.all([page.waitForEvent('popup'), page.evaluate('void open(location.href)')]);
    other.once('dialog', (dialog) => void dialog.accept());
    await other.click('button:text("Sign out")');
    await page.waitForSelector('.signin');
    await other.close();
    await signIn('secret-admin');
    await shown('.value, .editor').toEqual(['kept']);
  });

  it.each([
    ['CRLF into an empty value', '', 'a\r\nb\r\n'],
    ['CRLF after LF', 'a\n', 'b\r\nc'],
    ['LF after CRLF', 'a\r\n', 'b\nc'],
    ['one line after CRLF', 'a\r\n', 'b'],
  ])('pasting keeps every line ending: %s', async (_name, stored, pasted) => {
    await put('lines', stored);
    await visit('key=lines');
    await press('Edit');
    await page.evaluate(`addEventListener('copy', (event) => {
    event.clipboardData.setData('text/plain', ${JSON.stringify(pasted)});
    event.preventDefault();
  })`);
    await page.focus('textarea');
    for (const keys of ['Control+a', 'Control+c', 'Control+End', 'Control+v']) await page.keyboard.press(keys);
    await save();
    expect(await textOf('lines')).toBe(stored + pasted);
  });

  it("the user's own write is no conflict, even if its answer is lost", async () => {
    await visit('key=pair/a');
    await press('Edit');
    await page.fill('textarea', 'one');
    await save();
    await press('Edit');
    expect(await page.inputValue('textarea')).toBe('one');
    await page.route('**/v1/values/*', (route) => put('pair/a', 'two').then(() => route.abort()), { times: 1 });
    await page.fill('textarea', 'two');
    await press('Save');
    await page.waitForSelector('.editor :text("may still take effect")');
    await shown('.value, .conflict').toEqual(['two']);
    await page.fill('textarea', 'three');
    await save();
    expect(await textOf('pair/a')).toBe('three');
  });

  it('behind nginx, a key is written below a sub-path, and another sub-path does not get the token', async () => {
    const { address } = await apiWith({ tokens: [tokenFor('write')] });
    await using proxy = await startSubPaths({ one: address, two: address });
    await page.goto(`${proxy.url}/one#/keys?key=pair/a`);
    await signIn('secret-write');
    await press('Edit');
    await page.fill('textarea', 'proxied');
    await save();
    expect(await textOf('pair/a')).toBe('proxied');
    await page.waitForSelector('header.healthy');
    await page.goto(`${proxy.url}/two/`);
    await page.waitForSelector('.signin');
  });

  it('a key is created, edited and deleted, and markup stays text', async () => {
    const [key, value] = ['new/../<img src=x> ?#&%2F+', '\n</textarea><img src=x>\nü '];
    await visit('prefix=new/');
    await press('New key');
    await page.fill('input[name=key]', key);
    await page.fill('textarea', value);
    expect(await accessibilityProblems(page)).toEqual([]);
    await save();
    expect(await textOf(key)).toBe(value);
    await shown('.value').toEqual([value]);
    await page.reload();
    await press('Edit');
    expect(await page.inputValue('textarea')).toBe(value);
    expect(await page.locator('main img').count()).toBe(0);
    await press('Cancel');
    await press('Delete');
    await press('Delete the key');
    await page.waitForSelector('#entry:has-text("The key has no value.")');
    expect(await entryOf(key)).toBeUndefined();
  });

  it.each([
    ['binary data', Uint8Array.of(0xff, 0, 0x0d, 0x0a)],
    ['text with carriage returns', Buffer.from('a\r\nb')],
    ['text with a byte-order mark', Buffer.from('\ufeffa')],
  ])('saving keeps the bytes and the lease of %s', async (_name, bytes) => {
    const key = Uint8Array.of(...Buffer.from('raw/'), 0xff);
    await put(key, bytes, 0xa1);
    const { version } = (await entryOf(key))!;
    await visit('prefix=raw/');
    await page.click('tbody th a.key');
    await press('Edit');
    await save();
    const saved = (await entryOf(key))!;
    expect([[...saved.value], saved.lease, saved.version]).toEqual([[...bytes], 0xa1, version + 1]);
  });

  it('a concurrent change is overwritten or deleted only after the user has acknowledged it', async () => {
    await visit('key=app/color');
    await press('Edit');
    await page.fill('textarea', 'mine');
    await put('app/color', 'theirs');
    await page.waitForSelector('.conflict');
    await press('Save');
    await page.waitForSelector('.editor :text("Nothing was changed")');
    expect(await textOf('app/color')).toBe('theirs');
    await press('Continue anyway');
    await save();
    await shown('.value').toEqual(['mine']);

    await press('Delete');
    await put('app/color', 'theirs');
    await press('Delete the key');
    await page.waitForSelector('.editor :text("Nothing was changed")');

    await press('New key');
    await page.fill('input[name=key]', 'app/color');
    await press('Save');
    await page.waitForSelector('.editor :text("already has a value")');
    expect(await textOf('app/color')).toBe('theirs');
  });

  itOnce('a reader sees no controls, and its write is refused', async () => {
    const api = await apiWith({ tokens: [tokenFor('read')] });
    await visit('key=app/color', api.address);
    await signIn('secret-read');
    await page.waitForSelector('.value');
    await shown('main button').toEqual(['List keys', 'Previous', 'Next']);
    expect((await ask(api, '/v1/values/app/color', { method: 'DELETE', token: 'secret-read' })).status).toBe(403);
  });

  itOnce('under a policy, the controls depend on the key', async () => {
    const rules = [
      { name: 'all', effect: 'allow', actions: ['keys:read'], prefixes: ['app/', 'jobs/'] },
      { name: 'own', effect: 'allow', actions: ['keys:write'], prefixes: ['app/'] },
    ];
    const text = JSON.stringify({ version: 1, principals: { local: { roles: [] } }, rules });
    const { address } = await apiWith({
      policy: new AccessController(await Policy.parse(text, 'policy.yaml'), { audit: null }),
    });
    await visit('key=app/color', address);
    await shown('#entry button').toEqual(['Edit']);
    await visit('key=jobs/a', address);
    await page.waitForSelector('.value');
    await shown('#entry button').toEqual([]);
  });

  it('a page of another origin cannot write', async () => {
    await using other = createServer((_request, response) => response.end('<p>Another site')).listen(0, '127.0.0.1');
    await once(other, 'listening');
    const api = await apiWith({});
    await page.goto(`http://127.0.0.1:${(other.address() as AddressInfo).port}`);
    await page.evaluate(async (address) => {
      const body = JSON.stringify({ key: 'forged', value: 'x' });
      await fetch(`${address}/v1/proposals`, { method: 'POST', mode: 'no-cors', body }).catch(() => null);
      await fetch(`${address}/v1/values/app/color`, { method: 'DELETE' }).catch(() => null);
    }, api.address);
    other.closeAllConnections();
    expect([...api.refusals().keys()]).toContain('HS-2314');
    expect([await entryOf('forged'), await textOf('app/color')]).toEqual([undefined, 'theirs']);
  });

  it('a migration is no conflict; without conditional writes, the form says so and still notices a change', async () => {
    await using other = await startRunning({ mechanisms: ['raft', 'crdt'], nodes: 1 });
    const api = other.apis[0]!;
    const write = (value: string) => ask(api, '/v1/values/k', { method: 'PUT', body: { value } });
    await write('first');
    await visit('key=k', api.address);
    await press('Edit');
    await page.fill('textarea', 'migrated');
    await other.nodes[0]!.migration.start({ mechanism: 'crdt' }, { allowWeaker: true });
    await page.waitForSelector('.editor :text("no conditional writes")');
    await shown('#entry dt, .conflict').toEqual(['Size']);
    await save();
    await shown('.value').toEqual(['migrated']);

    await press('Edit');
    await page.fill('textarea', 'mine');
    await write('theirs');
    await press('Save');
    await page.waitForSelector('.editor :text("Nothing was changed")');
    await press('Continue anyway');
    await save();
    await shown('.value').toEqual(['mine']);
    await page.goto('about:blank');
  });
});
