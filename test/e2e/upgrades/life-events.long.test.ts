/** @file Upgrades through a cluster's life events. Each test continues with the cluster of the one before. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { allRun, enablePolicy, HOUR_MS, SOON, untilHealthy, untilUpdatersRest, untilUpgrade } from './checks.ts';
import { clientOf, type Host } from './hosts.ts';
import { LongCluster } from './long-cluster.ts';

const UPGRADE = ['upgrade', '--yes', '--soak', '1'];
const policyAt = async (host: Host) => (await host.hypersync('upgrade', 'auto')).json.policy;

describe('a cluster with updaters', () => {
  const cluster = new LongCluster();
  const { hosts } = cluster;
  let next: number;
  let upgrade: object;
  let policy: object;

  async function expectRecords(): Promise<void> {
    for (const host of hosts) {
      await untilUpgrade(
        host,
        upgrade,
        Array.from(hosts, ({ id }) => ({ id })),
      );
      expect(await policyAt(host)).toEqual(policy);
    }
  }

  it('restarts nothing if an installation is full, and lets that host be cleaned up', async () => {
    ({ release: next } = await cluster.publish());
    const [a, b] = hosts as [Host, Host];
    expect(await a.hypersync('upgrade', 'plan')).toMatchObject({ code: 0 });
    const upgrading = a.hypersync(...UPGRADE);
    await vi.waitUntil(() => b.updaterLog.includes(': preparing'), SOON);
    await b.setDiskFull('updater', true);
    const { code, stderr } = await upgrading;
    await untilUpdatersRest(hosts);
    const cleaned = await b.install('prune');
    await b.setDiskFull('updater', false);
    expect(cleaned).toMatchObject({ code: 0 });
    expect([code, stderr]).toEqual([82, expect.stringMatching(/HS-2802.*Node "b"/s)]);
    await untilUpgrade(a, { state: 'cancelled' }, allRun(hosts, cluster.first));
    await expect.poll(() => readdirSync(join(b.folder, 'root/updaters')).join()).toContain('.json');
  });

  it('finishes an upgrade during which an installation and a data directory are full for a while', async () => {
    const [a, b, c] = hosts as [Host, Host, Host];
    const logged = hosts.map(({ updaterLog }) => updaterLog.length);
    const upgrading = a.hypersync(...UPGRADE);
    const fillInstallation = async (): Promise<void> => {
      await vi.waitUntil(() => b.updaterLog.includes(': active', logged[1]), SOON);
      await vi.waitUntil(() => b.updaterLog.includes('Restarting', logged[1]), SOON);
      await b.setDiskFull('updater', true);
      await vi.waitUntil(() => b.updaterLog.includes('will try again', logged[1]), SOON);
      await b.setDiskFull('updater', false);
    };
    const fillDataDirectory = async (): Promise<void> => {
      await vi.waitUntil(() => c.updaterLog.includes(': preparing', logged[2]), SOON);
      await c.setDiskFull('node', true);
      await vi.waitUntil(() => c.updaterLog.includes(': prepared', logged[2]), SOON);
      const waitingFor = expect.stringMatching(/yet to download and test the release: "c"\.$/);
      await untilUpgrade(a, { state: 'preparing', waitingFor }, allRun(hosts, cluster.first));
      await c.setDiskFull('node', false);
    };
    await Promise.all([fillInstallation(), fillDataDirectory()]);
    expect(await upgrading).toMatchObject({ code: 0, json: { members: allRun(hosts, next) } });
    await untilUpdatersRest(hosts);
  });

  it('finishes an upgrade during which its clocks step in both directions', async () => {
    await cluster.restartAll(0);
    const [a, b] = hosts as [Host, Host];
    const logged = a.updaterLog.length;
    const upgrading = a.hypersync(...UPGRADE, '--release', String(cluster.first));
    await vi.waitUntil(() => a.updaterLog.includes(': preparing', logged), SOON);
    a.setClockAhead(HOUR_MS);
    b.setClockAhead(-HOUR_MS);
    expect(await upgrading).toMatchObject({ code: 0, json: { members: allRun(hosts, cluster.first) } });
    await untilUpdatersRest(hosts);
    await cluster.restartAll(0);
  });

  it('keeps its policy and its last upgrade through a migration, and tells a new member', async () => {
    const a = cluster.host('a');
    await enablePolicy(a, 'closed');
    policy = await policyAt(a);
    upgrade = await untilUpgrade(a, { state: 'done' }, allRun(hosts, cluster.first));
    await cluster.add('d');
    expect(await a.hypersync('migrate', 'start', '--to', 'paxos')).toMatchObject({ code: 0 });
    await expectRecords();
  });

  it('keeps both through a restore, and passes neither to a new cluster', async () => {
    const a = cluster.host('a');
    const file = cluster.vendor.path('backup.snapshot');
    const writer = clientOf(a, hosts);
    await writer.propose('key', 'value').finally(() => void writer.close());
    expect(await a.hypersync('snapshot', 'save', file)).toMatchObject({ code: 0 });
    expect(await a.hypersync('snapshot', 'restore', file, '--exact')).toMatchObject({ code: 0 });
    await expectRecords();
    const [other] = (await cluster.startHosts('other', ['a'])) as [Host];
    await untilHealthy([other]);
    expect(await other.hypersync('snapshot', 'restore', file, '--exact')).toMatchObject({ code: 0 });
    expect(await policyAt(other)).toBeNull();
    expect((await other.hypersync('upgrade', 'status')).json.upgrade).toBeNull();
    const upgraded = await other.hypersync(...UPGRADE, '--allow-downtime');
    expect(upgraded).toMatchObject({ code: 0, json: { members: [{ release: next }] } });
    const reader = clientOf(other, []);
    const { value } = await reader.read('key').finally(() => void reader.close());
    expect(value?.text()).toBe('value');
    await other.kill();
  });

  it('takes an upgrade from a member that was added after the last one', async () => {
    const upgraded = await cluster.host('d').hypersync(...UPGRADE, '--release', String(next));
    expect(upgraded).toMatchObject({ code: 0, json: { members: allRun(hosts, next) } });
  });
});
