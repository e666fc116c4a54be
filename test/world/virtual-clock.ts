import { withDeadline } from '@hypersync/network';

/** The delay of `setImmediate`, in microseconds. It is not zero, so that a busy loop still reaches its deadline. */
const TURN = 10;
/** The initial wall time, 2026-01-01, in ms. */
const BEGAN = 1_767_225_600_000;

/** The part of Node's timer API that the host uses. */
class Timer {
  readonly at: number;
  readonly ring: () => void;

  constructor(at: number, ring: () => void) {
    this.at = at;
    this.ring = ring;
  }

  unref(): this {
    return this;
  }
}

/**
 * A clock that jumps from one timer to the next. Timers with the same due time fire in the order in which they were
 * set.
 */
export class VirtualClock {
  /** Sorted so that the next timer to fire is last. */
  readonly #timers: Timer[] = [];
  #now = 0;

  /** Microseconds since the clock was created. */
  get now(): number {
    return this.#now;
  }

  after(micros: number, ring: () => void): Timer {
    const timer = new Timer(this.#now + Math.ceil(micros), ring);
    this.#timers.splice(this.#placeOf(timer.at), 0, timer);
    return timer;
  }

  /** Fires the next timer. Returns false if there is none. */
  tick(): boolean {
    const timer = this.#timers.pop();
    if (timer === undefined) return false;
    this.#now = timer.at;
    timer.ring();
    return true;
  }

  /** Replaces the process's clocks and timers until the returned function is called. */
  install(): () => void {
    const clear = (timer: unknown): void => this.#clear(timer);
    const later = (micros: number, callback: (...values: unknown[]) => void, values: unknown[]): Timer =>
      this.after(micros, () => callback(...values));
    const undo = [
      replace(globalThis, 'setTimeout', (callback: () => void, ms = 1, ...values: unknown[]) =>
        later(1000 * Math.max(1, Math.trunc(ms) || 1), callback, values),
      ),
      replace(globalThis, 'setImmediate', (callback: () => void, ...values: unknown[]) =>
        later(TURN, callback, values),
      ),
      replace(globalThis, 'clearTimeout', clear),
      replace(globalThis, 'clearImmediate', clear),
      replace(performance, 'now', () => this.#now / 1000),
      replace(Date, 'now', () => BEGAN + Math.floor(this.#now / 1000)),
    ];
    forgetSharedTimer();
    return () => {
      forgetSharedTimer();
      for (const restore of undo) restore();
    };
  }

  #clear(timer: unknown): void {
    if (!(timer instanceof Timer)) return;
    const place = this.#timers.indexOf(timer, this.#placeOf(timer.at));
    if (place >= 0) this.#timers.splice(place, 1);
  }

  /** Returns the index of the first timer that is due at or before this time. */
  #placeOf(at: number): number {
    let [low, high] = [0, this.#timers.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#timers[middle]!.at > at) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function replace(owner: object, name: string, value: unknown): () => void {
  const before = Object.getOwnPropertyDescriptor(owner, name);
  Object.defineProperty(owner, name, { value, configurable: true, writable: true });
  return () => void (before ? Object.defineProperty(owner, name, before) : Reflect.deleteProperty(owner, name));
}

/**
 * Calls of `withDeadline` share their latest timer, even across clocks. This replaces it with one that no other call
 * can use.
 */
function forgetSharedTimer(): void {
  void withDeadline(Promise.resolve(), 0, () => {});
}
