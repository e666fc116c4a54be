import { codes, HyperSyncError, LIMITS, type Clock } from '@hypersync/base';

/** So many callers are remembered; a new one takes the place of whoever asked longest ago. */
const MOST_CALLERS = 10_000;

/** A bucket of requests for each caller, filled evenly; full, it holds those of one second. */
export class RateLimit {
  readonly #clock: Clock;
  readonly #buckets = new Map<string, { left: number; at: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `price`: how many requests this one counts for. Throws HS-2305. */
  take(caller: string, price = 1): void {
    const full = LIMITS.requestsPerSecond;
    const now = this.#clock.now();
    const known = this.#buckets.get(caller) ?? { left: full, at: now };
    const left = Math.min(full, known.left + (Math.max(0, now - known.at) * full) / 1000);
    // Put in again, it is the last to be forgotten.
    this.#buckets.delete(caller);
    this.#buckets.set(caller, { left: Math.max(0, left - price), at: now });
    if (this.#buckets.size > MOST_CALLERS) this.#buckets.delete(this.#buckets.keys().next().value!);
    if (left >= price) return;
    throw new HyperSyncError(codes.rateLimited, `More than ${full} requests in a second.`, {
      details: { perSecond: full },
    });
  }
}
