/**
 * @file The feature versions and formats at which installed plugins can run. Members need not run the same version of a
 * plugin, and a plugin can be older than the host: a program can open an older installation, and a newer version can be
 * yanked.
 */
import { codes, HyperSyncError } from '@hypersync/base';
import { formatsOf } from '@hypersync/interface';
import { OLDEST_SERVED_VERSION } from '@hypersync/kv-model';
import { runtimeCapabilities } from '@hypersync/manifest/builds';
import type { Epoch } from '../epoch/epoch.ts';
import { featureVersionOf } from '../epoch/old-rules.ts';
import { formatOf } from '../epoch/format.ts';
import { pluginFeatureVersion, sandboxedUpTo } from '../plugins/admission.ts';
import type { Host } from '../plugins/host.ts';

/**
 * Checks that the installed plugin and its sandbox can run an epoch. For an old epoch, they must also support the
 * version to which it will be raised.
 *
 * @throws HS-1007 if the installed plugin of the epoch's mechanism cannot run at its feature version or format.
 */
export function requireFeatureSupport(host: Host, epoch: Epoch): void {
  const plugin = host.plugin(epoch.mechanism);
  const { name, version } = plugin.entry;
  const needed = Math.max(featureVersionOf(epoch), OLDEST_SERVED_VERSION);
  const format = formatOf(epoch);
  const { min, max } = formatsOf(plugin.descriptor);
  const tooOld = (what: string): HyperSyncError =>
    new HyperSyncError(
      codes.invalidConfiguration,
      `Plugin ${name} ${version} is too old for ${what}. Run hyper-install upgrade on this node's host.`,
      { hint: 'Install a newer version of the plugin, and start the node again.' },
    );
  if (needed > sandboxedUpTo(runtimeCapabilities(host.manifest.runtime).featureVersion))
    throw new HyperSyncError(
      codes.invalidConfiguration,
      `The installation's runtime ${host.runtimeVersion} is too old for feature version ${needed}.`,
      { hint: "Run hyper-install upgrade on this node's host." },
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
