import type { Random } from '@hypersync/base';

const [FIRST_MS, LONGEST_MS] = [100, 5000];

/**
 * Milliseconds to wait before the next attempt: anything up to a bound that doubles ("full jitter"), so that those who lost
 * the same peer do not come back together.
 */
export function retryDelay(attempt: number, random: Random): number {
  const [a = 0, b = 0, c = 0] = random.bytes(3);
  return ((a << 16) | (b << 8) | c) * 2 ** -24 * Math.min(LONGEST_MS, FIRST_MS * 2 ** attempt);
}
