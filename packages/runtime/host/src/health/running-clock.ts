/** The interval at which a node examines and reports its own progress. */
export const TICK_MS = 200;
const MAX_STEP_MS = 2 * TICK_MS;

/**
 * A clock that stops while the process does not run. A process that is starved or suspended sees the end of a sync
 * late, and must not blame its disk for that.
 */
export class RunningClock {
  readonly #monotonic: () => number;
  #tickedAt: number;
  #elapsed = 0;

  /** @param monotonic Returns monotonic time, in ms. */
  constructor(monotonic: () => number) {
    this.#monotonic = monotonic;
    this.#tickedAt = monotonic();
  }

  /** Returns for how long the process has run, in ms. */
  now(): number {
    return this.#elapsed + Math.min(this.#monotonic() - this.#tickedAt, MAX_STEP_MS);
  }

  /** Call every `TICK_MS`. */
  tick(): void {
    this.#elapsed = this.now();
    this.#tickedAt = this.#monotonic();
  }
}
