import type { Random } from '@hypersync/base';

const [FIRST_MS, LONGEST_MS] = [100, 5000];

/**
 * Returns the delay before the next attempt, in ms. Uses exponential backoff with full jitter, so that nodes that lost
 * the same peer do not reconnect together.
 */
export function retryDelay(attempt: number, random: Random): number {
  const [a = 0, b = 0, c = 0] = random.bytes(3);
  return ((a << 16) | (b << 8) | c) * 2 ** -24 * Math.min(LONGEST_MS, FIRST_MS * 2 ** attempt);
}
