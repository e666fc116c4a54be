import type { TransportTime } from './time.ts';

/** Token bucket rate limiter. It starts full, refills continuously, and holds at most one second's worth of tokens. */
export class TokenBucket {
  readonly #perSecond: number;
  readonly #time: Pick<TransportTime, 'monotonic'>;
  #tokens: number;
  #refilledAt: number;

  /** @param time Clock in microseconds. A step backwards neither adds nor removes tokens. */
  constructor(perSecond: number, time: Pick<TransportTime, 'monotonic'>) {
    this.#perSecond = this.#tokens = perSecond;
    this.#time = time;
    this.#refilledAt = time.monotonic();
  }

  /** Takes `cost` tokens. Returns false, and takes none, if the bucket holds fewer. */
  take(cost = 1): boolean {
    const now = this.#time.monotonic();
    const refill = (Math.max(0, now - this.#refilledAt) * this.#perSecond) / 1e6;
    this.#tokens = Math.min(this.#perSecond, this.#tokens + refill);
    this.#refilledAt = now;
    if (this.#tokens < cost) return false;
    this.#tokens -= cost;
    return true;
  }

  /** Discards the tokens that were left after the last `take`. */
  drain(): void {
    this.#tokens = 0;
  }
}
