import { Latencies } from './latencies.ts';

/** Statistics on verified signatures and on the certificates that are made of them. */
export class Signatures {
  readonly checking = new Latencies();
  /** The time from the first valid signature after a certificate until the next certificate. */
  readonly gathering = new Latencies();
  #good = 0;
  #bad = 0;
  #certificates = 0;
  #gatheringSince: number | null = null;

  get good(): number {
    return this.#good;
  }

  get bad(): number {
    return this.#bad;
  }

  get certificates(): number {
    return this.#certificates;
  }

  /** Counts one verification. Times are in seconds on a monotonic clock. */
  checked(valid: boolean, began: number, now: number): void {
    this.checking.add(now - began);
    if (!valid) {
      this.#bad++;
      return;
    }
    this.#good++;
    this.#gatheringSince ??= now;
  }

  certified(now: number): void {
    this.#certificates++;
    if (this.#gatheringSince !== null) this.gathering.add(now - this.#gatheringSince);
    this.#gatheringSince = null;
  }
}
