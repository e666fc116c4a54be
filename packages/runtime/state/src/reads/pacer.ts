/** The share of one turn of the event loop that all steps together may take. */
const TURN_MS = 10;
/** The most steps in one turn. This also bounds the work that callers do after their steps, which is not measured. */
const TURN_STEPS = 512;

/** Runs the short steps of many readers in order, and spreads them over turns so that the node stays responsive. */
export class Pacer {
  #waiting: (() => void)[] = [];
  #spentMs = 0;
  #steps = 0;
  #isTurnOpen = false;

  /** Runs a step at once if this turn has room for it. */
  run<T>(step: () => T): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      const settle = (): void => {
        try {
          resolve(step());
        } catch (thrown) {
          reject(thrown);
        }
      };
      if (this.#waiting.length === 0 && this.#hasRoom) this.#measure(settle);
      else this.#waiting.push(settle);
    });
  }

  get #hasRoom(): boolean {
    return this.#spentMs < TURN_MS && this.#steps < TURN_STEPS;
  }

  #measure(step: () => void): void {
    if (!this.#isTurnOpen) setImmediate(() => this.#nextTurn());
    this.#isTurnOpen = true;
    const startedAt = performance.now();
    step();
    this.#spentMs += performance.now() - startedAt;
    this.#steps++;
  }

  #nextTurn(): void {
    this.#isTurnOpen = false;
    this.#spentMs = this.#steps = 0;
    let done = 0;
    for (const step of this.#waiting) {
      if (!this.#hasRoom) break;
      this.#measure(step);
      done++;
    }
    this.#waiting = this.#waiting.slice(done);
  }
}
