/**
 * @file The feature versions at which installed plugins can run. Members need not run the same version of a plugin, and
 * a plugin can be older than the host: a program can open an older installation, and a newer version can be yanked.
 */
import { codes, HyperSyncError } from '@hypersync/base';
import { FEATURE_VERSION, type Epoch } from '../epoch/epoch.ts';
import { featureVersionOf } from '../epoch/features.ts';
import type { Host } from '../plugins/host.ts';

/**
 * The released plugins that do not know the read messages of feature version 3, and would quarantine a member that
 * sends them. Their descriptors do not say so, and cannot change.
 */
const WITHOUT_READ_MESSAGES = {
  mechanisms: ['hotstuff', 'pbft', 'simple-bft', 'tendermint'],
  versions: ['1.0.0', '1.0.1'],
};

/** Returns the newest feature version at which this version of a mechanism's plugin can run among others. */
export function pluginFeatureVersion(mechanism: string, version: string): number {
  const { mechanisms, versions } = WITHOUT_READ_MESSAGES;
  return mechanisms.includes(mechanism) && versions.includes(version) ? 2 : FEATURE_VERSION;
}

/**
 * Returns the default feature version of a new cluster, at which it can migrate to every installed mechanism. The
 * installations of an older release all have the same default, whatever their tier.
 */
export function defaultFeatureVersion(host: Host): number {
  const supported = host.mechanisms.map(({ id, version }) =>
    host.plugin(id).predatesFeatureVersion === true ? 2 : pluginFeatureVersion(id, version),
  );
  return Math.min(FEATURE_VERSION, ...supported);
}

/** @throws HS-1007 if the installed plugin of the epoch's mechanism is too old for the epoch's feature version. */
export function requireFeatureSupport(host: Host, epoch: Epoch): void {
  const { name, version } = host.plugin(epoch.mechanism).entry;
  const needed = featureVersionOf(epoch);
  if (needed <= pluginFeatureVersion(epoch.mechanism, version)) return;
  throw new HyperSyncError(
    codes.invalidConfiguration,
    `Plugin ${name} ${version} is too old for feature version ${needed}. Run hyper-install upgrade on this node's host.`,
    { hint: 'Install a newer version of the plugin, and start the node again.' },
  );
}
