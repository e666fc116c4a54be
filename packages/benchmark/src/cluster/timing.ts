/** @file Times a load inside a load generator. */

/** The measurements of one round. */
export interface Timed {
  /** Operations per second. */
  readonly rate: number;
  /** The latency of each completed operation, in ms. */
  readonly latencies: Float64Array;
  /** The client's own CPU time, in µs. */
  readonly cpu: number;
}

/** The clock of one round. It starts when it is created. */
export class RoundTimer {
  readonly #start = performance.now();
  readonly #used = process.cpuUsage();
  readonly #latencies: number[] = [];
  readonly #ms: number;

  constructor(ms: number) {
    this.#ms = ms;
  }

  /** Whether another operation should start. A round has at least one. */
  get isRunning(): boolean {
    return this.#latencies.length === 0 || performance.now() < this.#start + this.#ms;
  }

  /** Counts an operation that began at this value of `performance.now()` and has just completed. */
  record(began: number): void {
    this.#latencies.push(performance.now() - began);
  }

  /** Runs and counts one operation after another until the time is up. */
  async repeat(operation: () => Promise<unknown>): Promise<void> {
    while (this.isRunning) {
      const began = performance.now();
      await operation();
      this.record(began);
    }
  }

  result(): Timed {
    const rate = (1000 * this.#latencies.length) / (performance.now() - this.#start);
    const { user, system } = process.cpuUsage(this.#used);
    return { rate, latencies: Float64Array.from(this.#latencies), cpu: user + system };
  }
}
