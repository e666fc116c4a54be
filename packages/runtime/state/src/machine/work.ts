/**
 * @file Long computations that run in slices, so that the node goes on answering its peers and clients between them.
 */

/**
 * A computation that can pause. It yields after each small step, and yields a promise if it must not continue before
 * that has resolved. Its result must not depend on where it is paused.
 */
export type Work<T = void> = Generator<Promise<void> | undefined, T, void>;

/** A slice ends at either limit. The steps keep it finite where time is simulated. */
const SLICE_MS = 10;
const SLICE_STEPS = 4096;

/** Runs work to its end at once, without waiting for the promises that it yields. */
export function complete<T>(work: Work<T>): T {
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
  }
}

/** The share of one turn of the event loop that long work may take. */
export class Slice {
  readonly #endsAt = performance.now() + SLICE_MS;
  #steps = 0;

  /** Counts a step, and returns whether another may follow. */
  allowsMore(): boolean {
    return ++this.#steps < SLICE_STEPS && performance.now() < this.#endsAt;
  }
}
