import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { BROWSERS } from '../../web/test/browsers.ts';
import { accessibilityProblems } from '../../web/test/chromium.ts';
import { openApi } from '../src/index.ts';
import { FakeUpgrades, statusAt } from '../../host/test/fake-upgrades.ts';
import { catalog, startRunning, tokenFor, type Running } from './running.ts';

const PAGES = ['', 'members', 'mechanism', 'migration', 'governance', 'keys', 'events', 'tiers', 'trust', 'choose'];
/** What a page says in place of data that it is still waiting for. */
const PLACEHOLDER = /not (reported|loaded) [a-z ]*yet\.|are loading\.|Loading …/;

const additionalEvidence = {
  algorithm: 'ecdsa-p256-sha256',
  hsm: true,
  mlDsaKey: 'plugins-ml-dsa-1',
  timestamps: [{ time: '2030-01-01T00:00:00.000Z', authority: '7df2' }],
  logEntries: [{ log: 'https://log.example', logId: 'ab', index: '7', time: null }],
  identity: { issuer: 'https://ci.example', identity: '<b>release.yml</b>' },
};

describe.each(BROWSERS)('the dashboard in $name', ({ name, launch }) => {
  // Firefox takes three times as long, so it leaves out the tests that concern only the node's data.
  const itOnce = name === 'Chromium' ? it : () => {};
  let running: Running;
  let browser: Browser;
  /** The tests share a page, because a new window costs more than most of them. */
  let page: Page;
  /** What the browser has complained about during this test. */
  let faults: string[] = [];
  beforeAll(async () => {
    running = await startRunning({ mechanisms: ['raft', 'paxos'] });
    await running.nodes[0]!.propose({ key: 'color', value: 'red' }, { timeoutMs: 20_000 });
    browser = await launch();
    page = await (await browser.newContext()).newPage();
    page.on('pageerror', ({ message }) => faults.push(message));
    page.on('console', (message) => message.type() === 'error' && faults.push(message.text()));
  });
  afterEach(async () => {
    await page.unrouteAll({ behavior: 'ignoreErrors' });
    for (const tab of page.context().pages()) await (tab === page ? tab.goto('about:blank') : tab.close());
    faults = [];
  });
  /** Opens another tab of the same address. */
  async function openTab(): Promise<Page> {
    const [tab] = await Promise.all([page.waitForEvent('popup'), page.evaluate('void open(location.href)')]);
    return tab;
  }
  afterAll(async () => {
    await browser.close();
    await running[Symbol.asyncDispose]();
  });

  async function open(address = running.apis[0]!.address): Promise<void> {
    await page.goto(address);
    await page.waitForSelector('main');
  }

  // This test comes first, while the browser's cache is empty.
  itOnce('is below 100 kB and makes requests only to the node', async () => {
    const sizes: Promise<number>[] = [];
    const elsewhere: string[] = [];
    const { address } = running.apis[0]!;
    page.on('request', (request) => {
      if (!request.url().startsWith(address)) elsewhere.push(request.url());
    });
    page.on('response', (response) => {
      if (!response.url().includes('/v1/')) sizes.push(response.body().then((body) => body.length));
    });
    await page.goto(address);
    await page.waitForSelector('.measures');
    // A body that is requested after this point would fail when the page closes.
    page.removeAllListeners('response').removeAllListeners('request');
    const total = (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
    expect(total).toBeGreaterThan(10_000);
    expect(total).toBeLessThan(100_000);
    expect(elsewhere).toEqual([]);
  });

  itOnce('shows member reputation, the threat level and forks on the governance page', async () => {
    await open(`${running.apis[0]!.address}#/governance`);
    await page.getByText('No fork has been detected.').waitFor();
    const proof = { offence: 'double-vote', epoch: 1 };
    const offender = { id: 'n9', isMember: false, stake: 500, reputation: 0, uptime: null, weight: 0 };
    await page.route('**/v1/cluster/governance', async (route) => {
      const report = (await (await route.fetch()).json()) as { members: object[] };
      const members = [...report.members, { ...offender, isQuarantined: true, evidence: [proof] }];
      const forks = [{ member: 'n9', ...proof, status: 'resolved' }];
      await route.fulfill({ json: { ...report, members, forks, threat: { level: 'elevated', threshold: 0.75 } } });
    });
    await page.getByRole('row', { name: 'n9 double-vote 1 resolved' }).waitFor();
    expect(await page.innerText('main')).toMatch(/elevated; .* 75%[^]*n9.*500.*quarantined\s+double-vote in epoch 1/);
    expect(faults).toEqual([]);
  });

  itOnce('shows the release of each member, and an upgrade that is in progress, stuck or failed', async () => {
    const fake = new FakeUpgrades();
    running.nodes[0]!.upgrades = fake;
    onTestFinished(() => void (running.nodes[0]!.upgrades = null));
    const reason = 'Node "n2" did not come back.';
    fake.script = [statusAt({ state: 'restarting' }, 'upgraded', 'soaking', 'prepared')];
    await open();
    await page.locator('header.degraded', { hasText: 'release 8 (2030.1) is restarting the members' }).waitFor();
    expect(await page.innerText('main')).toMatch(/n1.*\t8\s*upgraded[^]*n2.*\t7\s*soaking/i);
    fake.script = [statusAt({ state: 'rolling-back', reason, isStuck: true }, 'reverting')];
    await page.locator('header.degraded', { hasText: 'is stuck' }).waitFor();
    fake.script = [statusAt({ state: 'rolled-back', reason }, 'reverted')];
    await page.waitForSelector('header.healthy');
    expect(await page.innerText('main')).toContain(`was rolled back. ${reason}`);
    expect(await accessibilityProblems(page)).toEqual([]);
    expect(faults).toEqual([]);
  });

  it.each([
    ['dark', 390],
    ['light', 1280],
  ] as const)('is accessible on every page: %s, %i pixels wide', async (colorScheme, width) => {
    // Firefox cannot be told a color scheme.
    if (name === 'Chromium') await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 900 });
    await open();
    await page.waitForSelector('.measures');
    for (const path of PAGES) {
      await page.evaluate(`location.hash = '#/${path}'`);
      await page.waitForSelector(`nav a[href="#/${path}"][aria-current=page]`);
      await page.waitForSelector('main > :not(h1)');
      await expect.poll(() => page.textContent('main'), { message: path }).not.toMatch(PLACEHOLDER);
      const complaints = await accessibilityProblems(page);
      expect(complaints, path).toEqual([]);
    }
    expect(faults).toEqual([]);
  });

  it('can be used with the keyboard alone, and shows only the page that its address names', async () => {
    await open();
    await page.waitForSelector('.measures');
    const focused = (): Promise<string> => page.evaluate('document.activeElement.textContent');
    await page.keyboard.press('Tab');
    expect(await focused()).toBe('Skip to content');
    for (let i = 0; i < 3; i++) await page.keyboard.press('Tab');
    expect(await focused()).toBe('Mechanism');
    await page.keyboard.press('Enter');
    await page.waitForSelector('h1:text("Mechanism")');
    await expect.poll(() => page.evaluate('document.activeElement.id')).toBe('content');
    await page.focus('.skip');
    await page.keyboard.press('Enter');
    expect(await page.evaluate('[document.activeElement.id, location.hash]')).toEqual(['content', '#/mechanism']);
    await page.evaluate("location.hash = '#/nothing'");
    await page.waitForSelector('h1:text("Page not found")');
  });

  it('never shows stale data as healthy', async () => {
    await open();
    await page.waitForSelector('header.healthy');
    await page.context().setOffline(true);
    await page.waitForSelector('header.unknown');
    await expect.poll(() => page.textContent('.headline')).toMatch(/^The node has not responded for \d+ s\.$/);
    await expect.poll(() => page.title()).toMatch(/^!/);
    // The page fades, so its opacity is still 1 in the first frame.
    const opacity = () => page.evaluate("Number(getComputedStyle(document.querySelector('main')).opacity)");
    await expect.poll(opacity).toBeLessThan(1);
    await page.context().setOffline(false);
    await page.waitForSelector('header.healthy');
  });

  it('explains a malformed or unknown token, and signs out of every tab', async () => {
    const { host, nodes } = running;
    const listen = '127.0.0.1:0';
    const api = await openApi({ host, catalog, node: nodes[0]!, listen, tokens: [tokenFor('read')] });
    await open(api.address);
    const signIn = async (tab: Page, token: string, outcome: string): Promise<void> => {
      await tab.fill('input[name=token]', token);
      await tab.click('button:text("Sign in")');
      await tab.waitForSelector(outcome);
    };
    await signIn(page, '“secret-read”', '.signin :text("curly quotes")');
    await signIn(page, 'wrong', '.signin :text("unknown or revoked")');
    await signIn(page, ' secret-read ', '.measures');
    const other = await openTab();
    const away = await openTab();
    await away.waitForSelector('.measures');
    await away.goto(`${api.address}/ui/icon.svg`);
    other.once('dialog', (dialog) => void dialog.accept());
    await other.click('button:text("Sign out")');
    await other.waitForSelector('.signin');
    await away.evaluate('history.back()');
    for (const tab of [page, other, away]) {
      await tab.waitForSelector('.signin');
      expect(await tab.evaluate('sessionStorage.length')).toBe(0);
    }
    await api.close();
  });

  it('works in more tabs than the browser has connections to a host', async () => {
    await open();
    for (let i = 0; i < 6; i++) await (await openTab()).waitForSelector('#app:has(header.healthy) .events');
  });

  it('shows the filter of the events while it applies, and does not mix the events of two processes', async () => {
    await open(`${running.apis[0]!.address}#/events`);
    await page.fill('input[type=search]', 'No Such Event');
    await page.check('input[type=checkbox]');
    await page.waitForSelector('output:text-matches("^0 of [1-9]")');
    await page.click('nav a:text("Tiers")');
    await page.click('nav a:text("Events")');
    await page.waitForSelector('.events');
    expect([await page.inputValue('input[type=search]'), await page.isChecked('input[type=checkbox]')]).toEqual([
      '',
      false,
    ]);

    // The restarted node has already numbered more events than the page has seen.
    const event = { at: '2030-01-01T00:00:00.000Z', id: 'new', level: 'info', text: 'Restarted.', facts: {} };
    const events = Array.from({ length: 100 }, (_, i) => ({ ...event, number: i + 1 }));
    await page.route('**/v1/cluster/events*', (route) => {
      const after = Number(new URL(route.request().url()).searchParams.get('after'));
      return route.fulfill({ json: { events: events.slice(after) } });
    });
    await expect.poll(() => page.locator('.events code').allTextContents()).toEqual(events.map(({ id }) => id));
  });

  it('recommends only for the present inputs, names a higher tier, and keeps the reasons open', async () => {
    await open(`${running.apis[0]!.address}#/choose`);
    const nodes = page.getByRole('spinbutton', { name: 'Nodes' });
    await page.click('summary');
    await page.waitForSelector('details[open]');
    const slowNode = Promise.withResolvers<void>();
    await page.route('**/v1/recommendation?nodes=2&*', (route) => slowNode.promise.then(() => route.continue()));
    const lateAnswer = page.waitForResponse('**/v1/recommendation?nodes=2&*');
    await nodes.press('Control+a');
    await nodes.press('2');
    await expect.poll(() => page.locator('.best, details').count()).toBe(0);
    await nodes.press('5');
    await expect.poll(() => page.innerText('main')).toContain('needs the Advanced tier. Your tier is PRO.');
    slowNode.resolve();
    await lateAnswer;
    await page.waitForResponse('**/v1/cluster');
    expect(await page.textContent('.best')).toMatch(/With 25 nodes, .* Your tier is PRO\.$/);
    expect(await page.locator('details[open]').count()).toBe(1);
    await nodes.press('Control+a');
    await nodes.press('Backspace');
    await page.waitForSelector('main:not(:has(.best)) :text("Enter whole numbers")');
  });

  itOnce('stops reading the keys while the cluster has no quorum', async () => {
    await open(`${running.apis[0]!.address}#/keys?key=color`);
    await page.waitForSelector('.value');
    await page.route('**/v1/cluster', async (route) => {
      const cluster = (await (await route.fetch()).json()) as { health: object };
      const health = { ...cluster.health, reason: { kind: 'no-quorum', message: 'There is no quorum.' } };
      await route.fulfill({ json: { ...cluster, health } });
    });
    await page.waitForSelector('main:not(:has(.value, a.key)) :text("The keys cannot be read")');
  });

  itOnce('shows the plugin signers, the tiers, and a comparison of two mechanisms', async () => {
    await open();
    const { sha512 } = running.host.plugin('paxos').entry.tarball;
    await page.click('nav a[href="#/trust"]');
    await page.waitForSelector(`tr:has-text("paxos"):has(code:text-is("key")):has(code[title="${sha512}"])`);
    await page.click('nav a[href="#/tiers"]');
    await page.waitForSelector('th:text("PRO ●")');
    expect(await page.textContent('main .lead')).toMatch(/^Advanced would add .*HotStuff and clusters of any size/);
    expect(await page.locator('tr:has-text("Paxos") .yes').count()).toBe(5);
    await page.click('nav a[href="#/choose"]');
    await page.selectOption('label:has-text("Second") select', 'gossip');
    await page.waitForSelector('table:has(th:text("raft")):has(th:text("gossip")) .better');
  });

  itOnce('shows each plugin’s evidence on the trust page', async () => {
    const raft = running.host.plugin('raft');
    using plugin = vi.spyOn(running.host, 'plugin');
    const paxos = running.host.plugin('paxos');
    plugin.mockImplementation((id) => (id === 'raft' ? { ...raft, additionalEvidence } : paxos));
    await open(`${running.apis[0]!.address}#/trust`);
    const row = page.locator('tr:has-text("ml-dsa-87")');
    await row.waitFor();
    expect(await row.locator('div').allTextContents()).toEqual([
      'ecdsa-p256-sha256, key key (HSM)',
      'ml-dsa-87, key plugins-ml-dsa-1',
      '2030-01-01T00:00:00.000Z, certificate 7df2',
      '7 in https://log.example',
      '<b>release.yml</b>, issued by https://ci.example',
    ]);
    expect(await page.textContent('main')).toContain('vendor’s signed statement');
    expect(await accessibilityProblems(page)).toEqual([]);
  });
});
