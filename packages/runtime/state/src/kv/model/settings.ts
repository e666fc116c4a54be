import { LIMITS } from '@hypersync/base';
import { hasFeature, HIGHEST_LIMITS, type RequestLimits } from '@hypersync/kv-model';

/** The limits of the built-in store. They affect the results of commands, so all members must use the same. */
export interface StoreSettings {
  /** Limit on the size of the current keys and values, counting `KEY_OVERHEAD` for each key. */
  readonly quotaBytes: number;
  /** The number of revisions that automatic compaction keeps. */
  readonly historyRevisions: number;
  /** Limit on the keys and values of one request. */
  readonly requestBytes?: number;
  /** Limit on the operations in a branch of a transaction. */
  readonly txnOperations?: number;
}

/** The settings of a store that the operator has not configured. */
export const DEFAULT_STORE_SETTINGS: StoreSettings = {
  quotaBytes: LIMITS.defaultQuotaBytes,
  historyRevisions: 100_000,
};

/** The allowed values of each setting. */
export const STORE_SETTING_RANGES = {
  quotaBytes: { min: 64 * 1024, max: LIMITS.quotaBytes },
  historyRevisions: { min: 1, max: 10_000_000 },
  requestBytes: { min: LIMITS.proposalBytes, max: LIMITS.storeRequestBytes },
  txnOperations: { min: LIMITS.txnOperations, max: LIMITS.txnBranchOperations },
} as const satisfies Record<keyof StoreSettings, object>;

/** Returns the limits that a member checks before it proposes a request. */
export function requestLimitsOf(settings: Partial<StoreSettings> = {}): RequestLimits {
  const { requestBytes = LIMITS.defaultStoreRequestBytes, txnOperations = LIMITS.txnOperations } = settings;
  return { ...HIGHEST_LIMITS, requestBytes, txnOperations };
}

/** Returns the most keys that one request may delete or compare, and that one lease may hold. */
export function maxKeysAt(featureVersion: number): number {
  return hasFeature(featureVersion, 'etcdLimits') ? LIMITS.requestKeys : LIMITS.deleteKeys;
}

/** The bytes that each key counts toward the quota, in addition to the key and its value. */
export const KEY_OVERHEAD = 16;

/** Sizes that shape the log. They are part of the feature version; only tests use others. */
export interface Geometry {
  /** A segment is full, and a checkpoint is due, at either limit. */
  readonly bytes: number;
  readonly records: number;
}

/** The geometry of every real cluster. */
export const GEOMETRY: Geometry = { bytes: 4 * 1024 * 1024, records: 8192 };
