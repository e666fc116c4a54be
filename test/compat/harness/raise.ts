/** @file Brings a stored cluster to a feature version at which its nodes take the requests of applications. */
import assert from 'node:assert/strict';
import type { Host } from '@hypersync/host';
import { OLDEST_SERVED_VERSION } from '@hypersync/kv-model';
import type { Run } from '../../e2e/harness/vendor.ts';
import { eventually, type Cluster } from './cluster.ts';
import { startInProcess } from './in-process.ts';

/** Waits until the members of a running cluster have raised its feature version by themselves. */
export async function awaitRaise(cluster: Cluster): Promise<void> {
  for (const id of cluster.ids) {
    await eventually(async () => {
      const inUse = (await (await cluster.get(id, '/v1/cluster/mechanism')).json()) as Run['json'];
      assert.ok(inUse.featureVersion >= OLDEST_SERVED_VERSION, `The feature version of ${id}`);
    });
  }
}

/** Starts all members with the plugins of `host`, and waits for the raise. */
export async function startAndRaise(host: Host, cluster: Cluster, ...settings: readonly string[]): Promise<void> {
  await startInProcess(host, cluster, cluster.ids, ...settings);
  await awaitRaise(cluster);
}
