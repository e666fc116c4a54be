import { globSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { Cluster } from './cluster.ts';
import { releasedDeployment, upgradedDeployment } from './deployment.ts';
import { output, runtimeOf } from './programs.ts';
import { RELEASES } from './releases.ts';

/** Every mechanism that stores keys and values. */
const KEY_VALUE_MECHANISMS = [
  ['vector-clock', 3],
  ['crdt', 3],
  ['merkle-tree', 3],
  ['quorum', 3],
  ['raft', 3],
  ['paxos', 3],
  ['simple-bft', 4],
  ['proof-of-stake', 4],
  ['pbft', 4],
  ['tendermint', 4],
  ['hotstuff', 4],
] as const;

async function write(cluster: Cluster, prefix: string, count: number, padding = 0) {
  const client = await cluster.releasedClient(cluster.ids);
  const entries = Array.from({ length: count }, (_, i) => [`${prefix}/${i}`, `värde ${i}`.padEnd(padding)] as const);
  await Promise.all(entries.map(([key, value]) => client.propose(key, value)));
  return new Map<string, string>(entries);
}

describe.for(RELEASES)('what $version stored', (release) => {
  let released: string;
  let current: string;
  beforeAll(async () => {
    released = (await releasedDeployment(release)).root;
    current = (await upgradedDeployment(release)).root;
  });

  async function releasedCluster(mechanism: string, size: number) {
    const cluster = await Cluster.configure(released, mechanism, size);
    await cluster.start(cluster.ids, released);
    return cluster;
  }

  /** Kills every node and starts it with the current runtime, so that the data can only come from the disk. */
  async function restartUpgraded(cluster: Cluster) {
    await cluster.stop(cluster.ids, 'SIGKILL');
    await cluster.start(cluster.ids, current);
  }

  it.for(KEY_VALUE_MECHANISMS)('the data directories of %s open with every key', async ([mechanism, size]) => {
    const cluster = await releasedCluster(mechanism, size);
    const before = await write(cluster, 'before', 20);
    await cluster.expectEntries(cluster.ids, before);
    await restartUpgraded(cluster);
    await cluster.expectEntries(cluster.ids, new Map([...before, ...(await write(cluster, 'after', 5))]));
  });

  it.for([
    ['gossip', 3, 'a rumor'],
    ['geometric-consensus', 5, '[0.5, 2]'],
    ['riemannian-barycenter', 4, '[0, 0, 1]'],
  ] as const)(
    'the data directories of %s, which has no keys, open with its value',
    async ([mechanism, size, value]) => {
      const cluster = await releasedCluster(mechanism, size);
      const clients = await Promise.all(cluster.ids.map((id) => cluster.releasedClient([id])));
      await Promise.all(clients.map((client) => client.submit(value)));
      await cluster.expectEntries(cluster.ids, new Map([['value', value]]));
      await restartUpgraded(cluster);
      await cluster.expectEntries(cluster.ids, new Map([['value', value]]));
    },
  );

  it('data directories open after a migration and after log compaction', async () => {
    const cluster = await releasedCluster('paxos', 3);
    const migrated = await write(cluster, 'migrated', 20);
    await output(runtimeOf(released), 'migrate', 'start', '--to', 'raft', ...cluster.configFlags('n1'));
    const checkpoints = () => globSync('n?/**/*.image', { cwd: cluster.directory });
    let compacted = await write(cluster, 'large', 16, 100_000);
    for (let round = 0; round < 100 && checkpoints().length < 3; round++) {
      compacted = await write(cluster, 'large', 16, 100_000 + round);
    }
    expect(checkpoints().length).toBeGreaterThanOrEqual(3);
    await restartUpgraded(cluster);
    expect(await (await cluster.get('n1', '/v1/cluster/mechanism')).json()).toMatchObject({ epoch: 2 });
    await cluster.expectEntries(cluster.ids, new Map([...migrated, ...compacted]));
  });

  it('a snapshot verifies and restores into a new cluster', async () => {
    const source = await releasedCluster('raft', 3);
    const entries = await write(source, 'saved', 50);
    const file = join(source.directory, 'backup.snapshot');
    await source.expectEntries(['n1'], entries);
    await output(runtimeOf(released), 'snapshot', 'save', file, ...source.configFlags('n1'));
    await source.stop(source.ids);

    const verified = await output(runtimeOf(released), 'snapshot', 'verify', file);
    expect(await output(runtimeOf(current), 'snapshot', 'verify', file)).toMatchObject(verified);
    const target = await Cluster.configure(released, 'raft', 3);
    await target.start(target.ids, current);
    await output(runtimeOf(current), 'snapshot', 'restore', file, ...target.configFlags('n1'));
    await target.expectEntries(target.ids, entries);
  });

  it('an audit log verifies, and an upgraded node continues its hash chain', async () => {
    const cluster = await releasedCluster('raft', 3);
    const verify = (root: string, ...flags: string[]) =>
      output(runtimeOf(root), 'audit', 'verify', ...cluster.configFlags('n1'), ...flags);
    await write(cluster, 'before', 5);
    await output(runtimeOf(released), 'migrate', 'start', '--to', 'paxos', ...cluster.configFlags('n1'));
    await cluster.stop(cluster.ids);
    const before = await verify(released);
    expect(await verify(current)).toMatchObject(before);

    await cluster.start(cluster.ids, current);
    await output(runtimeOf(current), 'migrate', 'start', '--to', 'raft', ...cluster.configFlags('n1'));
    await cluster.stop(cluster.ids);
    const after = await verify(current, '--head', `${before.head.number}:${before.head.hash}`);
    expect(after.entries).toBeGreaterThan(before.entries);
  });
});
