import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { readStoredEpoch } from '../datadir/durable-storage.ts';
import { settingsToRun } from '../epoch/settings.ts';
import { configProblems, inTemporaryRealm } from '../plugins/config.ts';
import type { Host } from '../plugins/host.ts';
import { refuseDowntime } from '../upgrade/downtime.ts';
import { admission } from './bootstrap.ts';

/** Whether the cluster of a data directory decides the security settings. The node may be running. */
export async function hasAdoptedSecurity(dataDir: string, self: NodeId): Promise<boolean> {
  return (await readStoredEpoch(dataDir, self))?.security !== undefined;
}

/** Returns the mechanism of the last epoch in a data directory; null if there is none. */
export async function storedMechanism(dataDir: string, self: NodeId): Promise<string | null> {
  return (await readStoredEpoch(dataDir, self))?.mechanism ?? null;
}

/**
 * Checks that an installation can resume a data directory: its feature version, its mechanism with its settings, and
 * its members under the license. It writes nothing, so the node may be running.
 *
 * @throws The error with which the node would fail to start, or HS-1653 if it runs and would stop serving.
 */
export async function checkDataDirectory(host: Host, dataDir: string, self: NodeId): Promise<void> {
  const epoch = await readStoredEpoch(dataDir, self);
  if (epoch === null) return;
  await refuseDowntime(host, dataDir);
  const { mechanism, members } = epoch;
  const plugin = host.plugin(mechanism);
  await plugin.assertLoadable?.();
  admission(host)(epoch, null);
  const [problem] = await inTemporaryRealm(host, plugin, async (realm) =>
    configProblems(realm, await settingsToRun(plugin, realm, epoch), members.length),
  );
  if (problem === undefined) return;
  throw new HyperSyncError(
    codes.invalidMechanismConfig,
    `${mechanism} rejects the cluster's setting ${problem.key}: it must be ${problem.allowed} (${problem.reason}). First change it, or reset it with null, in hypersync migrate start --protocol-config.`,
  );
}
