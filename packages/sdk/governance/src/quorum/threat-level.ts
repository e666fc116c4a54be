import type { Micros } from '@hypersync/interface';

/** The threat level, which selects one of the `QUORUM_THRESHOLDS`. */
export type ThreatLevel = 'normal' | 'elevated' | 'high';

/** The threat levels in ascending order. */
export const THREAT_LEVELS: readonly ThreatLevel[] = ['normal', 'elevated', 'high'];

/** The fraction of the total weight that a certificate must strictly exceed at each level: two thirds, 75% and 82%. */
export const QUORUM_THRESHOLDS = {
  normal: { numerator: 2, denominator: 3 },
  elevated: { numerator: 75, denominator: 100 },
  high: { numerator: 82, denominator: 100 },
} as const satisfies Readonly<Record<ThreatLevel, { readonly numerator: number; readonly denominator: number }>>;

/** The settings of an `AdaptiveQuorumManager`. */
export interface AdaptiveQuorumConfig {
  /**
   * The number of epochs for which evidence counts, including the current one.
   * @default 8
   */
  readonly windowEpochs: number;
  /**
   * The fraction of members with evidence at which the level becomes `elevated`, in parts per million.
   * @default 50000
   */
  readonly elevatedRate: number;
  /**
   * The fraction at which the level becomes `high`, in parts per million.
   * @default 150000
   */
  readonly highRate: number;
  /**
   * Minimum number of members with evidence for the level `high`. In a small cluster, a single offender exceeds
   * `highRate` without indicating collusion.
   * @default 2
   */
  readonly highMembers: number;
  /**
   * The number of calm and stable epochs before the level drops one step.
   * @default 4
   */
  readonly cooldownEpochs: number;
  /**
   * The stability below which the level does not drop, in parts per million.
   * @default 700000
   */
  readonly stabilityFloor: number;
  /**
   * The latency up to which stability is not reduced, in microseconds.
   * @default 500000
   */
  readonly latencyTarget: Micros;
  /**
   * The wait after which more than two thirds is enough at any level, in microseconds.
   * @default 2000000
   */
  readonly fallbackAfter: Micros;
  /**
   * The number of recent detections kept per member.
   * @default 16
   */
  readonly detectionsPerMember: number;
}

export const DEFAULT_ADAPTIVE_QUORUM: AdaptiveQuorumConfig = {
  windowEpochs: 8,
  elevatedRate: 50_000,
  highRate: 150_000,
  highMembers: 2,
  cooldownEpochs: 4,
  stabilityFloor: 700_000,
  latencyTarget: 500_000,
  fallbackAfter: 2_000_000,
  detectionsPerMember: 16,
};

const RANGES: { readonly [K in keyof AdaptiveQuorumConfig]: readonly [number, number] } = {
  windowEpochs: [1, 1_000_000],
  elevatedRate: [1, 1_000_000],
  highRate: [1, 1_000_000],
  highMembers: [2, 1_000_000],
  cooldownEpochs: [1, 1_000_000],
  stabilityFloor: [0, 1_000_000],
  latencyTarget: [1, 3_600_000_000],
  fallbackAfter: [0, 3_600_000_000],
  detectionsPerMember: [1, 1024],
};

/**
 * Fills in the defaults.
 * @throws RangeError if a value is out of range.
 */
export function adaptiveQuorumConfig(config: Partial<AdaptiveQuorumConfig>): AdaptiveQuorumConfig {
  const whole = { ...DEFAULT_ADAPTIVE_QUORUM, ...config };
  for (const [key, [min, max]] of Object.entries(RANGES)) {
    const value = whole[key as keyof AdaptiveQuorumConfig];
    if (!Number.isInteger(value) || value < min || value > max)
      throw new RangeError(`adaptiveQuorum.${key} must be an integer from ${min} to ${max}, not ${value}.`);
  }
  if (whole.elevatedRate > whole.highRate)
    throw new RangeError('adaptiveQuorum.elevatedRate must not exceed highRate.');
  return whole;
}
