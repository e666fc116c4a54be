/**
 * @file The feature versions and formats at which installed plugins can run. Members need not run the same version of a
 * plugin, and a plugin can be older than the host: a program can open an older installation, and a newer version can be
 * yanked.
 */
import { codes, HyperSyncError } from '@hypersync/base';
import { formatsOf } from '@hypersync/interface';
import { FEATURES } from '@hypersync/kv-model';
import type { PluginEntry } from '@hypersync/manifest';
import { runtimeCapabilities } from '@hypersync/manifest/builds';
import { FEATURE_VERSION, type Epoch } from '../epoch/epoch.ts';
import { featureVersionOf } from '../epoch/features.ts';
import { formatOf } from '../epoch/format.ts';
import { pluginFeatureVersion } from '../plugins/admission.ts';
import type { Host } from '../plugins/host.ts';

/**
 * Returns the default feature version of a new cluster, at which it can migrate to every installed mechanism. The
 * installations of an older release all have the same default, whatever their tier.
 */
export function defaultFeatureVersion(host: Host): number {
  // This host supports checkpoints with the sandbox of any runtime, so an old sandbox does not rule them out.
  const ofSandbox = Math.max(FEATURES.checkpoints, runtimeCapabilities(host.manifest.runtime).featureVersion);
  const ofPlugins = host.mechanisms.map(({ id }) => pluginFeatureVersion(host.plugin(id)));
  return Math.min(FEATURE_VERSION, ofSandbox, ...ofPlugins);
}

/** Returns the installed plugins that keep the default of a new cluster from being above this feature version. */
export function pluginsLimitedTo(host: Host, featureVersion: number): readonly PluginEntry[] {
  if (featureVersion >= FEATURE_VERSION) return [];
  return host.mechanisms
    .map(({ id }) => host.plugin(id))
    .filter((plugin) => pluginFeatureVersion(plugin) === featureVersion)
    .map(({ entry }) => entry);
}

/**
 * Checks that the installed plugin can run an epoch.
 *
 * @throws HS-1007 if the installed plugin of the epoch's mechanism cannot run at its feature version or format.
 */
export function requireFeatureSupport(host: Host, epoch: Epoch): void {
  const plugin = host.plugin(epoch.mechanism);
  const { name, version } = plugin.entry;
  const needed = featureVersionOf(epoch);
  const format = formatOf(epoch);
  const { min, max } = formatsOf(plugin.descriptor);
  const tooOld = (what: string): HyperSyncError =>
    new HyperSyncError(
      codes.invalidConfiguration,
      `Plugin ${name} ${version} is too old for ${what}. Run hyper-install upgrade on this node's host.`,
      { hint: 'Install a newer version of the plugin, and start the node again.' },
    );
  if (needed > pluginFeatureVersion(plugin)) throw tooOld(`feature version ${needed}`);
  if (format > max) throw tooOld(`its format ${format}`);
  if (format >= min) return;
  throw new HyperSyncError(
    codes.invalidConfiguration,
    `Plugin ${name} ${version} needs its format ${min} or later, but the cluster uses format ${format}.`,
    {
      hint: `Run an earlier version that has format ${min} on every member, and then hypersync feature-version raise. Upgrade after that.`,
    },
  );
}
