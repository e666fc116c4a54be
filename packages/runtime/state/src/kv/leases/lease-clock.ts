/**
 * The local clock on which a member measures leases. It counts only the time in which clients could renew them, so it
 * stands still unless its owner keeps confirming that the cluster is available. It therefore also stands still while
 * the process is suspended.
 */
export class LeaseClock {
  readonly #monotonic: () => number;
  /** The clock's reading at the monotonic time `#from`. */
  #reading = 0;
  #from = 0;
  /** The monotonic time at which the clock stops. */
  #until = 0;

  /** @param monotonic Returns monotonic time, in ms. */
  constructor(monotonic: () => number) {
    this.#monotonic = monotonic;
  }

  /** Returns the reading, in ms. It never advances faster than monotonic time. */
  readonly now = (): number => this.#readingAt(this.#monotonic());

  /** Lets the clock run for this long from now on. A duration of 0 stops it. */
  runFor(ms: number): void {
    const now = this.#monotonic();
    this.#reading = this.#readingAt(now);
    this.#from = now;
    this.#until = now + ms;
  }

  #readingAt(time: number): number {
    return this.#reading + Math.min(time, this.#until) - this.#from;
  }
}
