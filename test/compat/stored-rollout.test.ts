import { hash } from 'node:crypto';
import { globSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import type { Run } from '../e2e/harness/vendor.ts';
import { ROLLOUT } from './content.ts';
import { CURRENT, readJson } from './harness/checkout.ts';
import { Cluster, eventually } from './harness/cluster.ts';
import {
  installedPackages,
  releasedDeployment,
  upgradedDeployment,
  versionsByName,
  type Deployment,
} from './harness/deployment.ts';
import { explainFailure } from './harness/explain-failure.ts';
import { openInstallation, outputInProcess, startInProcess } from './harness/in-process.ts';
import { isSince030, RELEASES } from './releases.ts';

function installedGossip({ root }: Deployment): string | undefined {
  return versionsByName(installedPackages(root))['@hypersync/mechanism-gossip'];
}

/** Renames the host's only journal, whose name is a hash of the path of its node's data directory. */
function moveJournal({ root }: Deployment, dataDir: string): void {
  const pathFor = (directory: string): string => join(root, `updaters/${hash('sha256', directory).slice(0, 16)}.json`);
  const stored = readJson(root, globSync('updaters/*.json', { cwd: root })[0]!) as { readonly dataDir: string };
  renameSync(pathFor(stored.dataDir), pathFor(dataDir));
}

describe.for(RELEASES.filter(isSince030))('the rollout that $version stored', (release) => {
  let stored: Deployment;
  let current: Deployment;
  beforeAll(async () => {
    stored = await releasedDeployment(release, 'rollout');
    current = await upgradedDeployment(release);
  });

  it('the current publisher shows the same tiers, releases, channels and fleet', async () => {
    using copy = stored.copy();
    const { tiers, releases, channels, fleet } = copy.recordedOutput();
    expect(await copy.publish(CURRENT, 'tiers', 'show')).toMatchObject(tiers);
    expect(await copy.publish(CURRENT, 'release', 'list')).toMatchObject(releases);
    expect(await copy.publish(CURRENT, 'channel', 'list')).toMatchObject(channels);
    expect(await copy.publish(CURRENT, 'fleet')).toMatchObject({ ...fleet, at: expect.any(String) });
  });

  it('the current publisher completes the halted rollout, which the same failure does not halt again', async () => {
    using copy = stored.copy();
    await copy.publish(CURRENT, 'channel', 'resume', 'stable');
    const advanced = await copy.publish(CURRENT, 'fleet', 'advance', '--halt-after', '1');
    expect(advanced.rollouts).toMatchObject([{ action: 'wait' }]);
    await copy.publish(CURRENT, 'channel', 'set', 'stable', ROLLOUT.name);
    await copy.shell.outputInProcess('hyper-registry', 'verify', '--tree', copy.tree);
    const newHost = ['--tier', 'core', '--root', join(copy.directory, 'new host')];
    const plan = await copy.shell.withRegistry(CURRENT, copy.tree, (url) =>
      copy.shell.output(copy.installer, 'plan', ...newHost, '--registry', url),
    );
    expect(plan).toMatchObject({ release: 2, name: ROLLOUT.name, notes: ROLLOUT.notes });
  });

  it("the current installer keeps the host's pin and reports, and verifies the published installer", async () => {
    using copy = stored.copy();
    const { since, report } = copy.recordedOutput().reports;
    const { installation, outcomes } = report;
    expect(await copy.install(current.installer, 'reports')).toMatchObject({
      since,
      report: { installation, outcomes },
    });
    await copy.shell.withRegistry(CURRENT, copy.tree, async (url) => {
      const plan = await copy.install(current.installer, 'plan', '--registry', url);
      expect(plan).toMatchObject({ release: 2, name: ROLLOUT.name, pinned: true, records: [], downloadBytes: 0 });
      const update = await copy.install(current.installer, 'self-update', '--check', '--registry', url);
      expect(update).toMatchObject({ outcome: 'up-to-date' });
    });
  });

  it('the current updater continues from the journal, and rolls back a host whose node stays down', async () => {
    using copy = stored.copy();
    await using cluster = await Cluster.open(join(copy.directory, 'cluster'), current.root);
    moveJournal(copy, join(cluster.directory, 'n1/data'));
    // The registry that took the host's reports is gone.
    await copy.install(current.installer, 'reports', 'disable');
    expect(installedGossip(copy)).toBe(ROLLOUT.gossip);
    await copy.shell.withRegistry(CURRENT, copy.tree, async (url) => {
      const host = ['--root', copy.root, '--registry', url];
      const node = ['--node', join(cluster.directory, 'n1/node.yaml'), '--restart', 'true', '--start-timeout', '3'];
      const updater = await copy.shell.startServer(current.installer, 'updater', ...host, ...node);
      try {
        await eventually(() => expect(updater.output()).toMatch(/reverting.*Restarting the node/s));
      } finally {
        await updater.stop();
      }
    });
    expect(installedGossip(copy)).toBe(installedGossip(await releasedDeployment(release)));
    expect(readJson(copy.root, 'choice.json')).toMatchObject({ channel: 'beta', pin: null });
  });

  it('a current node knows of the interrupted upgrade', async (test) => {
    const host = await openInstallation(current.root);
    test.onTestFinished(() => host.close());
    await using cluster = explainFailure(test, await Cluster.open(join(stored.directory, 'cluster'), current.root));
    await startInProcess(host, cluster);
    const status: Run['json'] = await outputInProcess(host, 'upgrade', 'status', ...cluster.configFlags('n1'));
    expect(status.upgrade).toMatchObject({ release: 2 });
  });
});
