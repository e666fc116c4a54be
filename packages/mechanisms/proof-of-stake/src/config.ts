import type { ConfigProblem } from '@hypersync/interface';

export function isRoot(text: string): boolean {
  return /^[0-9a-f]{64}$/.test(text);
}

export interface Config {
  /** Longest wait for a slot's block, in milliseconds. If slots follow the clock, it is their length. */
  readonly slotMs: number;
  readonly slotsPerEpoch: number;
  /** Start of slot 0, in milliseconds since the Unix epoch. Must be the same on all members. */
  readonly genesisTimeMs: number;
  /** Fork-choice weight given to a timely block during its slot, as a percentage of the weight attesting in it. */
  readonly proposerBoostPercent: number;
  /**
   * Number of active epochs without finality after which inactive validators lose stake; 0 disables the leak. The leak
   * gives up safety in a long partition.
   */
  readonly leakAfterEpochs: number;
  /** `capped` derives weights from stake, reputation and uptime, with a cap. `stake` uses stake alone. */
  readonly weighting: 'capped' | 'stake';
  /**
   * Comma-separated IDs of members that should not validate. Each member requests its own exit or activation to match.
   */
  readonly standby: string;
  /** Epochs from the finalization of an activation request until it takes effect. Likewise `exitDelayEpochs`. */
  readonly activationDelayEpochs: number;
  readonly exitDelayEpochs: number;
  /** Epoch of the operator's weak subjectivity checkpoint. `checkpointRoot` is its root in hex, or empty for none. */
  readonly checkpointEpoch: number;
  readonly checkpointRoot: string;
  /**
   * A starting node refuses to finalize if its newest trusted checkpoint is older than this many epochs; 0 disables the
   * check.
   */
  readonly weakSubjectivityEpochs: number;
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

type TextKey = 'weighting' | 'standby' | 'checkpointRoot';
type NumberKey = Exclude<keyof Config, TextKey>;

const RULES: { readonly [K in NumberKey]: Rule } = {
  slotMs: {
    byDefault: 1000,
    min: 10,
    max: 600_000,
    reason: 'this is the longest wait for a block, which should reach all members within a third of it',
  },
  slotsPerEpoch: {
    byDefault: 4,
    min: 2,
    max: 64,
    reason:
      'every validator attests once per epoch, and the later slots give further proposers a turn to include those votes',
  },
  genesisTimeMs: {
    byDefault: 0,
    min: 0,
    max: 4_102_444_800_000,
    reason:
      'this is the start of slot 0 in milliseconds since 1970; it must be in the past and the same on all members',
  },
  proposerBoostPercent: {
    byDefault: 40,
    min: 0,
    max: 100,
    reason: 'the boost must not exceed the weight of a committee, so that a late majority can still outweigh it',
  },
  leakAfterEpochs: {
    byDefault: 0,
    min: 0,
    max: 1_000_000,
    reason: 'both sides of a partition that lasts longer than this may finalize; 0 disables the inactivity leak',
  },
  activationDelayEpochs: {
    byDefault: 4,
    min: 1,
    max: 1_000_000,
    reason: 'all members must learn of a new validator before its votes count',
  },
  exitDelayEpochs: {
    byDefault: 16,
    min: 1,
    max: 1_000_000,
    reason: 'an exiting validator must remain slashable for its last votes; the value must be the same on all members',
  },
  checkpointEpoch: {
    byDefault: 0,
    min: 0,
    max: 2_000_000_000_000,
    reason: 'this is the epoch of the trusted checkpoint, which a running node reports as finalizedEpoch',
  },
  weakSubjectivityEpochs: {
    byDefault: 0,
    min: 0,
    max: 2_000_000_000_000,
    reason: 'a node that was offline for longer than this needs a newer trusted checkpoint; 0 disables the check',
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
    reason: 'a block and its attestations must fit in a 4 MiB message',
  },
  maxPending: {
    byDefault: 4096,
    min: 1,
    max: 100_000,
    reason: 'this limits the pending client operations that a node holds in memory',
  },
  ticketTimeoutMs: {
    byDefault: 60_000,
    min: 10,
    max: 3_600_000,
    reason: 'after this time, an undecided operation ends as "unknown"; finality alone takes about three epochs',
  },
};

interface TextRule {
  readonly byDefault: string;
  readonly allowed: string;
  readonly reason: string;
  readonly accepts: (text: string) => boolean;
}

const oneOf = (...words: string[]): Pick<TextRule, 'byDefault' | 'allowed' | 'accepts'> => ({
  byDefault: words[0]!,
  allowed: words.join(', '),
  accepts: (text) => words.includes(text),
});

const TEXT_RULES: { readonly [K in TextKey]: TextRule } = {
  weighting: {
    ...oneOf('capped', 'stake'),
    reason:
      '"capped" uses stake, reputation and uptime with a cap, and "stake" uses stake alone; all members must use the same',
  },
  standby: {
    byDefault: '',
    allowed: 'a comma-separated list of member IDs',
    reason: 'a listed member requests its exit, and requests activation when it is no longer listed',
    accepts: (text) => text === '' || text.split(',').every((id) => /^[a-z0-9._-]{1,64}$/.test(id)),
  },
  checkpointRoot: {
    byDefault: '',
    allowed: '64 lowercase hexadecimal digits, or an empty string',
    reason: 'this is the root of the trusted checkpoint; the node finalizes only chains that contain it',
    accepts: (text) => text === '' || isRoot(text),
  },
};

/** Bytes that a block needs in addition to one value, for its header and the bundle's header and signature. */
const BLOCK_OVERHEAD = 10_240;

export function checkConfig(config: Readonly<Record<string, unknown>>): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  for (const [key, value] of Object.entries(config)) {
    const rule = Object.hasOwn(RULES, key) ? RULES[key as NumberKey] : undefined;
    const text = Object.hasOwn(TEXT_RULES, key) ? TEXT_RULES[key as TextKey] : undefined;
    if (text !== undefined) {
      const { allowed, reason } = text;
      if (typeof value !== 'string' || !text.accepts(value)) problems.push({ key, allowed, reason });
    } else if (rule === undefined) {
      const allowed = [...Object.keys(RULES), ...Object.keys(TEXT_RULES)].join(', ');
      problems.push({ key, allowed, reason: 'Proof of Stake has no such setting' });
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
  const rules = [...Object.entries(RULES), ...Object.entries(TEXT_RULES)];
  return Object.fromEntries(rules.map(([key, { byDefault }]) => [key, config[key] ?? byDefault])) as unknown as Config;
}
