/** @file Brings a stored cluster to the newest feature version. Until then, its nodes take no application requests. */
import assert from 'node:assert/strict';
import { FEATURE_VERSION, type Host } from '@hypersync/host';
import type { Run } from '../../e2e/harness/vendor.ts';
import { eventually, type Cluster } from './cluster.ts';
import { startInProcess } from './in-process.ts';

/** Waits until the members of a running cluster have raised its feature version to the newest. */
export async function awaitRaise(cluster: Cluster): Promise<void> {
  for (const id of cluster.ids) {
    await eventually(async () => {
      const inUse = (await (await cluster.get(id, '/v1/cluster/mechanism')).json()) as Run['json'];
      assert.equal(inUse.featureVersion, FEATURE_VERSION, `The feature version of ${id}`);
    });
  }
}

/** Starts all members with the plugins of `host`, and waits for the raise. */
export async function startAndRaise(host: Host, cluster: Cluster, ...settings: readonly string[]): Promise<void> {
  await startInProcess(host, cluster, cluster.ids, ...settings);
  await awaitRaise(cluster);
}
