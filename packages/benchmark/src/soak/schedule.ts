import { setTimeout } from 'node:timers/promises';

/** Starts tasks at fixed rates, whether or not earlier ones have finished, so a slow cluster gets no less load. */
export class Schedule {
  readonly #start = performance.now();
  readonly #durationMs: number;
  readonly #running = new Set<Promise<void>>();
  readonly #failure = new AbortController();

  constructor(durationMs: number) {
    this.#durationMs = durationMs;
  }

  /** Runs a task after each interval. `turn` counts from 1, and `dueAt` is a value of `performance.now()`. */
  every(intervalMs: number, task: (turn: number, dueAt: number) => Promise<unknown>): void {
    const repeat = async (): Promise<void> => {
      for (let turn = 1; turn * intervalMs <= this.#durationMs; turn++) {
        const dueAt = this.#start + turn * intervalMs;
        await setTimeout(Math.max(0, dueAt - performance.now()), null, { signal: this.#failure.signal });
        this.#track(task(turn, dueAt));
      }
    };
    this.#track(repeat());
  }

  /** Waits for all tasks, and throws the first failure. No task starts after one has failed. */
  async finish(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running);
    this.#failure.signal.throwIfAborted();
  }

  #track(task: Promise<unknown>): void {
    const tracked: Promise<void> = task
      .catch((error: unknown) => this.#failure.abort(error))
      .then(() => void this.#running.delete(tracked));
    this.#running.add(tracked);
  }
}
