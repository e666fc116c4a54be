import { integerProblems, withDefaults, type IntegerSetting } from '@hypersync/consensus-kit';
import { REPLICA_SETTINGS } from '@hypersync/consensus-kit/replica';
import type { ConfigProblem } from '@hypersync/interface';

/** Tendermint settings. Durations are in milliseconds and sizes in bytes. */
export interface Config {
  /** The paper's timeoutPropose(r) is `timeoutProposeMs + r * timeoutProposeDeltaMs`. */
  readonly timeoutProposeMs: number;
  readonly timeoutProposeDeltaMs: number;
  /** The paper's timeoutPrevote(r) and timeoutPrecommit(r) are `timeoutVoteMs + r * timeoutVoteDeltaMs`. */
  readonly timeoutVoteMs: number;
  readonly timeoutVoteDeltaMs: number;
  /** Upper bound on all timeouts, so that a cluster resumes promptly after a long outage. */
  readonly timeoutMaxMs: number;
  /** Pause between a decision and the next height. */
  readonly timeoutCommitMs: number;
  /** Interval between the status messages of an idle node. */
  readonly heartbeatMs: number;
  readonly maxValueBytes: number;
  readonly maxBlockBytes: number;
  readonly maxPending: number;
  readonly ticketTimeoutMs: number;
  /** Number of heights between validator set changes, which remove proven offenders. */
  readonly validatorPeriod: number;
  /** For proposer-based timestamps: the maximum clock skew. `messageDelayMs` is the maximum delay of a proposal. */
  readonly precisionMs: number;
  readonly messageDelayMs: number;
}

const HOUR = 3_600_000;
const GROWTH = 'timeouts must grow with each round until they exceed the network delay';

const SETTINGS = {
  ...REPLICA_SETTINGS,
  timeoutProposeMs: {
    default: 1000,
    min: 1,
    max: HOUR,
    reason: 'a short timeout skips correct proposers, and a long one delays skipping a failed proposer',
  },
  timeoutProposeDeltaMs: { default: 500, min: 1, max: HOUR, reason: GROWTH },
  timeoutVoteMs: { default: 500, min: 1, max: HOUR, reason: 'a validator waits this long for late votes' },
  timeoutVoteDeltaMs: { default: 250, min: 1, max: HOUR, reason: GROWTH },
  timeoutMaxMs: {
    default: 60_000,
    min: 1,
    max: HOUR,
    reason: 'this caps all timeouts, so that the cluster resumes promptly after a long outage',
  },
  timeoutCommitMs: {
    default: 0,
    min: 0,
    max: HOUR,
    reason: 'a validator pauses this long after each block; 0 disables the pause',
  },
  maxBlockBytes: {
    default: 2_097_152,
    min: 16_384,
    max: 2_097_152,
    reason: 'a block and its proof of lock must fit in a 4 MiB message',
  },
  validatorPeriod: {
    default: 64,
    min: 2,
    max: 1_000_000,
    reason: 'this is the number of heights between validator set changes',
  },
  precisionMs: {
    default: 500,
    min: 1,
    max: 60_000,
    reason: 'this is the maximum skew between the clocks of correct nodes',
  },
  messageDelayMs: { default: 15_000, min: 1, max: HOUR, reason: 'this is the maximum age of a proposal on arrival' },
} satisfies Record<keyof Config, IntegerSetting>;

/** Bytes that a block needs in addition to one value, for headers, a signature and one piece of evidence. */
const BLOCK_OVERHEAD = 10_240;

/** Returns a problem for each unknown or invalid setting, or else for each pair of settings that conflict. */
export function checkConfig(config: Readonly<Record<string, unknown>>): ConfigProblem[] {
  const problems = integerProblems(SETTINGS, config);
  return problems.length > 0 ? problems : relations(mergeConfig(config));
}

function relations(merged: Config): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  const least = merged.maxValueBytes + BLOCK_OVERHEAD;
  if (merged.maxBlockBytes < least) {
    const allowed = `at least maxValueBytes + ${BLOCK_OVERHEAD} = ${least}`;
    problems.push({ key: 'maxBlockBytes', allowed, reason: 'the largest value must fit in a block' });
  }
  const longest = Math.max(merged.timeoutProposeMs, merged.timeoutVoteMs);
  if (merged.timeoutMaxMs < longest) {
    const allowed = `at least the greater of timeoutProposeMs and timeoutVoteMs = ${longest}`;
    problems.push({ key: 'timeoutMaxMs', allowed, reason: 'the cap must not be below the initial timeouts' });
  }
  return problems;
}

/** Applies defaults. `config` must have passed `checkConfig`. */
export function mergeConfig(config: Readonly<Record<string, unknown>>): Config {
  return withDefaults(SETTINGS, config);
}
