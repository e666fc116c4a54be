import { Latencies } from './latencies.ts';

/** Provable contradictions of members (two statements for one place), each open until the cluster decides again. */
export class Contradictions {
  /** From the first one that is open to the next decision. */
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

  /** Times in seconds on any monotonic clock. */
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
