import { type IntegerSetting, integerProblems, withDefaults } from '@hypersync/consensus-kit';
import { MECHANISM_FEATURES, type ConfigProblem, type MechanismInit } from '@hypersync/interface';

export const SETTINGS = {
  antiEntropyIntervalMs: {
    min: 10,
    max: 60_000,
    default: 100,
    reason:
      'digests are sent at this interval; a shorter one costs more than the deltas, and a longer one delays repair',
  },
  idleIntervalMs: {
    min: 100,
    max: 600_000,
    default: 2_000,
    reason: 'digests are sent at this interval while all members are known to be up to date',
  },
  repairDelayMs: {
    min: 1,
    max: 10_000,
    default: 40,
    reason: 'a missing delta is assumed lost after this delay; without one, every reordered delta would be sent twice',
  },
  maxEarlyDeltas: {
    min: 1,
    max: 65_536,
    default: 256,
    reason: 'this many out-of-order deltas are buffered; further deltas are dropped and repaired later',
  },
  maxLogDots: {
    min: 16,
    max: 10_000_000,
    default: 65_536,
    reason: 'the delta log holds this many dots; a member that is further behind receives the full state',
  },
  maxPartBytes: {
    min: 4_096,
    max: 2_097_152,
    default: 262_144,
    reason: 'a larger repair reply is split into parts of this size, each of which must fit in a 4 MiB message',
  },
  maxTransferBytes: {
    min: 2_097_152,
    max: 1_073_741_824,
    default: 134_217_728,
    reason: 'both sides buffer a multi-part reply of up to this size, so the whole encoded state must fit',
  },
  maxStateBytes: {
    min: 1_048_576,
    max: 536_870_912,
    default: 67_108_864,
    reason: 'mutations that add data are rejected as "overloaded" when the state exceeds this size',
  },
} as const satisfies Readonly<Record<string, IntegerSetting>>;

export type CrdtConfig = { readonly [K in keyof typeof SETTINGS]: number };

export function validateConfig(config: Readonly<Record<string, unknown>>, _nodes: number): readonly ConfigProblem[] {
  const problems = integerProblems(SETTINGS, config);
  if (problems.length > 0) return problems;
  const { maxTransferBytes, maxStateBytes } = readConfig(config);
  // Concurrent mutations can push the merged state above `maxStateBytes`.
  if (maxTransferBytes < 2 * maxStateBytes) {
    problems.push({
      key: 'maxTransferBytes',
      allowed: `at least twice maxStateBytes (${2 * maxStateBytes})`,
      reason: 'a lagging member can never catch up if the whole state does not fit in one transfer',
    });
  }
  return problems;
}

export function readConfig(config: Readonly<Record<string, unknown>>): CrdtConfig {
  return withDefaults(SETTINGS, config);
}

/** Whether the cluster's feature version allows a feature. */
export function hasFeature({ featureVersion = 0 }: MechanismInit, feature: keyof typeof MECHANISM_FEATURES): boolean {
  return featureVersion >= MECHANISM_FEATURES[feature];
}

/** Room in a transfer for the write that crosses the quota, and for receipts. */
const TRANSFER_MARGIN_BYTES = 4_194_304;

/** Returns the size of the largest repair that a member accepts. Every writer may have filled the quota on its own. */
export function transferLimit({ maxTransferBytes, maxStateBytes }: CrdtConfig, writers: number): number {
  const merged = writers * (2 * maxStateBytes + TRANSFER_MARGIN_BYTES);
  return Math.min(Math.max(maxTransferBytes, merged), SETTINGS.maxTransferBytes.max);
}
