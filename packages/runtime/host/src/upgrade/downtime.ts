/**
 * @file Refuses an upgrade to this runtime that would stop a running cluster. The installers of older releases do not
 * know which feature versions it serves, so the runtime refuses when they run its checks.
 */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { codes, HyperSyncError, systemClock } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { dataFoldersOf, runningDataDirs } from '@hypersync/base/local-nodes';
import { isLocked, nodeLockFiles } from '@hypersync/base/lock-files';
import { downtimeOf, oldestServedVersion } from '@hypersync/manifest/builds';
import { nodeFileSystem, openStore } from '@hypersync/store';
import { readStoredEpoch } from '../datadir/durable-storage.ts';
import { featureVersionOf } from '../epoch/old-rules.ts';
import type { Host } from '../plugins/host.ts';

const onUnreadable = bestEffortErrorHandler('Reading the data directory of a node');

/** @throws HS-1653 if a node runs in the data directory, at a feature version that this runtime does not serve. */
export async function refuseDowntime({ manifest: { runtime } }: Host, dataDir: string): Promise<void> {
  // A directory that cannot be read may belong to another user, or be no data directory at all.
  const epoch = await readStoredEpoch(dataDir, null).catch(onUnreadable);
  if (epoch == null || featureVersionOf(epoch) >= oldestServedVersion(runtime)) return;
  if (isLocked(nodeLockFiles, join(dataDir, 'lock')))
    throw new HyperSyncError(codes.upgradeNeedsDowntime, downtimeOf(runtime, featureVersionOf(epoch)));
}

/** Runs `refuseDowntime` for each node of an installation, unless the generation has passed a self-test before. */
export async function refuseDowntimeOnHost(host: Host, root: string): Promise<void> {
  const { generations } = openStore({ root, fs: nodeFileSystem, clock: systemClock }).state();
  if (generations.some(({ id, health }) => id === host.generation && health === 'healthy')) return;
  const usual = dataFoldersOf(root).flatMap((cwd) => globSync('*', { cwd }).map((name) => join(cwd, name)));
  for (const dataDir of new Set([...usual, ...runningDataDirs(root)])) await refuseDowntime(host, dataDir);
}
