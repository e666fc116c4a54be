/** @file Brings a stored cluster to the newest feature version. Until then, its nodes take no application requests. */
import assert from 'node:assert/strict';
import { FEATURE_VERSION, type Host } from '@hypersync/host';
import type { Run } from '../../e2e/harness/vendor.ts';
import { eventually, type Cluster } from './cluster.ts';
import { outputInProcess, startInProcess } from './in-process.ts';

/** Waits until every member of a running cluster is at the newest feature version. */
export async function raise(host: Host, cluster: Cluster): Promise<void> {
  await eventually(() => outputInProcess(host, 'feature-version', 'raise', '--yes', ...cluster.configFlags('n1')));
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
  await raise(host, cluster);
}
