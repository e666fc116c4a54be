import { formatSize, LIMITS, parseSize } from '@hypersync/base';
import type { NodeSettings } from './node-settings.ts';

export interface FeatureConfiguration {
  readonly featureVersion?: number;
  readonly store?: { readonly quotaBytes?: number; readonly historyRevisions?: number };
  /** Present if governance is enabled. */
  readonly governance?: {
    readonly minimumStake?: number;
    readonly slashPercent?: number;
    readonly epochSeconds?: number;
  };
}

const MIN_QUOTA_BYTES = 64 * 1024;

/**
 * Reads `feature_version`, `state` and `governance`.
 * @throws HS-1007 if the quota is out of range, or the feature version has no such settings.
 */
export function featuresOf(settings: NodeSettings): FeatureConfiguration {
  const { feature_version: featureVersion, state: { quota, history } = {} } = settings.document.consensus;
  const store = {
    ...(quota !== undefined && { quotaBytes: quotaIn(settings, quota) }),
    ...(history !== undefined && { historyRevisions: history }),
  };
  if (featureVersion === 1 && Object.keys(store).length > 0)
    throw settings.errorAt(['consensus', 'feature_version'], {
      message: 'is 1, but the settings under "state" need feature version 2.',
      fix: 'Remove feature_version, or the settings under "state".',
    });
  return { ...(featureVersion !== undefined && { featureVersion }), store, ...governanceOf(settings) };
}

function governanceOf(settings: NodeSettings): Pick<FeatureConfiguration, 'governance'> {
  const { feature_version: featureVersion, governance } = settings.document.consensus;
  if (governance?.enabled !== true) return {};
  if (featureVersion === 1)
    throw settings.errorAt(['consensus', 'feature_version'], {
      message: 'is 1, but governance needs feature version 2.',
      fix: 'Remove feature_version, or the settings under "governance".',
    });
  const { minimum_stake: minimumStake, slash_percent: slashPercent, epoch_seconds: epochSeconds } = governance;
  return {
    governance: {
      ...(minimumStake !== undefined && { minimumStake }),
      ...(slashPercent !== undefined && { slashPercent }),
      ...(epochSeconds !== undefined && { epochSeconds }),
    },
  };
}

function quotaIn(settings: NodeSettings, quota: string | number): number {
  const bytes = parseSize(String(quota));
  if (bytes !== null && bytes >= MIN_QUOTA_BYTES && bytes <= LIMITS.quotaBytes) return bytes;
  throw settings.errorAt(['consensus', 'state', 'quota'], {
    message: `is not a size from ${formatSize(MIN_QUOTA_BYTES)} to ${formatSize(LIMITS.quotaBytes)}.`,
    fix: 'Write it like 512MiB or 4GiB.',
  });
}
