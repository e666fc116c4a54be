import { MAX_TIMER_MS } from '@hypersync/base/duration';
import type { Micros } from '@hypersync/interface';

/** The clocks and the timer that a node uses. Tests inject their own. */
export interface Time {
  /** Returns monotonic time, in microseconds. */
  monotonic(): Micros;
  /** Returns the time since the Unix epoch and its error bound, both in microseconds. */
  wall(): { readonly at: Micros; readonly uncertainty: Micros };
  /**
   * Calls back once, asynchronously and not before the monotonic time `at`. Returns a function that cancels the call.
   */
  wake(at: Micros, callback: () => void): () => void;
}

/**
 * The system clocks. Nodes in one process share a clock, so the error bound is only its resolution. Wall time is read
 * on every call, because deriving it from the process start time would miss later clock corrections.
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
        // Timers can fire a fraction of a millisecond early, but `wake` must not, so check the time again.
        const timer = setTimeout(arm, Math.min(Math.ceil(ms), MAX_TIMER_MS));
        cancel = () => clearTimeout(timer);
      }
    };
    arm();
    return () => cancel();
  },
};

/**
 * A timer that is cheap to postpone, as every heartbeat does with a follower's election timeout. Postponing it creates
 * no new timer.
 */
export class Alarm {
  readonly #time: Pick<Time, 'wake'>;
  readonly #ring: () => void;
  #due: Micros | null = null;
  #timer: { readonly at: Micros; readonly cancel: () => void } | null = null;

  constructor(time: Pick<Time, 'wake'>, ring: () => void) {
    this.#time = time;
    this.#ring = ring;
  }

  /** Replaces the due time. Null cancels the alarm. */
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
