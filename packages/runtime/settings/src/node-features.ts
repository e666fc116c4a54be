import { formatSize, LIMITS, parseSize } from '@hypersync/base';
import type { NodeSettings } from './node-settings.ts';

/** The feature version, store settings and governance with which a new cluster starts. */
export interface FeatureConfiguration {
  readonly featureVersion?: number;
  readonly store?: {
    readonly quotaBytes?: number;
    readonly historyRevisions?: number;
    readonly requestBytes?: number;
    readonly txnOperations?: number;
  };
  /** Present if governance is enabled. */
  readonly governance?: {
    readonly minimumStake?: number;
    readonly slashPercent?: number;
    readonly epochSeconds?: number;
  };
}

const SIZES = {
  quota: { min: 64 * 1024, max: LIMITS.quotaBytes, example: '512MiB or 4GiB' },
  request_size: { min: LIMITS.proposalBytes, max: LIMITS.storeRequestBytes, example: '3MiB' },
} as const;

/**
 * Reads `feature_version`, `state` and `governance`.
 * @throws HS-1007 if a size is out of range.
 */
export function featuresOf(settings: NodeSettings): FeatureConfiguration {
  const { feature_version: featureVersion, state = {} } = settings.document.consensus;
  const { quota, history, request_size: requestSize, txn_operations: txnOperations } = state;
  const store = {
    ...(quota !== undefined && { quotaBytes: sizeIn(settings, 'quota', quota) }),
    ...(history !== undefined && { historyRevisions: history }),
    ...(requestSize !== undefined && { requestBytes: sizeIn(settings, 'request_size', requestSize) }),
    ...(txnOperations !== undefined && { txnOperations }),
  };
  return { ...(featureVersion !== undefined && { featureVersion }), store, ...governanceOf(settings) };
}

function governanceOf(settings: NodeSettings): Pick<FeatureConfiguration, 'governance'> {
  const { governance } = settings.document.consensus;
  if (governance?.enabled !== true) return {};
  const { minimum_stake: minimumStake, slash_percent: slashPercent, epoch_seconds: epochSeconds } = governance;
  return {
    governance: {
      ...(minimumStake !== undefined && { minimumStake }),
      ...(slashPercent !== undefined && { slashPercent }),
      ...(epochSeconds !== undefined && { epochSeconds }),
    },
  };
}

function sizeIn(settings: NodeSettings, name: keyof typeof SIZES, size: string | number): number {
  const { min, max, example } = SIZES[name];
  const bytes = parseSize(String(size));
  if (bytes !== null && bytes >= min && bytes <= max) return bytes;
  throw settings.errorAt(['consensus', 'state', name], {
    message: `is not a size from ${formatSize(min)} to ${formatSize(max)}.`,
    fix: `Write it like ${example}.`,
  });
}
