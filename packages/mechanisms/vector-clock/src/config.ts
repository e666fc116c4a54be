import { type IntegerSetting, settingProblems, withDefaults } from '@hypersync/consensus-kit';
import type { ConfigProblem } from '@hypersync/interface';

/** With more members, the vectors in a message would be larger than most values. */
export const MAX_MEMBERS = 128;

export const SETTINGS = {
  antiEntropyIntervalMs: {
    min: 10,
    max: 60_000,
    default: 100,
    reason:
      'digests are sent at this interval; a shorter one costs more than the events, and a longer one delays repair',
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
    reason: 'a missing event is assumed lost after this delay; without one, every reordered event would be sent twice',
  },
  contextWaitMs: {
    min: 0,
    max: 60_000,
    default: 2_000,
    reason: 'a request waits this long for its causal dependencies; clients time out within a minute',
  },
  maxPendingEvents: {
    min: 16,
    max: 1_000_000,
    default: 4_096,
    reason: 'this limits the number of events buffered until their causes arrive',
  },
  maxPendingBytes: {
    min: 2_097_152,
    max: 1_073_741_824,
    default: 16_777_216,
    reason: 'this limits the bytes buffered until their causes arrive; two values of the maximum size must fit',
  },
  maxUnstableEvents: {
    min: 16,
    max: 10_000_000,
    default: 65_536,
    reason: 'this many events are retained for members that lack them',
  },
  maxUnstableBytes: {
    min: 2_097_152,
    max: 1_073_741_824,
    default: 33_554_432,
    reason: 'this limits the bytes retained for members that lack them; two values of the maximum size must fit',
  },
  maxSiblings: {
    min: 1,
    max: 1_024,
    default: 64,
    reason: 'a put that would leave more concurrent values under one key is rejected, so the client must merge them',
  },
  maxBatchBytes: {
    min: 4_096,
    max: 2_097_152,
    default: 262_144,
    reason: 'this limits one repair message, which must fit in 4 MiB together with one more 1 MiB value',
  },
} as const satisfies Readonly<Record<string, IntegerSetting>>;

export const CHOICES = {
  authentication: {
    allowed: ['channel', 'signatures'],
    reason:
      'signatures keep relays from forging or altering events, at the cost of one signature and n - 1 verifications each',
  },
} as const;

export type VectorClockConfig = { readonly [K in keyof typeof SETTINGS]: number } & {
  /** Whether authors sign their events. */
  readonly signs: boolean;
};

export function validateConfig(config: Readonly<Record<string, unknown>>, nodes: number): readonly ConfigProblem[] {
  const problems = settingProblems({ integers: SETTINGS, numbers: {}, choices: CHOICES }, config);
  if (nodes > MAX_MEMBERS) {
    problems.push({
      key: 'nodes',
      allowed: `at most ${MAX_MEMBERS} members`,
      reason: 'every event carries one counter per member and every digest one per pair of members',
    });
  }
  return problems;
}

export function readConfig(config: Readonly<Record<string, unknown>>): VectorClockConfig {
  return { ...withDefaults(SETTINGS, config), signs: config['authentication'] === 'signatures' };
}
