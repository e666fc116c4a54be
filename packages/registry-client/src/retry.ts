import { errorFrom, LIMITS, type Random } from '@hypersync/base';
import { setTimeout as delay } from 'node:timers/promises';
import { isTransient } from './failures.ts';

/** A sleep function. Tests replace it so that they need no real time. */
export type Wait = (milliseconds: number, signal: AbortSignal | undefined) => Promise<void>;

export const realWait: Wait = async (milliseconds, signal) => {
  await delay(milliseconds, undefined, signal === undefined ? {} : { signal });
};

export interface RetryPolicy {
  readonly random: Random;
  readonly wait: Wait;
  readonly signal: AbortSignal | undefined;
}

const FIRST_PAUSE_MS = 200;
const LONGEST_PAUSE_MS = 10_000;

/**
 * Retries transient failures up to `LIMITS.downloadRetries` times. It honours Retry-After, and otherwise uses
 * exponential backoff with full jitter so that hosts that failed together do not retry together.
 */
export async function withRetries<T>(policy: RetryPolicy, attempt: () => Promise<T>): Promise<T> {
  for (let failed = 0; ; failed++) {
    try {
      return await attempt();
    } catch (thrown) {
      const error = errorFrom(thrown);
      if (!isTransient(error) || failed === LIMITS.downloadRetries) throw error;
      const asked = error.details['retryAfter'];
      const ceiling = Math.min(LONGEST_PAUSE_MS, FIRST_PAUSE_MS * 2 ** failed);
      const pause =
        typeof asked === 'number' ? Math.min(LONGEST_PAUSE_MS, asked * 1000) : ceiling * fraction(policy.random);
      await policy.wait(pause, policy.signal);
    }
  }
}

/** Returns a uniform value in [0, 1) with 16 bits of precision. */
function fraction(random: Random): number {
  const [high = 0, low = 0] = random.bytes(2);
  return (high * 256 + low) / 65536;
}
