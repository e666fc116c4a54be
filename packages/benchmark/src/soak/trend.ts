/** The growth that counts as noise: a share of the earlier level, or an amount, whichever is larger. */
export interface Tolerance {
  readonly share: number;
  readonly amount: number;
}

/** The levels of a series in its middle and last thirds, the growth that is allowed, and the verdict. */
export interface Trend {
  readonly middle: number;
  readonly last: number;
  readonly allowed: number;
  readonly isLevel: boolean;
}

/** Compares the levels of the middle and the last third of a series. In the first third, caches still fill. */
export function trendOf(values: readonly number[], { share, amount }: Tolerance): Trend {
  const third = Math.floor(values.length / 3);
  const middle = trimmedMean(values.slice(-2 * third, -third));
  const last = trimmedMean(values.slice(-third));
  const allowed = Math.max(share * middle, amount);
  return { middle, last, allowed, isLevel: last <= middle + allowed };
}

/**
 * Returns the mean without the highest and the lowest tenth. A median would jump between the sizes of a file that grows
 * in steps.
 */
function trimmedMean(values: readonly number[]): number {
  const tenth = Math.floor(values.length / 10);
  const kept = values.toSorted((a, b) => a - b).slice(tenth, values.length - tenth);
  return kept.reduce((sum, value) => sum + value, 0) / kept.length;
}
