import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Host } from '@hypersync/host';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { AT_ONCE } from '../e2e/harness/nodes.ts';
import type { Run } from '../e2e/harness/vendor.ts';
import { IS_LONG } from '../strict.ts';
import { Cluster, eventually } from './harness/cluster.ts';
import * as content from './content.ts';
import { currentInstallation } from './harness/deployment.ts';
import { fixture } from './harness/fixture.ts';
import { openInstallation, outputInProcess, startInProcess } from './harness/in-process.ts';
import { isSince020, RELEASES, type Release } from './releases.ts';

vi.setConfig(AT_ONCE);

const MIGRATED_ENTRIES = new Map([...content.SMALL_ENTRIES, ...content.LARGE_ENTRIES]);

let host: Host;
beforeAll(async () => void (host = await openInstallation(await currentInstallation())));
afterAll(() => host?.close());

async function open(release: Release, name: string): Promise<Cluster> {
  return Cluster.open(join(await fixture(release, 'clusters'), name), await currentInstallation());
}

async function start(cluster: Cluster): Promise<void> {
  await cluster.startWith(cluster.ids, (...args) => startInProcess(host, ...args));
}

function hypersync(...args: readonly string[]): Promise<Run['json']> {
  return outputInProcess(host, ...args);
}

/** Returns what the released runtime printed about the cluster's snapshot and audit log. */
function recordedOutput({ directory }: Cluster): Run['json'] {
  return JSON.parse(readFileSync(join(directory, 'output.json'), 'utf8').replaceAll('<dir>', directory));
}

async function expectLease(cluster: Cluster): Promise<void> {
  const client = await cluster.client(cluster.ids);
  const entry = await client.kv.get(content.LEASED_KEY);
  expect(entry?.value.text()).toBe('up');
  expect(await client.leases.get(entry!.lease)).toMatchObject({ ttlSeconds: content.LEASE_SECONDS });
  await client.leases.revoke(entry!.lease);
  expect(await client.kv.get(content.LEASED_KEY)).toBeUndefined();
}

/**
 * Returns the stored clusters of a release that this run opens. Every run opens all Raft clusters, and PBFT at each
 * release's newest feature version. The seed assigns each other mechanism to one release, so that their time does not
 * grow with the number of releases.
 */
function sampledClusters(release: Release): readonly content.StoredCluster[] {
  const seed = Number(process.env['HYPERSYNC_SEED'] ?? 1);
  return content.storedClusters(release).filter(({ mechanism, featureVersion }, i) => {
    if (IS_LONG || mechanism === 'raft') return true;
    if (mechanism === 'pbft') return featureVersion === release.featureVersion;
    return RELEASES[(seed + i) % RELEASES.length] === release;
  });
}

/** Returns the feature versions at which this run opens the migrated cluster of a release, and its backup. */
function sampledFeatureVersions({ featureVersion }: Release): readonly number[] {
  return IS_LONG ? Array.from({ length: featureVersion }, (_, i) => i + 1) : [featureVersion];
}

describe.for(RELEASES)('the data that $version stored', (release) => {
  for (const { name, mechanism, featureVersion, value } of sampledClusters(release)) {
    const title = `${mechanism} at feature version ${featureVersion} serves all stored data from every node`;
    it.concurrent(title, async () => {
      await using cluster = await open(release, name);
      await start(cluster);
      if (value !== undefined) {
        await cluster.expectEntries(cluster.ids, new Map([['value', value]]));
        return;
      }
      const added = content.entries('after', 5);
      await cluster.write(added);
      await cluster.expectEntries(cluster.ids, new Map([...content.SMALL_ENTRIES, ...added]));
    });
  }

  describe.for(sampledFeatureVersions(release))('at feature version %i', (version) => {
    it('data directories open after a migration and log compaction, and the audit chain continues', async () => {
      await using cluster = await open(release, `migrated-v${version}`);
      const flags = cluster.configFlags('n1');
      const { audit } = recordedOutput(cluster);
      expect(await hypersync('audit', 'verify', ...flags)).toMatchObject(audit);
      expect(globSync('n1/data/**/*.image', { cwd: cluster.directory })).not.toEqual([]);
      // These nodes are processes of the installed runtime, so that the bundled code reads old data too.
      await cluster.start(cluster.ids, await currentInstallation());
      expect(await (await cluster.get('n1', '/v1/cluster/mechanism')).json()).toMatchObject({ epoch: 2 });
      await cluster.expectEntries(cluster.ids, MIGRATED_ENTRIES);
      if (version >= 2) {
        const { kv } = await cluster.client(cluster.ids);
        const latest = await kv.get(content.VERSIONED_KEY);
        expect([latest?.value.text(), latest?.version]).toEqual(['new', 2]);
        expect((await kv.get(content.VERSIONED_KEY, { revision: latest!.createRevision }))?.value.text()).toBe('old');
        await expectLease(cluster);
      }

      await hypersync('migrate', 'start', '--to', 'paxos', ...flags);
      await cluster.stop(cluster.ids);
      const after = await hypersync('audit', 'verify', ...flags, '--head', `${audit.head.number}:${audit.head.hash}`);
      expect(after.entries).toBeGreaterThan(audit.entries);
    });

    it('a backup verifies and restores into a new cluster', async () => {
      await using source = await open(release, `migrated-v${version}`);
      const file = join(source.directory, 'backup.snapshot');
      expect(await hypersync('snapshot', 'verify', file)).toMatchObject(recordedOutput(source).snapshot);
      await using target = await Cluster.configure(await currentInstallation(), 'raft', 1);
      await start(target);
      await hypersync('snapshot', 'restore', file, ...(version >= 2 ? ['--exact'] : []), ...target.configFlags('n1'));
      await target.expectEntries(target.ids, MIGRATED_ENTRIES);
      if (version < 2) return;
      expect(await (await target.client(target.ids)).kv.get(content.VERSIONED_KEY)).toMatchObject({ version: 2 });
      await expectLease(target);
    });
  });
});

describe.for(RELEASES.filter(isSince020))('the compliance data that $version stored', (release) => {
  it('data keys decrypt personal data on every node, and an erased subject stays erased', async () => {
    await using cluster = await open(release, 'compliance');
    await start(cluster);
    for (const id of cluster.ids) {
      const personalData = (...args: string[]): Promise<Run['json']> =>
        hypersync('personal-data', ...args, ...cluster.configFlags(id));
      await eventually(async () =>
        expect((await personalData('status')).keys).toMatchObject({ complete: true, liveKeys: 1, destroyedKeys: 1 }),
      );
      expect(await personalData('export', content.KEPT_SUBJECT[0])).toMatchObject({
        values: [{ value: content.PERSONAL_VALUE }],
      });
    }
    const erased = await hypersync('personal-data', 'export', content.ERASED_SUBJECT[0], ...cluster.configFlags('n1'));
    expect(erased.values).toEqual([]);
  });

  it('the access policy allows and denies the same requests', async () => {
    await using cluster = await open(release, 'compliance');
    await start(cluster);
    const { kv } = await cluster.client(cluster.ids, 'shop');
    await kv.put('tenants/acme/cart', 'full');
    for (const key of ['tenants/acme/invoices/1', 'tenants/other/cart']) {
      await expect(kv.put(key, 'paid')).rejects.toMatchObject({ code: 'HS-2211' });
    }
  });

  it('audit checkpoints verify with their key, and a legal hold stays in force', async () => {
    await using cluster = await open(release, 'compliance');
    const vault = join(cluster.directory, 'vault/n1');
    expect(globSync('*', { cwd: vault })).not.toEqual([]);
    const checkpoints = ['--checkpoints', vault, '--public-key', join(cluster.directory, 'audit.pub')];
    await hypersync('audit', 'verify', ...checkpoints, ...cluster.configFlags('n1'));
    expect(await hypersync('audit', 'holds', ...cluster.configFlags('n1'))).toMatchObject({
      holds: [{ name: 'case-17' }],
    });
  });
});
