import { integerProblems, withDefaults, type IntegerSetting } from '@hypersync/consensus-kit';
import { REPLICA_SETTINGS } from '@hypersync/consensus-kit/replica';
import type { ConfigProblem } from '@hypersync/interface';

/** HotStuff settings. Durations are in milliseconds and sizes in bytes. */
export interface Config {
  /**
   * Number of certified blocks in consecutive rounds that commit the first one: 2 for Jolteon, 3 for chained HotStuff.
   */
  readonly chainLength: 2 | 3;
  /** Initial round timeout. */
  readonly baseTimeoutMs: number;
  /** Upper bound on the round timeout, which grows while nothing is committed. */
  readonly maxTimeoutMs: number;
  /** Interval between status messages. */
  readonly heartbeatMs: number;
  readonly maxValueBytes: number;
  /** Maximum size of a block's payload. */
  readonly maxBlockBytes: number;
  readonly maxPending: number;
  readonly ticketTimeoutMs: number;
}

const SETTINGS = {
  ...REPLICA_SETTINGS,
  chainLength: {
    default: 2,
    min: 2,
    max: 3,
    reason: '2 selects Jolteon, which commits one round sooner, and 3 selects chained HotStuff; 1 would be unsafe',
  },
  baseTimeoutMs: {
    default: 1000,
    min: 1,
    max: 60_000,
    reason: 'a short timeout skips correct leaders, and a long one delays skipping a failed leader',
  },
  maxTimeoutMs: {
    default: 60_000,
    min: 1,
    max: 3_600_000,
    reason: 'this caps the round timeout, which doubles while nothing is committed',
  },
  heartbeatMs: {
    ...REPLICA_SETTINGS.heartbeatMs,
    reason: 'idle nodes exchange their status at this interval to detect that they are behind',
  },
  maxBlockBytes: {
    default: 2_097_152,
    min: 16_384,
    max: 2_097_152,
    reason: 'a block and its payload must fit in a 4 MiB message when a node catches up',
  },
} satisfies Record<keyof Config, IntegerSetting>;

/** Bytes that a payload needs in addition to one value. */
const PAYLOAD_OVERHEAD = 1024;

/** Returns a problem for each unknown or invalid setting, or else for each pair of settings that conflict. */
export function checkConfig(config: Readonly<Record<string, unknown>>): ConfigProblem[] {
  const problems = integerProblems(SETTINGS, config);
  return problems.length > 0 ? problems : checkCombination(mergeConfig(config));
}

function checkCombination(merged: Config): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  if (merged.maxBlockBytes < merged.maxValueBytes + PAYLOAD_OVERHEAD) {
    const allowed = `at least maxValueBytes + ${PAYLOAD_OVERHEAD} = ${merged.maxValueBytes + PAYLOAD_OVERHEAD}`;
    problems.push({ key: 'maxBlockBytes', allowed, reason: 'the largest value must fit in a block' });
  }
  if (merged.maxTimeoutMs < merged.baseTimeoutMs) {
    const allowed = `at least baseTimeoutMs = ${merged.baseTimeoutMs}`;
    problems.push({ key: 'maxTimeoutMs', allowed, reason: 'the cap must not be below the initial timeout' });
  }
  return problems;
}

/** Applies defaults. `config` must have passed `checkConfig`. */
export function mergeConfig(config: Readonly<Record<string, unknown>>): Config {
  const merged = withDefaults(SETTINGS, config);
  return { ...merged, chainLength: merged.chainLength === 3 ? 3 : 2 };
}
