import type { Micros } from '@hypersync/interface';
import { systemTime, type Time } from '../primitives/time.ts';

interface Timer {
  readonly at: Micros;
  readonly callback: () => void;
  cancel: () => void;
}

/** How often to check again while the nodes are busy, in ms. */
const POLL_MS = 1;

/**
 * A clock that runs like the system clock while there is work, and jumps to the next timer when there is none. An
 * in-process cluster can then run with its configured timeouts and slots without waiting for them.
 */
export class FastForwardTime implements Time {
  readonly #timers = new Set<Timer>();
  #skipped: Micros = 0;
  #stop: () => void = () => {};

  monotonic(): Micros {
    return systemTime.monotonic() + this.#skipped;
  }

  wall(): ReturnType<Time['wall']> {
    const { at, uncertainty } = systemTime.wall();
    return { at: at + this.#skipped, uncertainty };
  }

  wake(at: Micros, callback: () => void): () => void {
    const timer: Timer = { at, callback, cancel: () => {} };
    this.#timers.add(timer);
    this.#arm(timer);
    return () => {
      this.#timers.delete(timer);
      timer.cancel();
    };
  }

  /** Skips ahead whenever `isIdle` holds, until `stop` is called. */
  start(isIdle: () => boolean): void {
    const check = (): void => {
      if (isIdle()) this.#skipToNextTimer();
    };
    const interval = setInterval(check, POLL_MS);
    this.#stop = () => clearInterval(interval);
  }

  stop(): void {
    this.#stop();
  }

  #skipToNextTimer(): void {
    if (this.#timers.size === 0) return;
    const next = Math.min(...[...this.#timers].map(({ at }) => at));
    this.#skipped += Math.max(0, next - this.monotonic());
    for (const timer of this.#timers) this.#arm(timer);
  }

  #arm(timer: Timer): void {
    timer.cancel();
    timer.cancel = systemTime.wake(timer.at - this.#skipped, () => {
      this.#timers.delete(timer);
      timer.callback();
    });
  }
}
