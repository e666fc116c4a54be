import type { TransportTime } from './time.ts';

/** So many a second on average, and up to a second's worth at once. */
export class TokenBucket {
  readonly #perSecond: number;
  readonly #time: Pick<TransportTime, 'monotonic'>;
  #tokens: number;
  #filled: number;

  constructor(perSecond: number, time: Pick<TransportTime, 'monotonic'>) {
    this.#perSecond = this.#tokens = perSecond;
    this.#time = time;
    this.#filled = time.monotonic();
  }

  take(): boolean {
    const now = this.#time.monotonic();
    this.#tokens = Math.min(this.#perSecond, this.#tokens + ((now - this.#filled) / 1e6) * this.#perSecond);
    this.#filled = now;
    if (this.#tokens < 1) return false;
    this.#tokens--;
    return true;
  }
}
