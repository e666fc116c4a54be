/** @file Writes what a release's nodes store. Nodes are killed, so the logs are as a crash leaves them. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { appendFileSync, globSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Lease } from '@hypersync/client';
import { copyTree, type Run } from '../../e2e/harness/vendor.ts';
import { Cluster, eventually } from '../harness/cluster.ts';
import * as content from '../content.ts';
import { output, runtimeOf } from '../harness/programs.ts';
import { isSince020, isSince030, type Release } from '../releases.ts';
import { fillSecured } from './secured-cluster.ts';

const POLICY = `version: 1
roles:
  application: {}
principals:
  shop: { tenant: acme, roles: [application] }
rules:
  - { name: own-keys, effect: allow, roles: [application], actions: ["keys:*"], prefixes: ["tenants/\${tenant}/"] }
  - { name: status, effect: allow, roles: [application], actions: ["cluster:read", "leases:write"] }
  - { name: sealed, effect: deny, tenants: ["*"], actions: ["keys:write"], prefixes: ["tenants/\${tenant}/invoices/"] }
`;

/** Continues the `security` section, with which a generated configuration ends. */
const COMPLIANCE_SETTINGS = `    access_policy_file: ../policy.yaml
  personal_data:
    enabled: true
  audit:
    checkpoint_key_file: ../audit.key
    checkpoint_dir: ../vault
`;

export async function writeClusters(release: Release, root: string, directory: string): Promise<void> {
  const store = async (stored: content.StoredCluster, fill: (cluster: Cluster) => Promise<void>): Promise<void> => {
    await using cluster = await Cluster.configure(root, stored.mechanism, stored.size);
    if (['compliance', 'secured'].includes(stored.name)) configureCompliance(cluster);
    const isNewest = stored.featureVersion === release.featureVersion;
    await cluster.start(cluster.ids, root, ...(isNewest ? [] : ['--feature-version', `${stored.featureVersion}`]));
    await fill(cluster);
    await cluster.stop(cluster.ids, 'SIGKILL');
    copyTree(cluster.directory, join(directory, stored.name));
  };
  const steps: (() => Promise<void>)[] = [];
  if (isSince030(release)) {
    const stored = { name: 'secured', mechanism: 'raft', size: 1, featureVersion: release.featureVersion };
    await store(stored, (cluster) => fillSecured(cluster, root));
  }
  for (let featureVersion = 1; featureVersion <= release.featureVersion; featureVersion++) {
    const stored = { name: `migrated-v${featureVersion}`, mechanism: 'paxos', size: 3, featureVersion };
    steps.push(() => store(stored, (cluster) => fillMigrated(cluster, root, featureVersion)));
  }
  if (isSince020(release)) {
    const stored = { name: 'compliance', mechanism: 'raft', size: 3, featureVersion: release.featureVersion };
    steps.push(() => store(stored, (cluster) => fillCompliance(cluster, root)));
  }
  for (const stored of content.storedClusters(release)) {
    steps.push(() => store(stored, (cluster) => fillPlain(cluster, stored)));
  }
  // Three workers share one iterator.
  const queue = steps.values();
  const work = async (): Promise<void> => {
    for (const step of queue) await step();
  };
  // Wait for every worker before failing, so that no node is left running.
  for (const result of await Promise.allSettled([work(), work(), work()])) {
    if (result.status === 'rejected') throw result.reason;
  }
}

async function fillPlain(cluster: Cluster, { value }: content.StoredCluster): Promise<void> {
  if (value === undefined) {
    await cluster.write(content.SMALL_ENTRIES);
    return cluster.expectEntries(cluster.ids, content.SMALL_ENTRIES);
  }
  await Promise.all(cluster.ids.map(async (id) => (await cluster.client([id])).submit(value)));
  await cluster.expectEntries(cluster.ids, new Map([['value', value]]));
}

/** Migrates, writes until every log is compacted, and saves a snapshot. */
async function fillMigrated(cluster: Cluster, root: string, featureVersion: number): Promise<void> {
  const hypersync = (...args: string[]): Promise<Run['json']> =>
    output(runtimeOf(root), ...args, ...cluster.configFlags('n1'));
  await cluster.write(content.SMALL_ENTRIES);
  await hypersync('migrate', 'start', '--to', 'raft');
  const client = await cluster.client(cluster.ids);
  if (featureVersion >= 2) await client.kv.put(content.LEASED_KEY, 'up', { lease: await createLease(cluster) });
  const isCompacted = (id: string): boolean => globSync(`${id}/**/*.image`, { cwd: cluster.directory }).length > 0;
  // Fifty rounds also fill the sixteen segments after which the index is written.
  for (let round = 0; round < 50 || !cluster.ids.every(isCompacted); round++) {
    assert.ok(round < 200, 'The logs were not compacted.');
    await cluster.write(content.LARGE_ENTRIES);
  }
  if (featureVersion >= 2) {
    for (const value of ['old', 'new']) await client.kv.put(content.VERSIONED_KEY, value);
  }
  await cluster.expectEntries(cluster.ids, content.LARGE_ENTRIES);
  const file = join(cluster.directory, 'backup.snapshot');
  await hypersync('snapshot', 'save', file);
  await cluster.stop(cluster.ids, 'SIGKILL');
  const recorded = {
    snapshot: await output(runtimeOf(root), 'snapshot', 'verify', file),
    audit: await hypersync('audit', 'verify'),
  };
  writeFileSync(
    join(cluster.directory, 'output.json'),
    JSON.stringify(recorded).replaceAll(cluster.directory, '<dir>'),
  );
}

async function createLease(cluster: Cluster): Promise<Lease> {
  const lease = await (await cluster.client(cluster.ids)).leases.grant(content.LEASE_SECONDS);
  lease.stop();
  return lease;
}

function configureCompliance({ directory, ids }: Cluster): void {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  writeFileSync(join(directory, 'audit.key'), privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 });
  writeFileSync(join(directory, 'audit.pub'), publicKey.export({ type: 'spki', format: 'pem' }));
  writeFileSync(join(directory, 'policy.yaml'), POLICY);
  for (const id of ids) appendFileSync(join(directory, id, 'node.yaml'), COMPLIANCE_SETTINGS);
}

async function fillCompliance(cluster: Cluster, root: string): Promise<void> {
  const hypersync = (...args: string[]): Promise<Run['json']> =>
    output(runtimeOf(root), ...args, ...cluster.configFlags('n1'));
  await eventually(async () => assert.ok((await hypersync('personal-data', 'status')).keys.complete));
  for (const subject of [content.KEPT_SUBJECT, content.ERASED_SUBJECT]) {
    await hypersync('personal-data', 'put', ...subject, content.PERSONAL_VALUE);
  }
  await hypersync('personal-data', 'erase', content.ERASED_SUBJECT[0], '--yes');
  await hypersync('audit', 'hold', '--name', 'case-17', '--reason', 'Preservation order');
  // A node signs an audit checkpoint when it stops in order.
  await cluster.stop(cluster.ids);
}
