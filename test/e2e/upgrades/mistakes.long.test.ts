/** @file Mistakes of an operator and of the vendor. Each test continues with the cluster of the one before. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { allRun, SOON, untilHealthy, untilUpdatersRest, untilUpgrade } from './checks.ts';
import { LongCluster } from './long-cluster.ts';

const UPGRADE = ['upgrade', '--yes', '--channel', 'stable'];

describe('a cluster with updaters', () => {
  const cluster = new LongCluster();
  const { hosts } = cluster;
  let next: { release: number; runtime: string };

  it('refuses an upgrade if an updater has another installation than its node', async () => {
    next = await cluster.publish();
    const b = cluster.host('b');
    const { source } = b;
    const restartUpdater = async (flags: readonly string[]): Promise<void> => {
      await b.killUpdater();
      b.source = flags;
      b.startUpdater();
      await untilHealthy([b]);
    };
    await restartUpdater([...source, '--root', cluster.vendor.path('root')]);
    const { code, stderr } = await cluster.host('a').hypersync(...UPGRADE);
    await restartUpdater(source);
    expect([code, stderr]).toEqual([65, expect.stringMatching(/Node "b".*does not run from the installation/s)]);
  });

  it('rolls back if a restart command is broken, and offers that release again if its channel is named', async () => {
    const service = join(cluster.host('b').folder, 'service');
    const script = readFileSync(service, 'utf8');
    writeFileSync(service, '#!/bin/sh\nexit 127\n');
    const { code, stderr } = await cluster.host('a').hypersync(...UPGRADE, '--soak', '0');
    await untilUpdatersRest(hosts);
    writeFileSync(service, script);
    expect([code, stderr]).toEqual([82, expect.stringContaining('The restart command ended with 127')]);
    const offered = async (...flags: string[]) =>
      (await cluster.host('a').hypersync('upgrade', 'plan', ...flags)).json.plan.release;
    expect([await offered(), await offered('--channel', 'stable')]).toEqual([cluster.first, next.release]);
  });

  it('rolls back a release that is recalled after the first member has restarted with it', async () => {
    const logged = hosts.map(({ updaterLog }) => updaterLog.length);
    const restarted = () => hosts.filter(({ updaterLog }, i) => updaterLog.includes('Restarting', logged[i]));
    const upgrading = cluster.host('a').hypersync(...UPGRADE, '--soak', '30');
    await vi.waitUntil(() => restarted().length > 0, SOON);
    await cluster.vendor.publish('yank', `runtime@${next.runtime}`, '--level', 'block', '--reason', 'loses writes');
    const { code, stderr } = await upgrading;
    expect([code, stderr]).toEqual([82, expect.stringMatching(/has recalled .*loses writes/s)]);
    await untilUpgrade(cluster.host('a'), { state: 'rolled-back' }, allRun(hosts, cluster.first));
    expect(restarted()).toHaveLength(1);
  });
});
