import { within } from '@hypersync/network';

/** What `setImmediate` waits, microseconds. Not nothing: who is busy for ever has to come to the end of its time, too. */
const TURN = 10;
/** What the wall clock shows at first: 2026-01-01, milliseconds. */
const BEGAN = 1_767_225_600_000;

/** As much of Node's timers as the host uses. */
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

/** Time that passes only from one timer to the next. Those of one moment ring in the order in which they were set. */
export class VirtualClock {
  /** The next one last. */
  readonly #timers: Timer[] = [];
  #now = 0;

  /** Microseconds since it was made. */
  get now(): number {
    return this.#now;
  }

  after(micros: number, ring: () => void): Timer {
    const timer = new Timer(this.#now + Math.ceil(micros), ring);
    this.#timers.splice(this.#placeOf(timer.at), 0, timer);
    return timer;
  }

  /** Rings the next timer; false when there is none. */
  tick(): boolean {
    const timer = this.#timers.pop();
    if (timer === undefined) return false;
    this.#now = timer.at;
    timer.ring();
    return true;
  }

  /** Takes the place of the process's clocks and timers until what it returns is called. */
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

  /** Of the first one that is due at that time or before. */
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

/** Calls of `within` share its latest timer, whichever clock that is of: this one suits no other call. */
function forgetSharedTimer(): void {
  void within(Promise.resolve(), 0, () => {});
}
