import { LIMITS } from '@hypersync/base';

/** The limits of the built-in store. They affect the results of commands, so all members must use the same. */
export interface StoreSettings {
  /** Limit on the size of the current keys and values, counting `KEY_OVERHEAD` for each key. */
  readonly quotaBytes: number;
  /** The number of revisions that automatic compaction keeps. */
  readonly historyRevisions: number;
}

export const DEFAULT_STORE_SETTINGS: StoreSettings = {
  quotaBytes: LIMITS.defaultQuotaBytes,
  historyRevisions: 100_000,
};

/** The allowed values of each setting. */
export const STORE_SETTING_RANGES = {
  quotaBytes: { min: 64 * 1024, max: LIMITS.quotaBytes },
  historyRevisions: { min: 1, max: 10_000_000 },
} as const satisfies Record<keyof StoreSettings, object>;

export const KEY_OVERHEAD = 16;

/** Sizes that shape the log. They are part of the feature version; only tests use others. */
export interface Geometry {
  /** A segment is full, and a checkpoint is due, at either limit. */
  readonly bytes: number;
  readonly records: number;
}

export const GEOMETRY: Geometry = { bytes: 4 * 1024 * 1024, records: 8192 };
