import { codes, errorFrom, HyperSyncError, LIMITS, type Random } from '@hypersync/base';
import { setTimeout as delay } from 'node:timers/promises';
import { isTransient } from './http/failures.ts';
import { backoffDelay, fullJitter, type Backoff } from '@hypersync/base/backoff';

/** A sleep function. Tests replace it so that they need no real time. */
export type Wait = (milliseconds: number, signal: AbortSignal | undefined) => Promise<void>;

/** Sleeps on a real timer. An abort rejects with the error for an interrupted command. */
export const realWait: Wait = async (milliseconds, signal) => {
  try {
    await delay(milliseconds, undefined, signal === undefined ? {} : { signal });
  } catch (cause) {
    throw new HyperSyncError(codes.interrupted, 'Interrupted while waiting to retry a request.', { cause });
  }
};

/** Receives a transient failure and the pause before the next attempt. */
export type RetryListener = (error: HyperSyncError, pauseMs: number) => void;

/** How often to retry, with the sources of time and jitter that the backoff uses. */
export interface RetryPolicy {
  readonly retries: number;
  readonly random: Random;
  readonly wait: Wait;
  readonly signal: AbortSignal | undefined;
  readonly onRetry: RetryListener | undefined;
}

const BACKOFF: Backoff = { firstMs: 200, maxMs: 10_000 };

/**
 * Retries transient failures. It honours Retry-After, and otherwise uses exponential backoff with full jitter so that
 * hosts that failed together do not retry together.
 * @param madeProgress Is asked after each failure. An attempt that made progress restores all retries.
 */
export async function withRetries<T>(
  policy: RetryPolicy,
  attempt: () => Promise<T>,
  madeProgress: () => boolean = () => false,
): Promise<T> {
  for (let failures = 0; ;) {
    try {
      return await attempt();
    } catch (thrown) {
      const error = errorFrom(thrown);
      failures = madeProgress() ? 0 : failures + 1;
      if (!isTransient(error) || failures > policy.retries) throw error;
      const ceiling = backoffDelay(BACKOFF, Math.max(0, failures - 1));
      const pause = requestedPause(error) ?? fullJitter(ceiling, policy.random);
      policy.onRetry?.(error, pause);
      await policy.wait(pause, policy.signal);
    }
  }
}

/** Returns the pause that the server asked for, in ms. Throws if it is too long, because retrying early is futile. */
function requestedPause({ code, message, details }: HyperSyncError): number | null {
  const seconds = details['retryAfter'];
  if (typeof seconds !== 'number') return null;
  if (seconds * 1000 <= LIMITS.downloadRetryAfterMs) return seconds * 1000;
  const hint = `The server asks for a pause of ${Math.ceil(seconds / 60)} minutes. Run the command again after that.`;
  throw new HyperSyncError(code, message, { hint, details });
}
