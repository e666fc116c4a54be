/** @file Exponential backoff. */
import type { Random } from './clock-and-random.ts';

/** The bounds of the delay between retries. */
export interface Backoff {
  /** The delay before the first retry, in ms. The delay doubles with each further retry. */
  readonly firstMs: number;
  /** The longest delay, in ms. */
  readonly maxMs: number;
}

/** Returns the delay before a retry, in ms and without jitter. The first retry has the number 0. */
export function backoffDelay({ firstMs, maxMs }: Backoff, retry: number): number {
  return Math.min(maxMs, firstMs * 2 ** retry);
}

/** Returns a uniformly random part of the delay, so that callers that failed together do not retry together. */
export function fullJitter(delayMs: number, random: Random): number {
  const [high = 0, middle = 0, low = 0] = random.bytes(3);
  return ((high << 16) | (middle << 8) | low) * 2 ** -24 * delayMs;
}

/** Like {@link fullJitter}, but always waits at least half of the delay. */
export function equalJitter(delayMs: number, random: Random): number {
  return delayMs / 2 + fullJitter(delayMs / 2, random);
}
