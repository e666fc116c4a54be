/** 100% in parts per million, the unit of shares, scores and weights. */
export const WHOLE = 1_000_000;

/**
 * Settings for computing voting weights. Shares and scores are in parts per million. `DEFAULT_WEIGHTS` has the
 * defaults.
 */
export interface WeightConfig {
  /**
   * The shares of the total weight that come from stake, reputation and uptime. They must sum to 1,000,000, and default
   * to 40%, 40% and 20%.
   */
  readonly stakeShare: number;
  readonly reputationShare: number;
  readonly uptimeShare: number;
  /**
   * Maximum weight of one member. With n members, the effective cap is at least 1/n.
   * @default 150000
   */
  readonly cap: number;
  /**
   * The stake below which a member has no vote.
   * @default 1000n
   */
  readonly minimumStake: bigint;
  /**
   * The reputation and uptime of a newly registered member.
   * @default 100000
   */
  readonly initialReputation: number;
  readonly initialUptime: number;
  /**
   * How the reputation and uptime shares are divided among members.
   *
   * - `stake`: In proportion to stake times score. Splitting a stake across identities does not increase its uncapped
   *   weight.
   * - `member`: In proportion to score alone. Each identity then adds weight, which enables Sybil attacks.
   *
   * @default 'stake'
   */
  readonly scoresPer: 'member' | 'stake';
  readonly maxMembers: number;
}

export const DEFAULT_WEIGHTS: WeightConfig = {
  stakeShare: 400_000,
  reputationShare: 400_000,
  uptimeShare: 200_000,
  cap: 150_000,
  minimumStake: 1000n,
  initialReputation: 100_000,
  initialUptime: 100_000,
  scoresPer: 'stake',
  maxMembers: 10_000,
};

/**
 * Fills in the defaults.
 * @throws RangeError if the shares do not sum to 1,000,000 or a value is out of range.
 */
export function weightConfig(config: Partial<WeightConfig>): WeightConfig {
  const whole = { ...DEFAULT_WEIGHTS, ...config };
  const shares = ['stakeShare', 'reputationShare', 'uptimeShare', 'initialReputation', 'initialUptime'] as const;
  for (const key of shares) {
    if (!isShare(whole[key]))
      throw new RangeError(`weights.${key} must be an integer from 0 to ${WHOLE}, not ${whole[key]}.`);
  }
  if (whole.stakeShare + whole.reputationShare + whole.uptimeShare !== WHOLE)
    throw new RangeError(`weights.stakeShare, reputationShare and uptimeShare must sum to ${WHOLE}.`);
  if (whole.stakeShare === 0)
    throw new RangeError('weights.stakeShare must be positive, so that voting weight depends on stake.');
  if (!isShare(whole.cap) || whole.cap === 0)
    throw new RangeError(`weights.cap must be an integer from 1 to ${WHOLE}.`);
  if (whole.minimumStake < 1n)
    throw new RangeError('weights.minimumStake must be at least 1, or new identities would cost nothing.');
  if (!Number.isInteger(whole.maxMembers) || whole.maxMembers < 1 || whole.maxMembers > WHOLE)
    throw new RangeError(`weights.maxMembers must be an integer from 1 to ${WHOLE}.`);
  return whole;
}

/** Whether a value is an integer from 0 to 1,000,000. */
export function isShare(value: number): boolean {
  return Number.isInteger(value) && value >= 0 && value <= WHOLE;
}
