/** By so much of its time a call may be ended late. */
const SLACK = 1 / 100;

/** Told when its time is over. Must not throw. */
export interface Waiter {
  late(): void;
}

/** Calls whose time ends at about the same moment, and their one timer: a timer for each would be a twentieth of the work of a busy leader. */
export class Deadline {
  static #latest: Deadline | null = null;
  /** On the clock of `performance`. */
  readonly #at: number;
  readonly #timer: NodeJS.Timeout;
  readonly #calls: (Waiter | null)[] = [];
  #open = 0;
  #isOver = false;

  private constructor(now: number, ms: number) {
    this.#at = now + ms;
    this.#timer = setTimeout(() => {
      this.#isOver = true;
      for (const waiter of this.#calls) waiter?.late();
    }, ms);
  }

  /** After so many milliseconds, and up to a hundredth more. To be entered at once. */
  static after(ms: number): Deadline {
    const now = performance.now();
    const latest = Deadline.#latest;
    if (latest !== null && latest.#suits(now, ms)) return latest;
    // Whole milliseconds: Node keeps one list for all timers of a length.
    return (Deadline.#latest = new Deadline(now, Math.max(1, Math.ceil(ms), Math.floor(ms * (1 + SLACK)))));
  }

  /** Returns its place, to be left once at most. */
  enter(waiter: Waiter): number {
    this.#open++;
    return this.#calls.push(waiter) - 1;
  }

  /** Without calls it is over: it must keep no process alive. */
  leave(place: number): void {
    this.#calls[place] = null;
    if (--this.#open > 0) return;
    this.#isOver = true;
    clearTimeout(this.#timer);
  }

  #suits(now: number, ms: number): boolean {
    const later = this.#at - (now + ms);
    return !this.#isOver && later >= 0 && later <= ms * SLACK;
  }
}

/** What `answer` comes to, or what `late` does when so many milliseconds, and up to a hundredth more, are over first. `late` must not throw. */
export function within<T>(answer: Promise<T>, ms: number, late: () => T | Promise<never>): Promise<T> {
  const deadline = Deadline.after(ms);
  return new Promise((resolve, reject) => {
    const place = deadline.enter({ late: () => resolve(late()) });
    answer.then(
      (value) => {
        deadline.leave(place);
        resolve(value);
      },
      (error: unknown) => {
        deadline.leave(place);
        reject(error);
      },
    );
  });
}
