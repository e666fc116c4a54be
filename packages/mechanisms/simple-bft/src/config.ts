import type { ConfigProblem } from '@hypersync/interface';

/** Simple BFT settings. Durations are in milliseconds and sizes in bytes. */
export interface Config {
  /** Delta in the paper: the assumed bound on message delay once the network is stable. */
  readonly deltaMs: number;
  /** Interval between the status messages of an idle node. */
  readonly heartbeatMs: number;
  readonly maxValueBytes: number;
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
  deltaMs: {
    byDefault: 250,
    min: 1,
    max: 60_000,
    reason: 'a small value skips correct leaders, and a large one delays skipping a failed leader',
  },
  heartbeatMs: {
    byDefault: 2000,
    min: 10,
    max: 600_000,
    reason: 'idle nodes check at this interval whether they are behind, or less often in a large cluster',
  },
  maxValueBytes: { byDefault: 1_048_576, min: 1, max: 1_048_576, reason: 'this limits the size of a proposed value' },
  maxBlockBytes: {
    byDefault: 2_097_152,
    min: 16_384,
    max: 2_097_152,
    reason: 'a block and its certificates must fit in a 4 MiB message',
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

/** Bytes that a block needs in addition to one value, for its header and the bundle's header and signature. */
const BLOCK_OVERHEAD = 10_240;

export function checkConfig(config: Readonly<Record<string, unknown>>): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  for (const [key, value] of Object.entries(config)) {
    const rule = Object.hasOwn(RULES, key) ? RULES[key as keyof Config] : undefined;
    if (rule === undefined) {
      problems.push({ key, allowed: Object.keys(RULES).join(', '), reason: 'Simple BFT has no such setting' });
    } else if (!(Number.isInteger(value) && (value as number) >= rule.min && (value as number) <= rule.max)) {
      problems.push({ key, allowed: `an integer from ${rule.min} to ${rule.max}`, reason: rule.reason });
    }
  }
  if (problems.length > 0) return problems;
  const merged = mergeConfig(config);
  if (merged.maxBlockBytes < merged.maxValueBytes + BLOCK_OVERHEAD) {
    const allowed = `at least maxValueBytes + ${BLOCK_OVERHEAD} = ${merged.maxValueBytes + BLOCK_OVERHEAD}`;
    problems.push({ key: 'maxBlockBytes', allowed, reason: 'the largest value must fit in a block' });
  }
  return problems;
}

/** Applies defaults. `config` must have passed `checkConfig`. */
export function mergeConfig(config: Readonly<Record<string, unknown>>): Config {
  const value = (key: keyof Config): number => (config[key] as number | undefined) ?? RULES[key].byDefault;
  return {
    deltaMs: value('deltaMs'),
    heartbeatMs: value('heartbeatMs'),
    maxValueBytes: value('maxValueBytes'),
    maxBlockBytes: value('maxBlockBytes'),
    maxPending: value('maxPending'),
    ticketTimeoutMs: value('ticketTimeoutMs'),
  };
}
