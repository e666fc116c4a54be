import { MAX_TIMER_MS } from '@hypersync/base/duration';

/** A condition variable: it wakes callers that wait for some state to change. */
export class ChangeNotifier {
  readonly #waiting = new Set<() => void>();

  /** Wakes all waiters. */
  notify(): void {
    if (this.#waiting.size === 0) return;
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const wake of waiting) wake();
  }

  /** Resolves at the next `notify`, or after `withinMs`. */
  next(withinMs: number): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(done);
        resolve();
      };
      const timer = setTimeout(done, Math.min(Math.max(1, withinMs), MAX_TIMER_MS));
      this.#waiting.add(done);
    });
  }

  /** Waits for `condition`, checking it after every `notify`. Resolves to false on timeout. */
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
