/**
 * Applies exponential decay to `value`. Whole half-lives are exact halvings, rounded down, and the remainder is
 * interpolated linearly. It uses integer arithmetic, so that every engine gives the same result. All arguments must be
 * non-negative safe integers, with `value * halfLife` below 2^53.
 */
export function decayed(value: number, elapsed: number, halfLife: number): number {
  const halvings = Math.floor(elapsed / halfLife);
  if (halvings >= 53) return 0;
  const base = Math.floor(value / 2 ** halvings);
  const rest = elapsed - halvings * halfLife;
  return base - Math.floor((base * rest) / (2 * halfLife));
}
