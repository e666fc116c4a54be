import { appendFileSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { FEATURE_VERSION, type Host } from '@hypersync/host';
import { OLDEST_SERVED_VERSION } from '@hypersync/kv-model';
import { afterAll, beforeAll, describe, expect, it, type TestContext } from 'vitest';
import { bytes, TestClient, tlsChannel } from '../../packages/runtime/etcd-api/test/client.ts';
import { freePort } from '../../packages/runtime/network/src/index.ts';
import { clusterDeploymentStore } from '../../packages/services/federation/src/index.ts';
import type { Run } from '../e2e/harness/vendor.ts';
import { SEED } from '../seed.ts';
import { IS_LONG } from '../strict.ts';
import { Cluster, eventually } from './harness/cluster.ts';
import * as content from './content.ts';
import { expectRecordedContainer } from './harness/containers.ts';
import { currentInstallation } from './harness/deployment.ts';
import { explainFailure } from './harness/explain-failure.ts';
import { fixture } from './harness/fixture.ts';
import { openInstallation, outputInProcess, serveInProcess } from './harness/in-process.ts';
import { runtimeOf, Shell } from './harness/programs.ts';
import { awaitRaise, startAndRaise } from './harness/raise.ts';
import { stateHashesPath, stateHashOf } from './harness/state-hash.ts';
import { entriesOf, eventsOf } from './harness/stored-values.ts';
import { isSince020, isSince030, RELEASES, type Release } from './releases.ts';

const MIGRATED_ENTRIES = new Map([...content.SMALL_ENTRIES, ...content.LARGE_ENTRIES]);

let host: Host;
beforeAll(async () => void (host = await openInstallation(await currentInstallation())));
afterAll(() => host?.close());

async function open(test: TestContext, release: Release, name: string): Promise<Cluster> {
  const stored = join(await fixture(release, 'clusters'), name);
  return explainFailure(test, await Cluster.open(stored, await currentInstallation()));
}

async function createEmpty(test: TestContext): Promise<Cluster> {
  return explainFailure(test, await Cluster.configure(await currentInstallation(), 'raft', 1, hypersync));
}

function start(cluster: Cluster, ...settings: readonly string[]): Promise<void> {
  return startAndRaise(host, cluster, ...settings);
}

function hypersync(...args: readonly string[]): Promise<Run['json']> {
  return outputInProcess(host, ...args);
}

/** Returns what the released runtime printed about the cluster. */
function recordedOutput({ directory }: Pick<Cluster, 'directory'>): Run['json'] {
  return JSON.parse(readFileSync(join(directory, 'output.json'), 'utf8').replaceAll('<dir>', directory));
}

/** Checks that the raise has left every member with the store that release 0.5.0 reads from the same files. */
async function expectStateHash(cluster: Cluster, release: Release, name: string): Promise<void> {
  if (!content.hasRevisions(name)) return;
  const recorded = JSON.parse(readFileSync(stateHashesPath(release), 'utf8'))[name];
  for (const id of cluster.ids) expect(await stateHashOf(cluster, id), id).toBe(recorded);
}

async function expectLease(cluster: Cluster): Promise<void> {
  const client = await cluster.client(cluster.ids);
  const entry = await client.kv.get(content.LEASED_KEY);
  expect(entry?.value.text()).toBe('up');
  expect(await client.leases.get(entry!.lease)).toMatchObject({ ttlSeconds: content.LEASE_SECONDS });
  await client.leases.revoke(entry!.lease);
  expect(await client.kv.get(content.LEASED_KEY)).toBeUndefined();
}

async function expectPolicy(cluster: Cluster): Promise<void> {
  const { kv } = await cluster.client(cluster.ids, 'shop');
  await kv.put('tenants/acme/cart', 'full');
  for (const key of ['tenants/acme/invoices/1', 'tenants/other/cart']) {
    await expect(kv.put(key, 'paid')).rejects.toMatchObject({ code: 'HS-2211' });
  }
}

/**
 * Returns the stored clusters of a release that this run opens. Every run opens Raft and PBFT at each release's
 * newest feature version, and Raft at the one before. The seed assigns each other mechanism to one release, so that
 * their time does not grow with the number of releases.
 */
function sampledClusters(release: Release): readonly content.StoredCluster[] {
  return content.storedClusters(release).filter(({ mechanism, featureVersion }, i) => {
    if (IS_LONG) return true;
    if (mechanism === 'raft') return featureVersion >= release.featureVersion - 1;
    if (mechanism === 'pbft') return featureVersion === release.featureVersion;
    return RELEASES[(SEED + i) % RELEASES.length] === release;
  });
}

/** Returns the feature versions at which this run opens the migrated cluster of a release, and its backup. */
function sampledFeatureVersions({ featureVersion }: Release): readonly number[] {
  return IS_LONG ? Array.from({ length: featureVersion }, (_, i) => i + 1) : [featureVersion];
}

describe.for(RELEASES)('the data that $version stored', (release) => {
  for (const { name, mechanism, featureVersion, value } of sampledClusters(release)) {
    const title = `${mechanism} at feature version ${featureVersion} serves all stored data from every node after the raise`;
    // One cluster at a time: its nodes share this event loop, and more of them would miss their protocols' timeouts.
    it(title, async (test) => {
      await using cluster = await open(test, release, name);
      await start(cluster);
      await expectStateHash(cluster, release, name);
      if (value !== undefined) {
        await cluster.expectEntries(cluster.ids, new Map([['value', value]]));
        for (const id of mechanism === 'gossip' ? cluster.ids : [])
          await eventually(async () =>
            expect(await eventsOf(await cluster.client([id]))).toEqual([value, value, value]),
          );
        return;
      }
      for (const id of cluster.ids) {
        const client = await cluster.client([id]);
        await eventually(async () => expect(await entriesOf(client)).toEqual(content.SMALL_ENTRIES));
      }
      const added = content.entries('after', 5);
      await cluster.write(added);
      await cluster.expectEntries(cluster.ids, added);
    });
  }

  describe.for(sampledFeatureVersions(release))('at feature version %i', (version) => {
    it('data directories open after a migration and log compaction, and the audit chain continues', async (test) => {
      await using cluster = await open(test, release, `migrated-v${version}`);
      const flags = cluster.configFlags('n1');
      const { audit } = recordedOutput(cluster);
      expect(await hypersync('audit', 'verify', ...flags)).toMatchObject(audit);
      expect(globSync('n1/data/**/*.image', { cwd: cluster.directory })).not.toEqual([]);
      // One node of the oldest release is a process of the installed runtime, so that its bundle reads old data too.
      const installation = await currentInstallation();
      await cluster.startWith(cluster.ids, (...args) =>
        release === RELEASES[0] && args.includes(flags[1]!)
          ? new Shell().startServer(runtimeOf(installation), ...args)
          : serveInProcess(host, ...args),
      );
      await awaitRaise(cluster);
      await expectStateHash(cluster, release, `migrated-v${version}`);
      const epoch = version < OLDEST_SERVED_VERSION ? 3 : 2;
      expect(await (await cluster.get('n1', '/v1/cluster/mechanism')).json()).toMatchObject({ epoch });
      const raised = await hypersync('feature-version', 'raise', '--yes', ...flags);
      expect(raised).toMatchObject({ featureVersion: FEATURE_VERSION });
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

    it('a backup verifies and restores into a new cluster', async (test) => {
      const source = { directory: join(await fixture(release, 'clusters'), `migrated-v${version}`) };
      const file = join(source.directory, 'backup.snapshot');
      expect(await hypersync('snapshot', 'verify', file)).toMatchObject(recordedOutput(source).snapshot);
      await using target = await createEmpty(test);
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
  it('data keys decrypt personal data on every node, an erased subject stays erased, and the policy holds', async (test) => {
    await using cluster = await open(test, release, 'compliance');
    await start(cluster);
    await expectStateHash(cluster, release, 'compliance');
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
    await expectPolicy(cluster);
  });

  it('audit checkpoints verify with their key, and a legal hold stays in force', async (test) => {
    await using cluster = await open(test, release, 'compliance');
    const vault = join(cluster.directory, 'vault/n1');
    expect(globSync('*', { cwd: vault })).not.toEqual([]);
    const checkpoints = ['--checkpoints', vault, '--public-key', join(cluster.directory, 'audit.pub')];
    await hypersync('audit', 'verify', ...checkpoints, ...cluster.configFlags('n1'));
    expect(await hypersync('audit', 'holds', ...cluster.configFlags('n1'))).toMatchObject({
      holds: [{ name: 'case-17' }],
    });
  });
});

describe.for(RELEASES.filter(isSince030))('the additions of feature version 3 that $version stored', (release) => {
  const { SECURED } = content;

  /** Checks what a backup carries too: the policy, the leases' owners, a 64-bit lease and a tenant's personal data. */
  async function expectSecuredData(cluster: Cluster, etcdAddress: string): Promise<void> {
    await expectPolicy(cluster);
    const [admin, tenant] = [await cluster.client(cluster.ids), await cluster.client(cluster.ids, 'shop')];
    const renewAsTenant = async (key: string): Promise<unknown> =>
      tenant.leases.renew((await admin.kv.get(key))!.lease);
    expect(await renewAsTenant(SECURED.tenantKey)).toBe(content.LEASE_SECONDS);
    await expect(renewAsTenant(SECURED.adminKey)).rejects.toMatchObject({ code: 'HS-2403' });

    using etcd = new TestClient(etcdAddress, {}, tlsChannel(cluster.credentials()));
    const [wide] = (await etcd.range({ key: bytes(SECURED.wide.key) })).kvs;
    expect(wide?.lease).toBe(SECURED.wide.lease);
    expect(Buffer.from(SECURED.wide.value).equals(wide!.value)).toBe(true);

    const valuesOf = async (subject: string): Promise<unknown> =>
      (await hypersync('personal-data', 'export', subject, '--tenant', 'acme', ...cluster.configFlags('n1'))).values;
    await eventually(async () =>
      expect(await valuesOf(content.KEPT_SUBJECT[0])).toMatchObject([{ value: content.PERSONAL_VALUE }]),
    );
    expect(await valuesOf(content.ERASED_SUBJECT[0])).toEqual([]);
  }

  /** Checks that a retry is recognized, that a claim delays the next holder, and that a recorded container starts. */
  async function expectUnfinishedWork(cluster: Cluster): Promise<void> {
    const client = await cluster.client(cluster.ids);
    await cluster.proposeOnce('n1', SECURED.retried);
    expect((await client.kv.get(SECURED.retried.key))?.value.text()).toBe('later');

    const waiting = new AbortController();
    const onDelay = (): void => waiting.abort(new Error('The lock is claimed.'));
    await expect(client.lock(SECURED.lock, { signal: waiting.signal, onDelay })).rejects.toThrow('is claimed');

    await expectRecordedContainer(clusterDeploymentStore(client, content.ENVIRONMENT));
  }

  it('the cluster keeps its settings, past epochs, leases, claims, retries and records', async (test) => {
    await using cluster = await open(test, release, 'secured');
    const etcdAddress = `127.0.0.1:${await freePort()}`;
    await start(cluster, '--etcd-address', etcdAddress);
    await expectStateHash(cluster, release, 'secured');
    await expectUnfinishedWork(cluster);
    await expectSecuredData(cluster, etcdAddress);
    const ask = (...args: string[]): Promise<Run['json']> => hypersync(...args, ...cluster.configFlags('n1'));
    const { access, unattended, epochs, personalData } = recordedOutput(cluster);
    expect((await ask('access', 'show')).settings).toMatchObject(access.settings);
    expect((await ask('upgrade', 'auto')).policy).toMatchObject(unattended.policy);
    // The raise adds an epoch to the last period.
    const periods = epochs.periods.map((period: object) => ({ ...period, lastEpoch: expect.any(Number) }));
    expect((await ask('governance', 'epochs')).periods).toMatchObject(periods);
    expect((await ask('personal-data', 'status')).keys.backups).toMatchObject([personalData.keys.backups[0]]);
    expect(await ask('quota')).toMatchObject({ txnOperations: SECURED.txnOperations });
  });

  it('the backups of the store and of the data keys restore into a new cluster', async (test) => {
    const stored = join(await fixture(release, 'clusters'), 'secured');
    await using target = await createEmpty(test);
    const etcdAddress = `127.0.0.1:${await freePort()}`;
    // The restored settings demand signed audit checkpoints, whose key is each member's own.
    const audit = { checkpoint_key_file: join(stored, 'audit.key'), checkpoint_dir: '../vault' };
    appendFileSync(join(target.directory, 'n1/node.yaml'), `  audit: ${JSON.stringify(audit)}\n`);
    await start(target, '--etcd-address', etcdAddress);
    const ask = (...args: string[]): Promise<Run['json']> => hypersync(...args, ...target.configFlags('n1'));
    await ask('snapshot', 'restore', join(stored, 'backup.snapshot'), '--exact', '--allow-weaker');
    await eventually(async () => expect((await ask('personal-data', 'status')).keys.complete).toBe(true));
    const keys = [join(stored, 'keys.backup'), '--passphrase-file', join(stored, 'passphrase'), '--accept-expired'];
    expect(await ask('personal-data', 'keys', 'restore', ...keys)).toMatchObject({
      backup: { liveKeys: 1, destroyedKeys: 1 },
    });
    await expectSecuredData(target, etcdAddress);
  });
});
