import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { accessibilityProblems, launchChromium } from '../../web/test/chromium.ts';
import { openApi } from '../src/index.ts';
import { FakeUpgrades, statusAt } from '../../host/test/fake-upgrades.ts';
import { catalog, startRunning, tokenFor, type Running } from './running.ts';

const PAGES = ['', 'members', 'mechanism', 'migration', 'governance', 'keys', 'events', 'tiers', 'trust', 'choose'];
/** What a page says in place of data that it is still waiting for. */
const PLACEHOLDER = /not (reported|loaded) [a-z ]*yet\.|are loading\.|Loading …/;

/** Tests the dashboard in a real browser. */
describe('the dashboard', () => {
  let running: Running;
  let browser: Browser;
  beforeAll(async () => {
    running = await startRunning({ mechanisms: ['raft', 'paxos'] });
    await running.nodes[0]!.propose({ key: 'color', value: 'red' }, { timeoutMs: 20_000 });
    browser = await launchChromium();
  });
  afterAll(async () => {
    await browser.close();
    await running[Symbol.asyncDispose]();
  });

  /** Opens the dashboard; anything that the browser complains about fails the test. */
  async function open(
    options: Parameters<Browser['newContext']>[0] = {},
    address = running.apis[0]!.address,
  ): Promise<{ page: Page; context: BrowserContext; faults: string[] }> {
    const context = await browser.newContext(options);
    const page = await context.newPage();
    const faults: string[] = [];
    page.on('pageerror', ({ message }) => faults.push(message));
    page.on('console', (message) => message.type() === 'error' && faults.push(message.text()));
    await page.goto(address);
    await page.waitForSelector('main');
    return { page, context, faults };
  }

  it('shows member reputation, the threat level and forks on the governance page', async () => {
    const { page, context, faults } = await open({}, `${running.apis[0]!.address}#/governance`);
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
    await page.unrouteAll({ behavior: 'ignoreErrors' });
    await context.close();
  });

  it('shows the release of each member, and an upgrade that is in progress, stuck or failed', async () => {
    const fake = new FakeUpgrades();
    running.nodes[0]!.upgrades = fake;
    onTestFinished(() => void (running.nodes[0]!.upgrades = null));
    const reason = 'Node "n2" did not come back.';
    fake.script = [statusAt({ state: 'restarting' }, 'upgraded', 'soaking', 'prepared')];
    const { page, context, faults } = await open();
    await page.locator('header.degraded', { hasText: 'release 8 (2030.1) is restarting the members' }).waitFor();
    expect(await page.innerText('main')).toMatch(/n1.*\t8\s*upgraded[^]*n2.*\t7\s*soaking/i);
    fake.script = [statusAt({ state: 'rolling-back', reason, isStuck: true }, 'reverting')];
    await page.locator('header.degraded', { hasText: 'is stuck' }).waitFor();
    fake.script = [statusAt({ state: 'rolled-back', reason }, 'reverted')];
    await page.waitForSelector('header.healthy');
    expect(await page.innerText('main')).toContain(`was rolled back. ${reason}`);
    expect(await accessibilityProblems(page)).toEqual([]);
    expect(faults).toEqual([]);
    await context.close();
  });

  it('is below 100 kB and makes requests only to the node', async () => {
    const context = await browser.newContext();
    const page = await context.newPage();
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
    // A body that is requested after this point would fail when the context closes.
    page.removeAllListeners('response');
    const total = (await Promise.all(sizes)).reduce((sum, size) => sum + size, 0);
    expect(total).toBeGreaterThan(10_000);
    expect(total).toBeLessThan(100_000);
    expect(elsewhere).toEqual([]);
    await context.close();
  });

  it.each([
    ['light', 1280],
    ['dark', 390],
  ] as const)('is accessible on every page: %s, %i pixels wide', async (colorScheme, width) => {
    const { page, context, faults } = await open({ colorScheme, viewport: { width, height: 900 } });
    await page.waitForSelector('.measures');
    for (const name of PAGES) {
      await page.evaluate(`location.hash = '#/${name}'`);
      await page.waitForSelector(`nav a[href="#/${name}"][aria-current=page]`);
      await page.waitForSelector('main > :not(h1)');
      await expect.poll(() => page.textContent('main'), { message: name }).not.toMatch(PLACEHOLDER);
      const complaints = await accessibilityProblems(page);
      expect(complaints, name).toEqual([]);
    }
    expect(faults).toEqual([]);
    await context.close();
  });

  it('can be used with the keyboard alone', async () => {
    const { page, context } = await open();
    await page.waitForSelector('.measures');
    const focused = (): Promise<string> => page.evaluate('document.activeElement.textContent');
    await page.keyboard.press('Tab');
    expect(await focused()).toBe('Skip to content');
    for (let i = 0; i < 3; i++) await page.keyboard.press('Tab');
    expect(await focused()).toBe('Mechanism');
    await page.keyboard.press('Enter');
    await page.waitForSelector('h1:text("Mechanism")');
    // A refresh can draw the new page before the handler that moves the focus runs.
    await expect.poll(() => page.evaluate('document.activeElement.id')).toBe('content');
    await context.close();
  });

  it('never shows stale data as healthy', async () => {
    const { page, context } = await open();
    await page.waitForSelector('header.healthy');
    await context.setOffline(true);
    await page.waitForSelector('header.unknown');
    await expect.poll(() => page.textContent('.headline')).toMatch(/^The node has not responded for \d+ s\.$/);
    await expect.poll(() => page.title()).toMatch(/^!/);
    // The page fades, so its opacity is still 1 in the first frame.
    const opacity = () => page.evaluate("Number(getComputedStyle(document.querySelector('main')).opacity)");
    await expect.poll(opacity).toBeLessThan(1);
    await context.setOffline(false);
    await page.waitForSelector('header.healthy');
    await context.close();
  });

  it('asks for a token where one is needed', async () => {
    const { host, nodes } = running;
    const listen = '127.0.0.1:0';
    const api = await openApi({ host, catalog, node: nodes[0]!, listen, tokens: [tokenFor('read')] });
    const { page, context } = await open({}, api.address);
    await page.fill('input[name=token]', 'secret-read');
    await page.keyboard.press('Enter');
    await page.waitForSelector('.measures');
    await context.close();
    await api.close();
  });

  it('shows the plugin signers, the tiers, and a comparison of two mechanisms', async () => {
    const { page, context } = await open();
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
    await context.close();
  });
});
