import type { Random } from '@hypersync/base';
import { backoffDelay, fullJitter, type Backoff } from '@hypersync/base/backoff';

const RECONNECT_BACKOFF: Backoff = { firstMs: 100, maxMs: 5000 };

/** For about a minute, a client retries at least once a second. */
const EAGER_ATTEMPTS = 150;
const EAGER_BACKOFF: Backoff = { firstMs: 100, maxMs: 800 };

/**
 * Like {@link retryDelay}, for a client. A node that has restarted cannot dial its clients back, as it does its peers,
 * and a long delay would outlast their leases.
 */
export function clientRetryDelay(attempt: number, random: Random): number {
  return retryDelay(attempt, random, attempt < EAGER_ATTEMPTS);
}

/**
 * Returns the delay before the next attempt, in ms. Uses exponential backoff with full jitter, so that nodes that lost
 * the same peer do not reconnect together.
 *
 * @param isEager Keeps the delay below a second.
 */
export function retryDelay(attempt: number, random: Random, isEager = false): number {
  return fullJitter(backoffDelay(isEager ? EAGER_BACKOFF : RECONNECT_BACKOFF, attempt), random);
}
