/** Wakes whoever waits for something to be different: the one place where this room waits for a condition. */
export class News {
  readonly #waiting = new Set<() => void>();

  /** Something may be different now. */
  tell(): void {
    if (this.#waiting.size === 0) return;
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const wake of waiting) wake();
  }

  /** Until `tell`, or so many milliseconds. */
  next(withinMs: number): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(done);
        resolve();
      };
      const timer = setTimeout(done, Math.max(1, withinMs));
      this.#waiting.add(done);
    });
  }

  /** True as soon as `condition` holds, looked at after all news; false when the time is over. */
  async until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    const deadline = performance.now() + timeoutMs;
    while (!condition()) {
      const left = deadline - performance.now();
      if (left <= 0) return false;
      await this.next(left);
    }
    return true;
  }
}
