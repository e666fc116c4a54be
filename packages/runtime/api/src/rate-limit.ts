import { codes, HyperSyncError, LIMITS, type Clock } from '@hypersync/base';
import { TokenBucket } from '@hypersync/base/token-bucket';
import type { TransportTime } from '@hypersync/network';

/** Maximum number of buckets. The least recently used one is evicted first. */
const MAX_CALLERS = 10_000;

/** Limits the request rate with one token bucket per caller. */
export class RateLimit {
  readonly #time: Pick<TransportTime, 'monotonic'>;
  readonly #buckets = new Map<string, TokenBucket>();

  constructor(clock: Clock) {
    this.#time = { monotonic: () => clock.now() * 1000 };
  }

  /**
   * Charges a request to a caller. A rejected request still uses up the caller's remaining tokens.
   * @param cost Number of requests that this one counts as.
   * @throws HS-2305 if the caller is over its limit.
   */
  take(caller: string, cost = 1): void {
    const perSecond = LIMITS.requestsPerSecond;
    const bucket = this.#buckets.get(caller) ?? new TokenBucket(perSecond, this.#time);
    // Reinserting makes it the most recently used entry.
    this.#buckets.delete(caller);
    this.#buckets.set(caller, bucket);
    if (this.#buckets.size > MAX_CALLERS) this.#buckets.delete(this.#buckets.keys().next().value!);
    if (bucket.take(cost)) return;
    bucket.drain();
    throw new HyperSyncError(codes.rateLimited, `The caller exceeded the limit of ${perSecond} requests per second.`, {
      details: { perSecond },
    });
  }
}
