import { codes, HyperSyncError } from '@hypersync/base';
import { TokenBucket } from '@hypersync/base/token-bucket';

/** A customer may make this many seconds' worth of requests at once, because an installation is a burst of about 50. */
const BURST_SECONDS = 60;

/** Requests per second, on each server. Zero means no limit. */
export interface RateLimitOptions {
  readonly perCustomer: number;
  /** Overrides, by the customer's name in its licenses. */
  readonly customers?: ReadonlyMap<string, number>;
}

/** Limits each customer's requests with a token bucket. All licenses of a customer share its limit. */
export class RateLimits {
  readonly #options: RateLimitOptions;
  readonly #now: () => number;
  /** The bucket of each customer. Only signed licenses add entries. */
  readonly #buckets = new Map<string, TokenBucket>();

  /** @param now A monotonic clock, in ms. */
  constructor(options: RateLimitOptions, now: () => number = () => performance.now()) {
    this.#options = options;
    this.#now = now;
  }

  /** @throws HS-1830 with `details.retryAfter` in seconds, if the customer has exceeded its limit. */
  take(customer: string): void {
    const rate = this.#options.customers?.get(customer) ?? this.#options.perCustomer;
    if (rate === 0) return;
    let bucket = this.#buckets.get(customer);
    if (bucket === undefined) {
      bucket = new TokenBucket(rate, { monotonic: () => this.#now() * 1000 }, rate * BURST_SECONDS);
      this.#buckets.set(customer, bucket);
    }
    if (bucket.take()) return;
    throw new HyperSyncError(codes.customerRateLimited, `This customer may make ${rate} requests per second.`, {
      details: { retryAfter: Math.ceil(bucket.secondsUntilToken) },
    });
  }
}

/**
 * Parses the values of `--rate-limit`, each of which is `RATE` or `CUSTOMER=RATE`.
 *
 * @throws HS-1002 if one is malformed.
 */
export function parseRateLimits(values: readonly string[]): RateLimitOptions {
  const customers = new Map<string, number>();
  let perCustomer = 0;
  for (const value of values) {
    const [, customer, rate] = /^(?:(.+)=)?(\d{1,7})$/s.exec(value) ?? [];
    if (rate === undefined) {
      const message = `--rate-limit ${JSON.stringify(value.slice(0, 80))} must be a whole number, or CUSTOMER=number.`;
      throw new HyperSyncError(codes.invalidUsage, message);
    }
    if (customer === undefined) perCustomer = Number(rate);
    else customers.set(customer, Number(rate));
  }
  return { perCustomer, customers };
}
