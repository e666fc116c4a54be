/**
 * @file Continues the vendor and the host of the `delivery` archive. The vendor exports its tiers, and rolls out a
 * second release. The host rolls that release back and reports it, and its updater is killed during a second attempt.
 */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { copyTree } from '../../e2e/harness/vendor.ts';
import { BackgroundProcess } from '../../harness/process.ts';
import { ROLLOUT } from '../content.ts';
import { checkOut, type Checkout } from '../harness/checkout.ts';
import { Cluster, eventually } from '../harness/cluster.ts';
import { continueDeployment, Deployment } from '../harness/deployment.ts';
import { excludeShared, fixture, Scratch } from '../harness/fixture.ts';
import { runtimeOf } from '../harness/programs.ts';
import { isSince040, type Release } from '../releases.ts';

export async function writeRollout(release: Release, directory: string): Promise<void> {
  const checkout = await checkOut(release);
  const it = await continueDeployment(release, directory);
  const withReports = (folder: string, use: (url: string) => Promise<void>): Promise<void> =>
    it.shell.with({ HYPERSYNC_REPORTS: folder }).withRegistry(checkout, it.tree, async (url) => {
      await it.install(it.installer, 'reports', 'enable', '--to', url);
      await use(url);
    });

  await publishSecondRelease(checkout, it);
  await publishInstaller(release, checkout, it);
  await withReports(join(it.workspace, 'reports'), async (url) => {
    await it.install(it.installer, 'self-update', '--registry', url);
    await it.install(it.installer, 'upgrade', '--channel', 'beta', '--registry', url);
    await it.install(it.installer, 'rollback');
    await it.install(it.installer, 'reports', 'send');
  });
  await it.publish(checkout, 'fleet', 'advance', '--halt-after', '1');
  // The vendor keeps the report of the failure, which a report of the second attempt would replace.
  using discarded = new Scratch();
  await withReports(discarded.path, (url) => interruptUpgrade(it, url));

  it.recordOutput({
    tiers: await it.publish(checkout, 'tiers', 'show'),
    releases: await it.publish(checkout, 'release', 'list'),
    channels: await it.publish(checkout, 'channel', 'list'),
    fleet: await it.publish(checkout, 'fleet'),
    reports: await it.install(it.installer, 'reports'),
  });
  excludeShared(directory, await fixture(release, 'delivery'));
}

async function publishSecondRelease(checkout: Checkout, it: Deployment): Promise<void> {
  await it.publish(checkout, 'tiers', 'export');
  const mapping = join(it.workspace, 'manifests/tier-mapping.json');
  writeFileSync(mapping, readFileSync(mapping, 'utf8').replace(/(?<="maxNodes": )\d+/, `${ROLLOUT.coreNodes}`));
  const notes = join(it.directory, 'notes.md');
  writeFileSync(notes, ROLLOUT.notes);
  await it.publish(checkout, 'build', 'gossip', '--version', ROLLOUT.gossip);
  await it.publish(checkout, 'publish', '--channel', 'beta', '--name', ROLLOUT.name, '--notes', notes);
  const audience = ['--percent', `${ROLLOUT.percent}`, '--customer', 'Customer'];
  await it.publish(checkout, 'channel', 'set', 'stable', ROLLOUT.name, ...audience);
}

/** The single-file installer gets a stand-in for Node.js, which would add 45 MB to the archive. */
async function publishInstaller(release: Release, checkout: Checkout, it: Deployment): Promise<void> {
  if (!isSince040(release)) {
    await it.publish(checkout, 'installer', 'publish');
    return;
  }
  const platform = process.arch === 'x64' ? 'linux-arm64' : 'linux-x64';
  using modules = new Scratch();
  mkdirSync(join(modules.path, `node-${platform}/bin`), { recursive: true });
  writeFileSync(join(modules.path, `node-${platform}/bin/node`), '#!/bin/sh\n');
  writeFileSync(join(modules.path, `node-${platform}/LICENSE`), 'The license of Node.js.\n');
  writeFileSync(join(modules.path, `node-${platform}/package.json`), '{"version":"26.0.0"}');
  const vendor = new Deployment(it.directory, it.shell.with({ NODE_PATH: modules.path }));
  await vendor.publish(checkout, 'installer', 'publish', '--platforms', platform);
}

/** Kills a node and its updater after the switch to the second release, and before the node's restart. */
async function interruptUpgrade(it: Deployment, registry: string): Promise<void> {
  await using cluster = await Cluster.configure(it.root, 'raft', 1);
  await cluster.start(cluster.ids, it.root);
  const flags = ['--node', join(cluster.directory, 'n1/node.yaml'), '--restart', 'true', '--start-timeout', '3600'];
  const updater = await it.shell.startServer(
    it.installer,
    'updater',
    ...flags,
    '--root',
    it.root,
    '--registry',
    registry,
  );
  try {
    await eventually(() => assert.match(updater.output(), /Connected to the node/));
    const upgrade = ['upgrade', '--release', ROLLOUT.name, '--allow-downtime', '--yes', ...cluster.configFlags('n1')];
    await using command = new BackgroundProcess(process.execPath, [runtimeOf(it.root), ...upgrade]);
    await eventually(() => assert.match(command.output() + updater.output(), /Restarting the node\./));
  } finally {
    await updater.stop('SIGKILL');
  }
  await cluster.stop(cluster.ids, 'SIGKILL');
  copyTree(cluster.directory, join(it.directory, 'cluster'));
}
