/**
 * @file The cluster feature version says what the log, the peer messages and the data directory may contain. It is part
 * of the epoch record, so the members agree on it, and it never decreases. At version 1, the state is in memory, and
 * snapshots pass through the mechanism.
 */
import { MECHANISM_FEATURES } from '@hypersync/interface';

/** The feature version that introduces each feature on which stored data depends. A released row never changes. */
export const FEATURES = {
  /** The epoch record and the data directory name their feature version, so that an older runtime refuses them. */
  versionedRecords: 2,
  /** The state is on disk, in checkpoints. */
  checkpoints: 2,
  /** The built-in store has revisions, transactions, leases, key watches and settings. */
  revisionedStore: 2,
  /** A log entry can hold several writes. */
  packedEntries: 2,
  /** Stakes and reputation can decide the voting weights. */
  governance: 2,

  /** The deduplication table keeps an operation when it drops its result. */
  retryWindow: 3,
  /** Leases keep their remaining time across restarts. */
  durableLeaseTime: 3,
  /** A lease can have an owner, and a command names its actor. */
  leaseOwners: 3,
  /** A lease can have a 64-bit ID. */
  wideLeases: 3,
  /** A restore carries leases as entries of their own, including those without keys. */
  savedLeases: 3,
  /** The store keeps the claims on locks apart from the leases. */
  lockClaims: 3,
  /** Requests have etcd's limits, which the cluster can change, and a command can span several log entries. */
  etcdLimits: 3,
  /** A compaction frees disk space without further writes. */
  idleReclamation: 3,
  /** The ranges of commands skip the reserved keys. */
  storeSkipsReservedKeys: 3,
  /** The record of key backups survives a restore. */
  restoreKeepsKeyBackups: 3,
  /** The epoch record can hold a policy for unattended upgrades. */
  upgradePolicy: 3,
  /** The epoch record can hold the security settings. */
  securitySettings: 3,
  /** A genesis holds the members and weights of earlier epochs. */
  epochHistory: 3,

  /** A stop sign names the accepted losses of data, and typed values migrate as text or JSON. */
  checkedLosses: 4,
  /** The epoch record names the cluster's ID and the data directory with which each member votes. */
  clusterIdentity: 4,
  /** A node fetches the state before it joins, and a command makes the members take a checkpoint. */
  prefetch: 4,
  /** A command makes a store without keys continue from a later revision. */
  skippedRevisions: 4,
  /** One command renews many leases. */
  batchedRenewals: 4,

  /** The epoch record names the settings that the operator has chosen. */
  chosenSettings: 5,
  /** The epoch record lists the keys that the cluster's issuer has certified. */
  keyRecords: 5,
  /** An etcd lease gets an alternative store ID if another lease has its first. */
  alternativeStoreIds: 5,

  /**
   * The epoch record names the application and the version of its rules. The application's state is kept in
   * checkpoints even if it does not stream, and its commands can have keys.
   */
  applicationRecords: 6,
  /** Under a Byzantine mechanism, a checkpoint has the digest and the position of each remembered request. */
  receipts: 6,

  // Plugins cannot import this package, so the interface defines their rows.
  ...MECHANISM_FEATURES,
} as const;

/** The name of a feature that depends on the cluster feature version. */
export type Feature = keyof typeof FEATURES;

/** Whether a feature version has a feature. A record or a report that names no version is at version 1. */
export function hasFeature(featureVersion: number | undefined, feature: Feature): boolean {
  return (featureVersion ?? 1) >= FEATURES[feature];
}

/** The oldest feature version at which a node takes requests. It opens an older epoch only to end it. */
export const OLDEST_SERVED_VERSION = 5;
