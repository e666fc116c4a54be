import { integerProblems, withDefaults, type IntegerSetting } from '@hypersync/consensus-kit';
import { REPLICA_SETTINGS } from '@hypersync/consensus-kit/replica';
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

const SETTINGS = {
  ...REPLICA_SETTINGS,
  deltaMs: {
    default: 250,
    min: 1,
    max: 60_000,
    reason: 'a small value skips correct leaders, and a large one delays skipping a failed leader',
  },
  maxBlockBytes: {
    default: 2_097_152,
    min: 16_384,
    max: 2_097_152,
    reason: 'a block and its certificates must fit in a 4 MiB message',
  },
} satisfies Record<keyof Config, IntegerSetting>;

/** Bytes that a block needs in addition to one value, for its header and the bundle's header and signature. */
const BLOCK_OVERHEAD = 10_240;

/** Returns a problem for each unknown or invalid setting, or else for each pair of settings that conflict. */
export function checkConfig(config: Readonly<Record<string, unknown>>): ConfigProblem[] {
  const problems = integerProblems(SETTINGS, config);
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
  return withDefaults(SETTINGS, config);
}
