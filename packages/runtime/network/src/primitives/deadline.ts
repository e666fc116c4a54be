import { MAX_TIMER_MS } from '@hypersync/base/duration';

/** Fraction of its timeout by which a call may expire late. */
const SLACK = 1 / 100;

/** Receives a deadline's expiry through `late`, which must not throw. */
export interface Waiter {
  late(): void;
}

/**
 * One timer shared by calls that expire at about the same time. A timer per call would cost a busy leader about 5% of
 * its CPU time.
 */
export class Deadline {
  static #latest: Deadline | null = null;
  /** Expiry time on the `performance.now()` clock. */
  readonly #at: number;
  readonly #timer: NodeJS.Timeout;
  readonly #calls: (Waiter | null)[] = [];
  #open = 0;
  #isClosed = false;

  private constructor(now: number, ms: number) {
    this.#at = now + ms;
    this.#timer = setTimeout(
      () => {
        this.#isClosed = true;
        for (const waiter of this.#calls) waiter?.late();
      },
      Math.min(ms, MAX_TIMER_MS),
    );
  }

  /**
   * Returns a deadline that expires after `ms`, or up to 1% later, but within {@link MAX_TIMER_MS}. Call `enter` on it
   * immediately.
   */
  static after(ms: number): Deadline {
    const now = performance.now();
    const latest = Deadline.#latest;
    if (latest !== null && latest.#fits(now, ms)) return latest;
    // Round to whole milliseconds, because Node.js keeps one timer list per duration.
    return (Deadline.#latest = new Deadline(now, Math.max(1, Math.ceil(ms), Math.floor(ms * (1 + SLACK)))));
  }

  /** Registers a waiter. Returns its slot, to be passed to `leave` at most once. */
  enter(waiter: Waiter): number {
    this.#open++;
    return this.#calls.push(waiter) - 1;
  }

  /** Unregisters a waiter. The timer is cleared with the last one, so that it does not keep the process alive. */
  leave(slot: number): void {
    this.#calls[slot] = null;
    if (--this.#open > 0) return;
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #fits(now: number, ms: number): boolean {
    const later = this.#at - (now + ms);
    return !this.#isClosed && later >= 0 && later <= ms * SLACK;
  }
}

/** Settles like `answer`, or with the result of `late` if `ms` (plus up to 1%) elapses first. `late` must not throw. */
export function withDeadline<T>(answer: Promise<T>, ms: number, late: () => T | Promise<never>): Promise<T> {
  const deadline = Deadline.after(ms);
  return new Promise((resolve, reject) => {
    const slot = deadline.enter({ late: () => resolve(late()) });
    answer.then(
      (value) => {
        deadline.leave(slot);
        resolve(value);
      },
      (error: unknown) => {
        deadline.leave(slot);
        reject(error);
      },
    );
  });
}
