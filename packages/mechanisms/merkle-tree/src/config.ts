import { type IntegerSetting, settingProblems, withDefaults } from '@hypersync/consensus-kit';
import { MECHANISM_FEATURES, type ConfigProblem, type MechanismInit } from '@hypersync/interface';

export const SETTINGS = {
  antiEntropyIntervalMs: {
    min: 10,
    max: 60_000,
    default: 100,
    reason:
      'digests are sent at this interval; a shorter one costs more than the writes, and a longer one delays repair',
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
    reason: 'a missing write is assumed lost after this delay; without one, every reordered write would be sent twice',
  },
  collectIntervalMs: {
    min: 100,
    max: 86_400_000,
    default: 5_000,
    reason: 'collectable tombstones are batched for this long, because each collection is a replicated write',
  },
  maxEarlyRows: {
    min: 1,
    max: 65_536,
    default: 1_024,
    reason: 'this many out-of-order rows are buffered; further rows are dropped and repaired later',
  },
  maxPartBytes: {
    min: 4_096,
    max: 2_097_152,
    default: 262_144,
    reason: 'this limits one repair reply, which must fit in a 4 MiB message together with one more 1 MiB value',
  },
  maxTransferBytes: {
    min: 2_097_152,
    max: 1_073_741_824,
    default: 134_217_728,
    reason: 'a repair buffers up to this many bytes before it is applied, so the whole state must fit',
  },
  maxStateBytes: {
    min: 1_048_576,
    max: 536_870_912,
    default: 67_108_864,
    reason: 'puts are rejected as "overloaded" when the rows exceed this size',
  },
} as const satisfies Readonly<Record<string, IntegerSetting>>;

export const CHOICES = {
  authentication: {
    allowed: ['channel', 'signatures'],
    reason:
      'signatures keep relays from forging or altering rows, at the cost of one signature and n - 1 verifications each',
  },
} as const;

export type MerkleTreeConfig = { readonly [K in keyof typeof SETTINGS]: number } & {
  /** Whether authors sign their rows. */
  readonly signs: boolean;
};

export function validateConfig(config: Readonly<Record<string, unknown>>, _nodes: number): readonly ConfigProblem[] {
  const problems = settingProblems({ integers: SETTINGS, numbers: {}, choices: CHOICES }, config);
  if (problems.length > 0) return problems;
  const { maxTransferBytes, maxStateBytes } = readConfig(config);
  // Concurrent writes can push the merged state above `maxStateBytes`.
  if (maxTransferBytes < 2 * maxStateBytes) {
    problems.push({
      key: 'maxTransferBytes',
      allowed: `at least twice maxStateBytes (${2 * maxStateBytes})`,
      reason: 'a lagging member can never catch up if the whole state does not fit in one repair',
    });
  }
  return problems;
}

export function readConfig(config: Readonly<Record<string, unknown>>): MerkleTreeConfig {
  return { ...withDefaults(SETTINGS, config), signs: config['authentication'] === 'signatures' };
}

/** Whether writes name the versions that they replace, so that a tombstone can go before every member has it. */
export function tracksCausality({ featureVersion = 0 }: MechanismInit): boolean {
  return featureVersion >= MECHANISM_FEATURES.absentMembers;
}
