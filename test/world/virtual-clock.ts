import { syncBuiltinESMExports } from 'node:module';
import timerPromises from 'node:timers/promises';
import { withDeadline } from '@hypersync/network';

/** The delay of `setImmediate`, in microseconds. It is not zero, so that a busy loop still reaches its deadline. */
const TURN = 10;
/** The initial wall time, 2026-01-01, in ms. */
const BEGAN = 1_767_225_600_000;
const ABORTED = { name: 'AbortError', code: 'ABORT_ERR' };

/** An entry in the clock's queue. */
interface Alarm {
  readonly at: number;
  readonly ring: () => void;
}

/** The part of Node's timer API that the product and its libraries use. */
class Timer {
  readonly #clock: VirtualClock;
  readonly #micros: number;
  readonly #ring: () => void;
  #alarm: Alarm | null;

  constructor(clock: VirtualClock, micros: number, ring: () => void) {
    this.#clock = clock;
    this.#micros = micros;
    this.#ring = ring;
    this.#alarm = clock.after(micros, ring);
  }

  refresh(): this {
    if (this.#alarm === null) return this;
    this.#clock.cancel(this.#alarm);
    this.#alarm = this.#clock.after(this.#micros, this.#ring);
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  [Symbol.dispose](): void {
    if (this.#alarm !== null) this.#clock.cancel(this.#alarm);
    this.#alarm = null;
  }
}

const microsOf = (ms = 1): number => 1000 * Math.max(1, Math.trunc(ms) || 1);

function clear(timer: unknown): void {
  if (timer instanceof Timer) timer[Symbol.dispose]();
}

/**
 * A clock that jumps from one timer to the next. Timers with the same due time fire in the order in which they were
 * set.
 */
export class VirtualClock {
  /** Sorted so that the next timer to fire is last. */
  readonly #timers: Alarm[] = [];
  #now = 0;

  /** Microseconds since the clock was created. */
  get now(): number {
    return this.#now;
  }

  /** When the next timer fires, in microseconds. It is infinite if there is none. */
  get next(): number {
    return this.#timers.at(-1)?.at ?? Infinity;
  }

  after(micros: number, ring: () => void): Alarm {
    const timer = { at: this.#now + Math.ceil(micros), ring };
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
    const later = (micros: number, callback: (...values: unknown[]) => void, values: unknown[]): Timer =>
      new Timer(this, micros, () => callback(...values));
    const undo = [
      replace(globalThis, 'setTimeout', (callback: () => void, ms?: number, ...values: unknown[]) =>
        later(microsOf(ms), callback, values),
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

  /** Replaces the further timers that servers, clients and commands use, until the returned function is called. */
  installForServices(): () => void {
    const repeat = (callback: (...values: unknown[]) => void, ms?: number, ...values: unknown[]): Timer => {
      const timer = new Timer(this, microsOf(ms), () => {
        timer.refresh();
        callback(...values);
      });
      return timer;
    };
    const undo = [
      replace(globalThis, 'setInterval', repeat),
      replace(globalThis, 'clearInterval', clear),
      replace(timerPromises, 'setTimeout', this.#sleep.bind(this)),
      replace(AbortSignal, 'timeout', (ms: number) => {
        const controller = new AbortController();
        this.after(microsOf(ms), () => controller.abort(new DOMException('The operation timed out.', 'TimeoutError')));
        return controller.signal;
      }),
    ];
    syncBuiltinESMExports();
    return () => {
      for (const restore of undo) restore();
      syncBuiltinESMExports();
    };
  }

  #sleep(ms?: number, value?: unknown, { signal }: { readonly signal?: AbortSignal } = {}): Promise<unknown> {
    return new Promise((resolve, reject) => {
      const abort = (): void =>
        reject(Object.assign(new Error('The operation was aborted', { cause: signal?.reason }), ABORTED));
      if (signal?.aborted === true) return abort();
      signal?.addEventListener('abort', abort, { once: true });
      this.after(microsOf(ms), () => {
        signal?.removeEventListener('abort', abort);
        resolve(value);
      });
    });
  }

  cancel(timer: Alarm): void {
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

/** Replaces a property until the returned function is called. */
export function replace(owner: object, name: string, value: unknown): () => void {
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
