import { Latencies } from './latencies.ts';

/**
 * Counts proven equivocations (two conflicting statements by a member for one position). Each stays open until the
 * cluster's next decision.
 */
export class Contradictions {
  /** The time from the first open equivocation until the next decision. */
  readonly settling = new Latencies();
  #found = 0;
  #open = 0;
  #openSince = 0;

  get found(): number {
    return this.#found;
  }

  get open(): number {
    return this.#open;
  }

  /** Counts an equivocation. Times are in seconds on a monotonic clock. */
  saw(now: number): void {
    this.#found++;
    if (this.#open++ === 0) this.#openSince = now;
  }

  decided(now: number): void {
    if (this.#open === 0) return;
    this.settling.add(now - this.#openSince);
    this.#open = 0;
  }
}
