import type { Random } from '@hypersync/base';
import { backoffDelay, fullJitter, type Backoff } from '@hypersync/base/backoff';

const RECONNECT_BACKOFF: Backoff = { firstMs: 100, maxMs: 5000 };

/**
 * Returns the delay before the next attempt, in ms. Uses exponential backoff with full jitter, so that nodes that lost
 * the same peer do not reconnect together.
 */
export function retryDelay(attempt: number, random: Random): number {
  return fullJitter(backoffDelay(RECONNECT_BACKOFF, attempt), random);
}
