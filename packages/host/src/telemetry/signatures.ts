import { Latencies } from './latencies.ts';

/** Signatures of members as a mechanism has them checked, and the certificates that they add up to. */
export class Signatures {
  readonly checking = new Latencies();
  /** From the first good signature after a certificate to the next certificate. */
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

  /** Times in seconds on any monotonic clock. */
  checked(valid: boolean, began: number, now: number): void {
    this.checking.add(now - began);
    if (!valid) return void this.#bad++;
    this.#good++;
    this.#gatheringSince ??= now;
  }

  certified(now: number): void {
    this.#certificates++;
    if (this.#gatheringSince !== null) this.gathering.add(now - this.#gatheringSince);
    this.#gatheringSince = null;
  }
}
