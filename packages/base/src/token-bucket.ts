/** A clock in microseconds. A step backwards neither adds nor removes tokens. */
interface MonotonicClock {
  monotonic(): number;
}

/** A rate limiter that starts full and refills continuously. */
export class TokenBucket {
  readonly #perSecond: number;
  readonly #capacity: number;
  readonly #time: MonotonicClock;
  #tokens: number;
  #refilledAt: number;

  /** @param capacity The largest burst. The default is one second's worth of tokens. */
  constructor(perSecond: number, time: MonotonicClock, capacity: number = perSecond) {
    this.#perSecond = perSecond;
    this.#capacity = capacity;
    this.#tokens = capacity;
    this.#time = time;
    this.#refilledAt = time.monotonic();
  }

  /** Takes `cost` tokens. Returns false, and takes none, if the bucket holds fewer. */
  take(cost = 1): boolean {
    const now = this.#time.monotonic();
    const refill = (Math.max(0, now - this.#refilledAt) * this.#perSecond) / 1e6;
    this.#tokens = Math.min(this.#capacity, this.#tokens + refill);
    this.#refilledAt = now;
    if (this.#tokens < cost) return false;
    this.#tokens -= cost;
    return true;
  }

  /** The time from the last `take` until the bucket holds a token, in seconds. */
  get secondsUntilToken(): number {
    return Math.max(0, 1 - this.#tokens) / this.#perSecond;
  }

  /** Discards the tokens that were left after the last `take`. */
  drain(): void {
    this.#tokens = 0;
  }
}
