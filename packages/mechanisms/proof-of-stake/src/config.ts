import { settingProblems, withDefaults, type IntegerSetting } from '@hypersync/consensus-kit';
import { REPLICA_SETTINGS } from '@hypersync/consensus-kit/replica';
import type { ConfigProblem } from '@hypersync/interface';

/** Proof of Stake settings. Durations are in milliseconds, sizes in bytes, and epochs are staking epochs. */
export interface Config {
  /** Longest wait for a slot's block, in milliseconds. If slots follow the clock, it is their length. */
  readonly slotMs: number;
  readonly slotsPerEpoch: number;
  /** Start of slot 0, in milliseconds since the Unix epoch. Must be the same on all members. */
  readonly genesisTimeMs: number;
  /** Fork-choice weight given to a timely block during its slot, as a percentage of the weight attesting in it. */
  readonly proposerBoostPercent: number;
  /**
   * Number of active staking epochs without finality after which inactive validators lose stake; 0 disables the leak.
   * The leak gives up safety in a long partition.
   */
  readonly leakAfterEpochs: number;
  /** `capped` derives weights from stake, reputation and uptime, with a cap. `stake` uses stake alone. */
  readonly weighting: 'capped' | 'stake';
  /**
   * Comma-separated IDs of members that should not validate. Each member requests its own exit or activation to match.
   */
  readonly standby: string;
  /**
   * Minimum number of staking epochs from scheduling an activation until it takes effect. Likewise `exitDelayEpochs`.
   */
  readonly activationDelayEpochs: number;
  readonly exitDelayEpochs: number;
  /**
   * Staking epoch of the operator's weak subjectivity checkpoint. `checkpointRoot` is its root in hex, or empty for
   * none.
   */
  readonly checkpointEpoch: number;
  readonly checkpointRoot: string;
  /**
   * A starting node refuses to finalize if its newest trusted checkpoint is older than this many staking epochs; 0
   * disables the check.
   */
  readonly weakSubjectivityEpochs: number;
  readonly heartbeatMs: number;
  readonly maxValueBytes: number;
  readonly maxBlockBytes: number;
  readonly maxPending: number;
  readonly ticketTimeoutMs: number;
}

type TextKey = 'weighting' | 'standby' | 'checkpointRoot';
type NumberKey = Exclude<keyof Config, TextKey>;

const SETTINGS = {
  ...REPLICA_SETTINGS,
  slotMs: {
    default: 1000,
    min: 10,
    max: 600_000,
    reason: 'this is the longest wait for a block, which should reach all members within a third of it',
  },
  slotsPerEpoch: {
    default: 4,
    min: 2,
    max: 64,
    reason:
      'every validator attests once per epoch, and the later slots give further proposers a turn to include those votes',
  },
  genesisTimeMs: {
    default: 0,
    min: 0,
    max: 4_102_444_800_000,
    reason:
      'this is the start of slot 0 in milliseconds since 1970; it must be in the past and the same on all members',
  },
  proposerBoostPercent: {
    default: 40,
    min: 0,
    max: 100,
    reason: 'the boost must not exceed the weight of a committee, so that a late majority can still outweigh it',
  },
  leakAfterEpochs: {
    default: 0,
    min: 0,
    max: 1_000_000,
    reason: 'both sides of a partition that lasts longer than this may finalize; 0 disables the inactivity leak',
  },
  activationDelayEpochs: {
    default: 4,
    min: 1,
    max: 1_000_000,
    reason: 'all members must learn of a new validator before its votes count',
  },
  exitDelayEpochs: {
    default: 16,
    min: 1,
    max: 1_000_000,
    reason: 'an exiting validator must remain slashable for its last votes; the value must be the same on all members',
  },
  checkpointEpoch: {
    default: 0,
    min: 0,
    max: 2_000_000_000_000,
    reason: 'this is the epoch of the trusted checkpoint, which a running node reports as finalizedEpoch',
  },
  weakSubjectivityEpochs: {
    default: 0,
    min: 0,
    max: 2_000_000_000_000,
    reason: 'a node that was offline for longer than this needs a newer trusted checkpoint; 0 disables the check',
  },
  maxBlockBytes: {
    default: 2_097_152,
    min: 16_384,
    max: 2_097_152,
    reason: 'a block and its attestations must fit in a 4 MiB message',
  },
  ticketTimeoutMs: {
    ...REPLICA_SETTINGS.ticketTimeoutMs,
    default: 60_000,
    reason: 'after this time, an undecided operation ends as "unknown"; finality alone takes about three epochs',
  },
} satisfies Record<NumberKey, IntegerSetting>;

const CHOICES = {
  weighting: {
    allowed: ['capped', 'stake'],
    reason:
      '"capped" uses stake, reputation and uptime with a cap, and "stake" uses stake alone; all members must use the same',
  },
};

/** The settings whose value is a string that matches a pattern. They are empty by default. */
const PATTERNS = {
  standby: {
    pattern: /^([a-z0-9._-]{1,64}(,[a-z0-9._-]{1,64})*)?$/,
    allowed: 'a comma-separated list of member IDs',
    reason: 'a listed member requests its exit, and requests activation when it is no longer listed',
  },
  checkpointRoot: {
    pattern: /^([0-9a-f]{64})?$/,
    allowed: '64 lowercase hexadecimal digits, or an empty string',
    reason: 'this is the root of the trusted checkpoint; the node finalizes only chains that contain it',
  },
};

/** Bytes that a block needs in addition to one value, for its header and the bundle's header and signature. */
const BLOCK_OVERHEAD = 10_240;

/** Returns a problem for each unknown or invalid setting, or else for each pair of settings that conflict. */
export function checkConfig(config: Readonly<Record<string, unknown>>): ConfigProblem[] {
  const others = Object.fromEntries(Object.entries(config).filter(([key]) => !Object.hasOwn(PATTERNS, key)));
  const problems = settingProblems({ integers: SETTINGS, numbers: {}, choices: CHOICES }, others).map(listAllSettings);
  for (const [key, { pattern, allowed, reason }] of Object.entries(PATTERNS)) {
    const value = Object.hasOwn(config, key) ? config[key] : '';
    if (typeof value !== 'string' || !pattern.test(value)) problems.push({ key, allowed, reason });
  }
  if (problems.length > 0) return problems;
  const merged = mergeConfig(config);
  if (merged.maxBlockBytes < merged.maxValueBytes + BLOCK_OVERHEAD) {
    const allowed = `at least maxValueBytes + ${BLOCK_OVERHEAD} = ${merged.maxValueBytes + BLOCK_OVERHEAD}`;
    problems.push({ key: 'maxBlockBytes', allowed, reason: 'the largest value must fit in a block' });
  }
  return problems;
}

/** Makes the problem for an unknown key list every setting, because `settingProblems` does not know `PATTERNS`. */
function listAllSettings(problem: ConfigProblem): ConfigProblem {
  const keys = Object.keys({ ...SETTINGS, ...CHOICES, ...PATTERNS });
  return keys.includes(problem.key) ? problem : { ...problem, allowed: `one of ${keys.join(', ')}` };
}

/** Applies defaults. `config` must have passed `checkConfig`. */
export function mergeConfig(config: Readonly<Record<string, unknown>>): Config {
  const { weighting, standby, checkpointRoot } = config;
  return {
    ...withDefaults(SETTINGS, config),
    weighting: weighting === 'stake' ? 'stake' : 'capped',
    standby: typeof standby === 'string' ? standby : '',
    checkpointRoot: typeof checkpointRoot === 'string' ? checkpointRoot : '',
  };
}
