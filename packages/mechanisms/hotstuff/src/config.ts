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

interface Rule {
  readonly byDefault: number;
  readonly min: number;
  readonly max: number;
  readonly reason: string;
}

const RULES: { readonly [K in keyof Config]: Rule } = {
  chainLength: {
    byDefault: 2,
    min: 2,
    max: 3,
    reason: '2 selects Jolteon, which commits one round sooner, and 3 selects chained HotStuff; 1 would be unsafe',
  },
  baseTimeoutMs: {
    byDefault: 1000,
    min: 1,
    max: 60_000,
    reason: 'a short timeout skips correct leaders, and a long one delays skipping a failed leader',
  },
  maxTimeoutMs: {
    byDefault: 60_000,
    min: 1,
    max: 3_600_000,
    reason: 'this caps the round timeout, which doubles while nothing is committed',
  },
  heartbeatMs: {
    byDefault: 2000,
    min: 10,
    max: 600_000,
    reason: 'idle nodes exchange their status at this interval to detect that they are behind',
  },
  maxValueBytes: { byDefault: 1_048_576, min: 1, max: 1_048_576, reason: 'this limits the size of a proposed value' },
  maxBlockBytes: {
    byDefault: 2_097_152,
    min: 16_384,
    max: 2_097_152,
    reason: 'a block and its payload must fit in a 4 MiB message when a node catches up',
  },
  maxPending: {
    byDefault: 4096,
    min: 1,
    max: 100_000,
    reason: 'this limits the pending client operations that a node holds in memory',
  },
  ticketTimeoutMs: {
    byDefault: 30_000,
    min: 10,
    max: 3_600_000,
    reason: 'after this time, an undecided operation ends as "unknown"',
  },
};

/** Bytes that a payload needs in addition to one value. */
const PAYLOAD_OVERHEAD = 1024;

export function checkConfig(config: Readonly<Record<string, unknown>>): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  for (const [key, value] of Object.entries(config)) {
    const rule = Object.hasOwn(RULES, key) ? RULES[key as keyof Config] : undefined;
    if (rule === undefined) {
      problems.push({ key, allowed: Object.keys(RULES).join(', '), reason: 'HotStuff has no such setting' });
    } else if (!(Number.isInteger(value) && (value as number) >= rule.min && (value as number) <= rule.max)) {
      problems.push({ key, allowed: `an integer from ${rule.min} to ${rule.max}`, reason: rule.reason });
    }
  }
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
  const value = (key: keyof Config): number => (config[key] as number | undefined) ?? RULES[key].byDefault;
  return {
    chainLength: value('chainLength') === 3 ? 3 : 2,
    baseTimeoutMs: value('baseTimeoutMs'),
    maxTimeoutMs: value('maxTimeoutMs'),
    heartbeatMs: value('heartbeatMs'),
    maxValueBytes: value('maxValueBytes'),
    maxBlockBytes: value('maxBlockBytes'),
    maxPending: value('maxPending'),
    ticketTimeoutMs: value('ticketTimeoutMs'),
  };
}
