import { integerProblems, withDefaults, type IntegerSetting } from '@hypersync/consensus-kit';

/** Ranges and defaults of the `ByzantineGuard` settings. A mechanism may expose them in its own configuration. */
export const GUARD_SETTINGS = {
  halfLifeMs: {
    min: 100,
    max: 3_600_000,
    default: 30_000,
    reason:
      'suspicion halves in this time; a long half-life prolongs penalties, and a short one misses ongoing attacks',
  },
  slowAt: { min: 1, max: 10_000, default: 50, reason: 'a peer with this many suspicion points is rate-limited' },
  deprioritiseAt: {
    min: 1,
    max: 10_000,
    default: 100,
    reason: 'a peer with this many suspicion points is served after the others',
  },
  quarantineAt: { min: 1, max: 10_000, default: 200, reason: 'a peer with this many suspicion points is quarantined' },
  quarantineMs: {
    min: 10,
    max: 3_600_000,
    default: 10_000,
    reason: 'a first quarantine lasts this long; each further one doubles, up to 64 times this value',
  },
  slowedPerSecond: {
    min: 1,
    max: 1_000_000,
    default: 1000,
    reason: 'messages from a slowed peer are deferred above this rate',
  },
  quarantinedPerSecond: {
    min: 1,
    max: 1_000_000,
    default: 50,
    reason: 'messages from a quarantined peer are dropped above this rate; some must pass, because its votes count',
  },
  silenceMs: {
    min: 1,
    max: 3_600_000,
    default: 2000,
    reason: 'a peer is penalized if an expected message takes longer than this',
  },
  replayWindowMs: {
    min: 1000,
    max: 3_600_000,
    default: 300_000,
    reason: 'a timestamped message older than this is rejected as stale',
  },
  statementsPerMember: {
    min: 1,
    max: 65_536,
    default: 512,
    reason: 'this many recent statements are kept per member to detect equivocation',
  },
  entriesPerMember: { min: 4, max: 4096, default: 64, reason: 'this many audit entries are kept per member' },
} as const satisfies Readonly<Record<string, IntegerSetting>>;

/** The settings of a `ByzantineGuard`. `GUARD_SETTINGS` has their ranges and defaults. */
export type GuardConfig = { readonly [K in keyof typeof GUARD_SETTINGS]: number };

/**
 * Fills in the defaults.
 * @throws RangeError for an unknown key, an out-of-range value or thresholds in the wrong order.
 */
export function guardConfig(config: Partial<GuardConfig>): GuardConfig {
  const [problem] = integerProblems(GUARD_SETTINGS, config);
  if (problem !== undefined)
    throw new RangeError(`guard.${problem.key} must be ${problem.allowed} (${problem.reason}).`);
  const whole = withDefaults(GUARD_SETTINGS, config);
  if (!(whole.slowAt <= whole.deprioritiseAt && whole.deprioritiseAt <= whole.quarantineAt))
    throw new RangeError('The guard settings must satisfy slowAt <= deprioritiseAt <= quarantineAt.');
  return whole;
}
