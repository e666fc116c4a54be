/** @file The fields of an epoch record that depend on its feature version. `FEATURES` lists what each version adds. */
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { FEATURES, hasFeature, OLDEST_SERVED_VERSION, type Feature } from '@hypersync/kv-model';
import {
  DEFAULT_STORE_SETTINGS,
  firstApplicationRecord,
  STORE_SETTING_RANGES,
  type ApplicationRecord,
  type StateMachine,
  type StoreSettings,
} from '@hypersync/state';
import { DEFAULT_SNAPSHOT_BYTES } from '../plugins/log-retention.ts';
import { FEATURE_VERSION, isStoreSettings, type Epoch } from './epoch.ts';
import { isSecuritySettings, packSecurity, type SecuritySettings } from './security-settings.ts';
import { isKnownTimeZone, isUpgradePolicy, type UpgradePolicy } from './upgrade-policy.ts';
import { featureVersionOf } from './old-rules.ts';

/** The fields of an epoch record that `nextFeatures` decides. */
export type Features = Pick<Epoch, 'featureVersion' | 'store'>;

/**
 * Returns the fields with which an epoch record changes the feature version or the store's settings. A cluster that is
 * being bootstrapped has no `current`. The version is at least the oldest that this release serves.
 *
 * @throws HS-1007 if the version or a setting is not possible.
 */
export function nextFeatures(
  current: Features | null,
  wanted: { [Name in keyof Features]?: Features[Name] | undefined },
): Features {
  const lowest = Math.max(OLDEST_SERVED_VERSION, featureVersionOf(current ?? {}));
  const featureVersion = wanted.featureVersion ?? (current === null ? FEATURE_VERSION : lowest);
  const store = { ...current?.store, ...wanted.store };
  if (!Number.isInteger(featureVersion) || featureVersion < lowest || featureVersion > FEATURE_VERSION)
    throw new HyperSyncError(
      codes.invalidConfiguration,
      `Feature version ${featureVersion} is not possible: the lowest is ${lowest}, and the highest is ${FEATURE_VERSION}.`,
      { hint: 'Leave out the setting feature_version, or the option featureVersion.' },
    );
  if (Object.keys(store).length === 0) return { featureVersion };
  if (isStoreSettings(store)) return { featureVersion, store };
  const ranges = Object.entries(STORE_SETTING_RANGES).map(([name, { min, max }]) => `${name} from ${min} to ${max}`);
  throw invalid(`The settings of the store are invalid. They are integers: ${ranges.join(', and ')}.`);
}

const invalid = (message: string): HyperSyncError => new HyperSyncError(codes.invalidConfiguration, message);

/**
 * Adds the upgrade policy to the request for an epoch.
 *
 * @param change The new policy, or null to remove it. The default keeps that of `current`.
 * @throws HS-2053 if the policy is invalid.
 */
export function withUpgradePolicy(next: Epoch, current: Epoch, change: UpgradePolicy | null | undefined): Epoch {
  if (change === undefined)
    return current.unattended === undefined ? next : { ...next, unattended: current.unattended };
  if (change === null) return next;
  const refused = (problem: string): HyperSyncError =>
    new HyperSyncError(codes.migrationNotPossible, `${problem} Nothing has changed.`, {
      hint: 'Run hypersync upgrade auto --help for the settings of a policy.',
    });
  if (!isUpgradePolicy(change)) throw refused('The upgrade policy has a setting that is missing, repeated or invalid.');
  const { timeZone } = change.window;
  if (!isKnownTimeZone(timeZone)) throw refused(`The time zone "${timeZone}" is unknown.`);
  return { ...next, unattended: change };
}

/**
 * Adds the security settings to the request for an epoch. Once a cluster has them, every later epoch does.
 *
 * @param change The new settings. The default keeps those of `current`.
 * @throws HS-1007 if a setting is invalid, and HS-1008 if they are too large.
 */
export function withSecurity(next: Epoch, current: Epoch, change: SecuritySettings | undefined): Epoch {
  if (change === undefined) return current.security === undefined ? next : { ...next, security: current.security };
  if (!isSecuritySettings(change)) throw invalid('A security setting is missing, too long or invalid.');
  return { ...next, security: packSecurity(change) };
}

/** Whether an epoch's record says which application the cluster runs. */
export const namesApplication = ({ featureVersion }: Features): boolean =>
  hasFeature(featureVersion, 'applicationRecords');

/**
 * Returns the application of an epoch, or null for the built-in store. A record that cannot name one is taken to be of
 * this node's, at version 1.
 */
export function applicationOf(epoch: Epoch, machine: StateMachine): ApplicationRecord | null {
  if (namesApplication(epoch)) return epoch.application ?? null;
  const own = firstApplicationRecord(machine);
  return own && { ...own, version: 1 };
}

/**
 * Adds the application to the request for an epoch.
 *
 * @param change The new record. The default keeps that of `current`.
 * @throws HS-2019 if the feature version does not allow the change.
 */
export function withApplication(next: Epoch, current: ApplicationRecord | null, change?: ApplicationRecord): Epoch {
  if (change !== undefined) requireApplicationRecords(next, "New versions of an application's rules");
  const application = change ?? current;
  return application === null || !namesApplication(next) ? next : { ...next, application };
}

/** @throws HS-2019, with the advice to raise the feature version, if the epoch's record cannot name an application. */
export function requireApplicationRecords(epoch: Epoch, what: string): void {
  requireFeature(epoch, 'applicationRecords', what);
}

/** Up to this many members, the cap on stakes gives all members equal votes, whatever their reputation. */
const EQUAL_VOTES_MEMBERS = 6;

/** @throws HS-2019 if `next` newly lets the weights of proof of stake change, while that could fork the chain. */
export function requireSafeStakes(next: Epoch, current: Epoch): void {
  if (next.mechanism !== 'proof-of-stake') return;
  const { standby = '' } = next.config;
  if (standby !== '' && standby !== current.config['standby']) requireFeature(next, 'dynasties', 'Members on standby');
  const followsReputation = (epoch: Epoch): boolean =>
    mechanismConfigOf(epoch)['weighting'] === 'capped' && epoch.members.length > EQUAL_VOTES_MEMBERS;
  if (followsReputation(next) && !followsReputation(current))
    requireFeature(next, 'dynasties', `Capped stakes among more than ${EQUAL_VOTES_MEMBERS} members`);
}

function requireFeature(epoch: Epoch, feature: Feature, what: string): void {
  if (hasFeature(epoch.featureVersion, feature)) return;
  const needed = FEATURES[feature];
  throw new HyperSyncError(codes.unsupportedOperation, `${what} need feature version ${needed}.`, {
    hint: `Once every member runs this release, run hypersync feature-version raise, or call node.migration.start({ mechanism: '${epoch.mechanism}', featureVersion: ${needed} }).`,
  });
}

/** The share of the snapshot size limit that the state may use. The rest is for writes in flight and deduplication. */
const QUOTA_SHARE = 3 / 4;

/** Returns the quota of a state whose snapshots pass through the mechanism. */
export function inlineQuotaOf({ config }: Epoch): number {
  return Math.floor(QUOTA_SHARE * Number(config['maxSnapshotBytes'] ?? LIMITS.beginningBytes));
}

/**
 * Returns the settings of the built-in store. If the operator has lowered `maxSnapshotBytes` and has set no quota, the
 * quota follows that setting.
 */
export function storeSettingsOf(epoch: Epoch): StoreSettings {
  const isLowered = Number(epoch.config['maxSnapshotBytes']) < DEFAULT_SNAPSHOT_BYTES;
  return { ...DEFAULT_STORE_SETTINGS, ...(isLowered && { quotaBytes: inlineQuotaOf(epoch) }), ...epoch.store };
}

/**
 * Returns the configuration that the mechanism runs with. Under governance, proof of stake takes the members' weights
 * as they are, so that the formula is not applied twice.
 */
export function mechanismConfigOf({ config, governance }: Pick<Epoch, 'config' | 'governance'>): Epoch['config'] {
  return governance !== undefined && config['weighting'] === 'capped' ? { ...config, weighting: 'stake' } : config;
}
