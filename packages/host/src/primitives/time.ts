import type { Micros } from '@hypersync/interface';

/** Time as a driver needs it; a parameter, so that tests can hold it. */
export interface Time {
  /** Microseconds on a clock that never goes back. */
  monotonic(): Micros;
  /** Microseconds since 1970 and how far that may be off. */
  wall(): { readonly at: Micros; readonly uncertainty: Micros };
  /** Calls back once, later than now and not before `at` (monotonic). Returns what cancels it. */
  wake(at: Micros, callback: () => void): () => void;
}

const LONGEST_TIMER_MS = 2 ** 31 - 1;

/**
 * This machine's clocks. One process has one clock, so its nodes' uncertainty is only the resolution. The wall clock is asked each
 * time: computed from when the process began, it would keep for ever an error that the machine has corrected since.
 */
export const systemTime: Time = {
  monotonic: () => Math.floor(performance.now() * 1000),
  wall: () => ({ at: Date.now() * 1000, uncertainty: 1000 }),
  wake(at, callback) {
    let cancel = (): void => {};
    const arm = (): void => {
      const ms = (at - systemTime.monotonic()) / 1000;
      if (ms <= 0) {
        const immediate = setImmediate(callback);
        cancel = () => clearImmediate(immediate);
      } else {
        // Timers may be early by a fraction of a millisecond, a driver never: look again.
        const timer = setTimeout(arm, Math.min(Math.ceil(ms), LONGEST_TIMER_MS));
        cancel = () => clearTimeout(timer);
      }
    };
    arm();
    return () => cancel();
  },
};

/** When what this turn of the event loop has brought is read. */
export function endOfTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

/** Rings at a time that is put off again and again, as a follower's election is by every message: that takes no new timer. */
export class Alarm {
  readonly #time: Pick<Time, 'wake'>;
  readonly #ring: () => void;
  #due: Micros | null = null;
  #timer: { readonly at: Micros; readonly cancel: () => void } | null = null;

  constructor(time: Pick<Time, 'wake'>, ring: () => void) {
    this.#time = time;
    this.#ring = ring;
  }

  /** In place of the time before; null for never. */
  set(due: Micros | null): void {
    this.#due = due;
    if (due !== null && this.#timer !== null && this.#timer.at <= due) return;
    this.#timer?.cancel();
    this.#timer = due === null ? null : { at: due, cancel: this.#time.wake(due, () => this.#woken(due)) };
  }

  #woken(at: Micros): void {
    this.#timer = null;
    if (this.#due === at) this.#ring();
    else this.set(this.#due);
  }
}
