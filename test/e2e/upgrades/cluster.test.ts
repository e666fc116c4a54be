import { readFileSync, writeFileSync } from 'node:fs';
import type { Client } from '@hypersync/client';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { checkHistory } from '../../chaos/check-history.ts';
import { BUSY, Load, SPARING } from '../../chaos/load.ts';
import { Vendor } from '../harness/vendor.ts';
import { IS_LONG } from '../../strict.ts';
import {
  allRun,
  enablePolicy,
  showLogsOnFailure,
  SOON,
  untilHealthy,
  untilUpdatersRest,
  untilUpgrade,
} from './checks.ts';
import { buildFragileRuntime } from './fragile-release.ts';
import { clientOf, startHosts, type Host } from './hosts.ts';

const WITHIN_AN_UPGRADE = { ...SOON, timeout: 180_000 };
const MECHANISMS = ['pbft', 'raft', ...(IS_LONG ? ['crdt', 'tendermint'] : [])];
/** A change to Basic adds one plugin and removes another. */
const TIERS = { advanced: MECHANISMS, basic: ['gossip', 'raft'] };
const UPGRADE = ['upgrade', '--yes', '--soak', '1'];

let vendor: Vendor;
let registry: readonly string[];
let license: string;
let bundle: string;
let before: number;
let after: number;

beforeAll(async () => {
  vendor = await Vendor.create();
  await vendor.publishTiers(TIERS);
  [license, registry] = await Promise.all([vendor.license('Advanced'), vendor.serveAt('127.0.0.1')]);
  before = (await vendor.install('root', '--tier', 'Advanced', '--license', license, ...registry)).json.release;
  await buildFragileRuntime(vendor);
  await vendor.publishTiers(TIERS);
  after = (await vendor.install('root', 'plan', ...registry)).json.release;
  // The bundle and the next runtime are made now, because later the clients would go on writing meanwhile.
  bundle = vendor.path('release.bundle');
  await vendor.install('root', 'bundle', '--tier', 'Advanced', '--license', license, '--out', bundle, ...registry);
  await buildFragileRuntime(vendor);
});
afterAll(() => vendor?.close());

/** Runs a cluster for the tests of one `describe` block. */
function useCluster(mechanism: string, ids: readonly string[]) {
  const cluster = {
    hosts: [] as Host[],
    clients: [] as Client[],
    load: null as unknown as Load,
    startLoad: (): Load => (cluster.load = new Load(cluster.clients, IS_LONG ? BUSY : SPARING)),
  };
  beforeAll(async () => {
    const hosts = (cluster.hosts = await startHosts(vendor, { name: mechanism, mechanism, ids, source: registry }));
    await untilHealthy(hosts);
    cluster.clients = hosts.map((host) => clientOf(host, hosts));
  });
  afterAll(async () => {
    const stopped = cluster.load?.stop();
    for (const client of cluster.clients) client.close();
    await stopped;
    await Promise.all(cluster.hosts.map((host) => host.kill()));
  });
  return cluster;
}

const savedLicenses = (hosts: readonly Host[]) =>
  hosts.map(({ folder }) => readFileSync(`${folder}/root/license/license.jwt`, 'utf8'));

const failures = (load: Load) => load.lines.filter(({ info }) => info === true).length;

/** Returns the hosts in the order of their restarts. */
async function orderOf(hosts: readonly Host[]): Promise<Host[]> {
  const { json } = await hosts[0]!.hypersync('upgrade', 'plan', '--release', String(after));
  return (json.plan ?? json).members.map(({ id }: { id: string }) => hosts.find((host) => host.id === id)!);
}

/** Calls `kill` once at each step that the host's node takes from now on. */
async function killAtEachStep(host: Host, kill: () => Promise<void>): Promise<void> {
  const start = host.nodeLog.length;
  for (const text of ['upgrade.started', 'step prepared', 'step restarting', 'step soaking', 'step upgraded']) {
    await vi.waitUntil(() => host.nodeLog.includes(text, start), WITHIN_AN_UPGRADE);
    await kill();
  }
}

describe('three Raft members under load', () => {
  const cluster = useCluster('raft', ['a', 'b', 'c']);

  it('restart nothing if one host finds that its node could not start with the release', async () => {
    const { hosts } = cluster;
    showLogsOnFailure(hosts);
    const { config } = hosts[1]!;
    const text = readFileSync(config, 'utf8');
    writeFileSync(config, `${text}  no_such_setting: true\n`);
    const { code, stderr } = await hosts[0]!.hypersync(...UPGRADE);
    writeFileSync(config, text);
    expect(stderr).toMatch(/HS-2802.*Node "b".*no_such_setting/s);
    expect(code).toBe(82);
    for (const host of hosts) {
      await vi.waitUntil(() => host.updaterLog.includes('has ended'), SOON);
      expect(host.updaterLog).not.toContain('Restarting');
    }
  });

  it('all go back if the release crashes on the second host, and do not take it again', async ({ annotate }) => {
    const { hosts } = cluster;
    showLogsOnFailure(hosts);
    const [first, second] = await orderOf(hosts);
    // The clients write and read from the first upgrade that restarts a node until the last test.
    const load = cluster.startLoad();
    second!.crashAfter(3000);
    const start = performance.now();
    const { code, stderr } = await first!.hypersync('upgrade', '--yes', '--soak', '4');
    await annotate(`rolled back ${Math.round(performance.now() - start)} ms after the command started`);
    second!.crashAfter(null);
    expect(stderr).toMatch(new RegExp(`HS-2802.*Node "${second!.id}" failed with release ${after}`, 's'));
    expect(code).toBe(82);
    expect(first!.updaterLog).toMatch(/confirmed.*reverted/s);
    // The rollback ends once the first host is in a quorum again, which can be before it has reached every member.
    await untilUpgrade(first!, { state: 'rolled-back' }, allRun(hosts, before));
    for (const host of hosts) await vi.waitUntil(() => host.updaterLog.endsWith('has ended.\n'), SOON);
    expect((await second!.install('generations')).json.generations).toHaveLength(1);
    const again = await first!.hypersync(...UPGRADE);
    expect(again).toMatchObject({ code: 0, json: { members: allRun(hosts, before) } });
    await load.progress(10, 30_000);
  });

  it('refuse to start while a member is down', async () => {
    const { hosts } = cluster;
    await hosts[2]!.killNode();
    const { code, stderr } = await hosts[0]!.hypersync(...UPGRADE, '--release', String(after));
    await hosts[2]!.startNode();
    expect(stderr).toMatch(/HS-2800.*Node "c"/s);
    expect(code).toBe(65);
    await untilHealthy([hosts[2]!]);
  });

  it('upgrade from an offline bundle without a failed request, and hold off other changes', async ({ annotate }) => {
    const { hosts, load } = cluster;
    showLogsOnFailure(hosts);
    const [a, b] = hosts as [Host, Host];
    await b.killUpdater();
    b.source = ['--offline', bundle];
    b.startUpdater();
    await untilHealthy([b]);
    const [start, failedBefore, logged] = [performance.now(), failures(load), b.updaterLog.length];
    const upgrading = a.hypersync(...UPGRADE, '--release', String(after));
    await vi.waitUntil(() => b.updaterLog.includes(': preparing', logged), SOON);
    const others = [b.hypersync(...UPGRADE), b.hypersync('members', 'remove', 'c'), b.install('rollback')];
    const refusals = (await Promise.all(others)).map(({ stderr }) => /HS-(2801|1651)/.exec(stderr)?.[0] ?? stderr);
    expect(await upgrading).toMatchObject({ code: 0, json: { members: allRun(hosts, after) } });
    await annotate(`longest time without an acknowledged write: ${Math.round(load.gapSince(start))} ms`);
    expect(refusals).toEqual(['HS-2801', 'HS-2801', 'HS-1651']);
    expect(b.updaterLog.slice(logged)).toContain(`from ${bundle}`);
    expect(failures(load)).toBe(failedBefore);
  });

  it('finish although the command, an updater and a whole host are killed at each step', async () => {
    const { hosts } = cluster;
    showLogsOnFailure(hosts);
    const [a, b, c] = hosts as [Host, Host, Host];
    await b.killUpdater();
    b.source = registry;
    b.startUpdater();
    await untilHealthy([b]);
    const logged = a.nodeLog.length;
    const kills = [
      killAtEachStep(b, async () => {
        await b.killUpdater();
        b.startUpdater();
      }),
      killAtEachStep(c, async () => {
        await c.kill();
        await c.startNode();
        c.startUpdater();
      }),
    ];
    const command = a.startCommand(...UPGRADE, '--release', String(before));
    await vi.waitUntil(() => a.nodeLog.includes('upgrade.started', logged), SOON);
    await command.stop('SIGKILL');
    const watched = await a.hypersync('upgrade', 'watch');
    expect(watched).toMatchObject({ code: 0, json: { upgrade: { state: 'done' }, members: allRun(hosts, before) } });
    await Promise.all(kills);
  });

  it('follow their channel unattended, to its next release', async () => {
    const { hosts } = cluster;
    showLogsOnFailure(hosts);
    // The hosts have just left the channel's release by hand.
    const choice = JSON.parse(readFileSync(`${hosts[0]!.folder}/root/choice.json`, 'utf8'));
    expect(choice).toMatchObject({ pin: before, declined: [after] });
    await vendor.publishTiers(TIERS);
    await enablePolicy(hosts[1]!, 'open');
    await vi.waitUntil(() => hosts[0]!.updaterLog.includes(`release ${after + 1} has ended`), WITHIN_AN_UPGRADE);
    await untilUpgrade(hosts[0]!, { by: 'unattended', state: 'done' }, allRun(hosts, after + 1));
  });

  it('install the same contents under a new number without a restart', async () => {
    const { hosts } = cluster;
    showLogsOnFailure(hosts);
    const logged = hosts.map(({ updaterLog }) => updaterLog.length);
    await hosts[0]!.hypersync('upgrade', 'auto', 'disable');
    const { release } = (await hosts[0]!.install('status')).json;
    await vendor.publish('publish', 'raft', '--from', String(release), '--name', 'renamed');
    const upgrade = [...UPGRADE, '--release', 'renamed'];
    expect(await hosts[0]!.hypersync(...upgrade)).toMatchObject({
      code: 0,
      json: { plan: { installsOnly: true }, upgrade: { state: 'done' }, members: allRun(hosts, release) },
    });
    for (const [index, host] of hosts.entries()) {
      expect(host.updaterLog.slice(logged[index])).not.toContain('Restarting');
      expect((await host.install('status')).json.name).toBe('renamed');
    }
    expect((await hosts[0]!.hypersync(...upgrade)).json.plan.isPending).toBe(false);
  });

  it('keep their tier, license and release if a member dies with another tier', async () => {
    const { hosts } = cluster;
    showLogsOnFailure(hosts);
    const logged = hosts.map(({ nodeLog }) => nodeLog.length);
    const declined = () =>
      hosts.map(({ folder }) => JSON.parse(readFileSync(`${folder}/root/choice.json`, 'utf8')).declined);
    const earlier = [savedLicenses(hosts), declined()];
    const { release } = (await hosts[0]!.hypersync('upgrade', 'status')).json.members[0];
    const basic = await vendor.license('Basic');
    const changing = hosts[0]!.hypersync('upgrade', '--tier', 'Basic', '--license', basic, '--yes', '--soak', '600');
    const soaks = (host: Host, index: number) => host.nodeLog.includes('step soaking', logged[index]);
    await (await vi.waitUntil(() => hosts.find(soaks), WITHIN_AN_UPGRADE)).killNode();
    expect(await changing).toMatchObject({ code: 82, json: { changed: false } });
    const members = hosts.map(() => ({ release, tier: 'advanced' }));
    await untilUpgrade(hosts[0]!, { state: 'rolled-back', tier: 'basic' }, members);
    await untilUpdatersRest(hosts);
    expect([savedLicenses(hosts), declined()]).toEqual(earlier);
  });

  it('all save a license that one of them is given', async () => {
    const { hosts } = cluster;
    const file = vendor.path('given.jwt');
    await vendor.publish('license', 'issue', '--customer', 'Customer', '--tier', 'QM Venture', '--out', file);
    expect(await hosts[1]!.hypersync('license', 'set', file)).toMatchObject({ code: 0, json: { changed: true } });
    expect(savedLicenses(hosts)).toEqual(hosts.map(() => readFileSync(file, 'utf8')));
  });

  it('produce a linearizable history, and lose no acknowledged write', async () => {
    const { load, clients } = cluster;
    await load.progress(10, 30_000);
    await load.stop();
    await load.readAll(clients[0]!);
    expect(() => checkHistory(load)).not.toThrow();
  });
});

const OTHER_CLUSTERS = [
  { mechanism: 'pbft', isOrdered: true },
  { mechanism: 'tendermint', isOrdered: true },
  { mechanism: 'crdt', isOrdered: false },
];

describe.each(IS_LONG ? OTHER_CLUSTERS : [])('four members of $mechanism', ({ mechanism, isOrdered }) => {
  const cluster = useCluster(mechanism, ['a', 'b', 'c', 'd']);
  if (isOrdered) beforeAll(() => void cluster.startLoad());

  if (isOrdered)
    it('start nothing on the word of one member, and abort on that of two', async () => {
      const [first] = cluster.hosts as [Host];
      const upgrade = ['upgrade', '--yes', '--soak', '600', '--release', String(after)];
      expect(JSON.stringify(await first.hypersync(...upgrade, '--partial'))).toContain('HS-2092');
      const latest = async () => (await first.hypersync('upgrade', 'status')).json.upgrade;
      expect(await latest()).toBeNull();

      const upgrading = first.hypersync(...upgrade);
      await expect.poll(latest, SOON).not.toBeNull();
      expect(await first.hypersync('upgrade', 'abort')).toMatchObject({ code: 0 });
      expect(await upgrading).toMatchObject({ code: 82 });
      await untilHealthy(cluster.hosts);
    });

  it('upgrade without a failed request', async ({ annotate }) => {
    const { hosts, load, clients } = cluster;
    showLogsOnFailure(hosts);
    const start = performance.now();
    // An earlier test has moved the channel on.
    const upgrade = await hosts[0]!.hypersync(...UPGRADE, '--release', String(after));
    expect(upgrade).toMatchObject({ code: 0, json: { members: allRun(hosts, after) } });
    if (!isOrdered) return;
    await annotate(`longest time without an acknowledged write: ${Math.round(load.gapSince(start))} ms`);
    await load.stop();
    await load.readAll(clients[0]!);
    expect(failures(load)).toBe(0);
    expect(() => checkHistory(load)).not.toThrow();
  });

  it('follow their channel unattended', async () => {
    const { hosts } = cluster;
    showLogsOnFailure(hosts);
    await buildFragileRuntime(vendor);
    await vendor.publishTiers(TIERS);
    const { release } = (await vendor.install('root', 'plan', ...registry)).json;
    await enablePolicy(hosts[1]!, 'open');
    await vi.waitUntil(() => hosts[0]!.updaterLog.includes(`release ${release} has ended`), WITHIN_AN_UPGRADE);
    await untilUpgrade(hosts[0]!, { by: 'unattended', state: 'done' }, allRun(hosts, release));
  });
});
