/** @file Writes clusters below feature version 5 whose members were killed one by one, so that their logs differ. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { copyTree, type Run } from '../../e2e/harness/vendor.ts';
import * as content from '../content.ts';
import { Cluster, eventually } from '../harness/cluster.ts';
import { output, runtimeOf } from '../harness/programs.ts';
import type { Release } from '../releases.ts';
import { writeObjects } from './operations.ts';

const { UNRAISED } = content;

export async function writeUnraised(release: Release, root: string, directory: string): Promise<void> {
  for (const stored of content.unraisedClusters(release)) {
    await using cluster = await Cluster.configure(root, stored.mechanism, stored.size);
    const isNewest = stored.featureVersion === release.featureVersion;
    await cluster.start(cluster.ids, root, ...(isNewest ? [] : ['--feature-version', `${stored.featureVersion}`]));
    const hypersync = (...args: string[]): Promise<Run['json']> =>
      output(runtimeOf(root), ...args, ...cluster.configFlags('n1'));
    if (stored.hasStakes) {
      await hypersync('governance', 'enable', '--minimum-stake', `${UNRAISED.minimumStake}`);
      await hypersync('governance', 'stake', 'n2', `${UNRAISED.stake}`);
    }
    if (stored.mechanism === 'gossip') await fillGossip(cluster, hypersync);
    else await fillKeys(cluster, stored);
    await cluster.stop(cluster.ids, 'SIGKILL');
    copyTree(cluster.directory, join(directory, stored.name));
    console.log(stored.name);
  }
}

async function fillKeys(cluster: Cluster, { mechanism, hasTypes }: content.UnraisedCluster): Promise<void> {
  await cluster.write(content.SMALL_ENTRIES);
  await cluster.expectEntries(cluster.ids, content.SMALL_ENTRIES);
  // The leader is killed last, because only a leader appends entries that nobody else has.
  const { leader } = (await (await cluster.get('n1', '/v1/cluster')).json()) as Run['json'];
  const [last = '', ...others] = cluster.ids.toSorted((a, b) => Number(b === leader) - Number(a === leader));
  const client = await cluster.client([last]);

  await cluster.stop([others.pop()!], 'SIGKILL');
  await Promise.all([...UNRAISED.missed].map(([key, value]) => client.propose(key, value)));
  if (hasTypes && mechanism === 'crdt') await writeObjects(client);
  for (const value of hasTypes && mechanism === 'vector-clock' ? content.SIBLINGS.values : [])
    await client.siblings.put(content.SIBLINGS.key, value);

  await cluster.stop([others.pop()!], 'SIGKILL');
  const lastWrites = Promise.all([...UNRAISED.last].map(([key, value]) => client.propose(key, value)));
  if (content.COMMIT_LOCALLY.includes(mechanism)) await lastWrites;
  // Without a quorum, these writes are never acknowledged, and fail when the client is closed.
  else await Promise.race([lastWrites.catch(() => {}), sleep(2000)]);
}

/** Leaves events from an earlier epoch, which later ones have displaced from the result of a read. */
async function fillGossip(cluster: Cluster, hypersync: (...args: string[]) => Promise<unknown>): Promise<void> {
  const client = await cluster.client(['n1']);
  const [inherited, shared, missed, last] = UNRAISED.events;
  await client.submit(inherited);
  await hypersync('migrate', 'start', '--to', 'gossip', '--protocol-config', '{"fanout":4}');
  await client.submit(shared);
  for (const id of cluster.ids) {
    const reader = await cluster.client([id]);
    await eventually(async () => assert.equal((await reader.read('value')).value?.text(), shared));
  }
  await cluster.stop(['n3'], 'SIGKILL');
  await client.submit(missed);
  await cluster.stop(['n2'], 'SIGKILL');
  await client.submit(last);
}
