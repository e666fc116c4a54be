import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { BROWSERS } from '../../web/test/browsers.ts';
import type { Cluster } from '../src/dashboard/status/cluster-view.ts';
import { ask, startRunning } from './running.ts';

const text = (page: Page, selector: string) => expect.poll(() => page.locator(selector).allTextContents());
const fact = (page: Page, name: string) => text(page, `.facts div:has(dt:text-is("${name}")) dd`);
/** Whether the last band of the timeline reaches its right end, which is the time of the status. */
const leadsNow = (page: Page) =>
  expect.poll(async () => {
    const band = page.locator('.timeline rect').last();
    return Number(await band.getAttribute('x')) + Number(await band.getAttribute('width')) > 990;
  });

describe.each(BROWSERS)("the dashboard's pages about the cluster in $name", ({ launch }) => {
  let browser: Browser;
  beforeAll(async () => void (browser = await launch()));
  afterAll(() => browser.close());

  async function open(url: string): Promise<Page> {
    const page = await browser.newPage();
    onTestFinished(() => page.close());
    await page.goto(url);
    return page;
  }

  it('shows neither a dead leader nor a dead member that is catching up', async () => {
    await using running = await startRunning({ mechanisms: ['raft', 'paxos'] });
    const { nodes, apis } = running;
    await nodes[0]!.propose({ key: 'color', value: 'red' }, { timeoutMs: 20_000 });
    const gone = nodes.find(({ id }) => id === nodes[0]!.leader)!;
    const [left, other] = nodes.filter((node) => node !== gone);
    const page = await open(`${apis[nodes.indexOf(left!)]!.address}#/members`);
    await page.waitForSelector('header.healthy');
    await gone.stop();
    const without = `The cluster is running without node "${gone.id}".`;
    await text(page, '.headline').toEqual([without]);
    await text(page, 'tr:has(strong.bad) > *').toEqual([
      gone.id,
      expect.stringMatching(/^unreachable/),
      left!.peers.find(({ id }) => id === gone.id)!.address,
      '–',
      `${running.host.runtimeVersion}, plugin ${gone.descriptor.version}`,
      '–',
      '33%',
    ]);
    const colorOf = (selector: string) =>
      page.evaluate(`getComputedStyle(document.querySelector('${selector}')).color`);
    await expect.poll(async () => (await colorOf('td .bad')) === (await colorOf('td'))).toBe(false);

    await page.click('nav a:text("Migration")');
    await left!.migration.start({ mechanism: 'paxos' });
    await text(page, '.lead').toEqual(['Epoch 2 runs Paxos. No migration is in progress.']);
    await text(page, '.headline').toEqual([without]);
    await text(page, 'main > p').toContain(`These members have not been heard in this epoch: "${gone.id}".`);
    await text(page, '.phases [aria-current]').toEqual([]);

    await page.click('nav a:text("Mechanism")');
    await text(page, 'table:has-text("Leader history") tbody th').toContain(gone.id);
    await fact(page, 'Leader').not.toEqual(['none']);
    await leadsNow(page).toBe(true);
    await other!.stop();
    await text(page, '.headline').toEqual([`Node "${left!.id}" cannot reach a quorum.`]);
    await fact(page, 'Leader').toEqual(['none']);
    await leadsNow(page).toBe(false);
  });

  it('remembers a refused migration, and shows no outage between epochs and no leader under crdt', async () => {
    await using running = await startRunning({ mechanisms: ['raft', 'crdt'], nodes: 1 });
    const [[node], [api]] = [running.nodes, running.apis];
    await node!.propose({ key: 'color', value: 'red' }, { timeoutMs: 20_000 });
    await ask(api!, '/v1/cluster/migration', { body: { mechanism: 'crdt' } });
    const page = await open(`${api!.address}#/migration`);
    await text(page, 'main > p.bad').toEqual([
      expect.stringContaining('The migration to crdt did not complete. HS-2055'),
    ]);

    // The time between two epochs is too short for a poll, so the test holds the status that the node has then.
    const status = (await ask(api!, '/v1/cluster')).body as Cluster;
    const reason = { kind: 'waiting', message: 'Node "n1" is waiting for its mechanism to become ready.' };
    const json = { ...status, migration: 'sealing', health: { ...status.health, ready: false, reason } };
    await page.route('**/v1/cluster', (route) => route.fulfill({ json }));
    await text(page, 'header.degraded .headline').toEqual(['The cluster is ending epoch 1 for a new epoch.']);
    await page.unrouteAll();

    await node!.migration.start({ mechanism: 'crdt' }, { allowWeaker: true });
    await text(page, '.lead').toEqual([expect.stringMatching(/^Epoch 2 .* No migration is in progress\.$/)]);
    await text(page, 'main > p.bad').toEqual([]);
    await page.click('nav a:text("Mechanism")');
    await fact(page, 'Leader').toEqual(['none']);
    await leadsNow(page).toBe(false);
  });
});
