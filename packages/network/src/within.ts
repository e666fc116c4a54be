/** By so much of its time a call may be ended late. */
const SLACK = 1 / 100;

/** Calls whose time ends at about the same moment, and their one timer: a timer for each would be a twentieth of the work of a busy leader. */
class Deadline {
  /** On the clock of `performance`. */
  readonly at: number;
  readonly #timer: NodeJS.Timeout;
  readonly #calls: ((() => void) | null)[] = [];
  #open = 0;
  #isOver = false;

  constructor(now: number, ms: number) {
    this.at = now + ms;
    this.#timer = setTimeout(() => {
      this.#isOver = true;
      for (const late of this.#calls) late?.();
    }, ms);
  }

  suits(now: number, ms: number): boolean {
    const later = this.at - (now + ms);
    return !this.#isOver && later >= 0 && later <= ms * SLACK;
  }

  /** Returns its place. */
  enter(late: () => void): number {
    this.#open++;
    return this.#calls.push(late) - 1;
  }

  /** Without calls it is over: it must keep no process alive. */
  leave(place: number): void {
    this.#calls[place] = null;
    if (--this.#open > 0) return;
    this.#isOver = true;
    clearTimeout(this.#timer);
  }
}

let latest: Deadline | null = null;

/** What `answer` comes to, or what `late` does when so many milliseconds, and up to a hundredth more, are over first. `late` must not throw. */
export function within<T>(answer: Promise<T>, ms: number, late: () => T | Promise<never>): Promise<T> {
  const now = performance.now();
  // Whole milliseconds: Node keeps one list for all timers of a length.
  if (latest?.suits(now, ms) !== true)
    latest = new Deadline(now, Math.max(1, Math.ceil(ms), Math.floor(ms * (1 + SLACK))));
  const deadline = latest;
  return new Promise((resolve, reject) => {
    const place = deadline.enter(() => resolve(late()));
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
