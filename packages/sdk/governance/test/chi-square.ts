/** Returns the chi-square statistic of the counts against expected shares that sum to 1. */
export function chiSquare(counts: readonly number[], shares: readonly number[]): number {
  const total = counts.reduce((a, b) => a + b, 0);
  return counts.reduce((sum, count, i) => sum + (count - total * shares[i]!) ** 2 / (total * shares[i]!), 0);
}

/**
 * Returns the value exceeded by chance with probability 10^-6 (Wilson and Hilferty 1931). 4.753 is the corresponding
 * quantile of the normal distribution.
 */
export function chiSquareBound(degrees: number): number {
  return degrees * (1 - 2 / (9 * degrees) + 4.753 * Math.sqrt(2 / (9 * degrees))) ** 3;
}
