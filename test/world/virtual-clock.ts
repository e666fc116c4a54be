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
  /** How many entries were added before it. */
  readonly order: number;
  readonly ring: () => void;
  /** Its index in the queue, while it is there. */
  place: number;
}

const isBefore = (a: Alarm, b: Alarm): boolean => a.at < b.at || (a.at === b.at && a.order < b.order);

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
  /** A binary heap, with the next timer to fire first. */
  readonly #timers: Alarm[] = [];
  #now = 0;
  #added = 0;
  readonly #onTimer: () => void;

  /** @param onTimer Called whenever a timer of `install` fires. */
  constructor(onTimer = (): void => {}) {
    this.#onTimer = onTimer;
  }

  /** Microseconds since the clock was created. */
  get now(): number {
    return this.#now;
  }

  /** When the next timer fires, in microseconds. It is infinite if there is none. */
  get next(): number {
    return this.#timers[0]?.at ?? Infinity;
  }

  after(micros: number, ring: () => void): Alarm {
    const timer = { at: this.#now + Math.ceil(micros), order: this.#added++, ring, place: 0 };
    this.#insert(timer, this.#timers.length);
    return timer;
  }

  /** Fires the next timer. Returns false if there is none. */
  tick(): boolean {
    const timer = this.#timers[0];
    if (timer === undefined) return false;
    this.cancel(timer);
    this.#now = timer.at;
    timer.ring();
    return true;
  }

  /** Replaces the process's clocks and timers until the returned function is called. */
  install(): () => void {
    const later = (micros: number, callback: (...values: unknown[]) => void, values: unknown[]): Timer =>
      new Timer(this, micros, () => {
        this.#onTimer();
        callback(...values);
      });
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
    if (this.#timers[timer.place] !== timer) return;
    const last = this.#timers.pop()!;
    if (last !== timer) this.#insert(last, timer.place);
  }

  /** Adds a timer to a heap that has a gap, by moving the gap to where the timer belongs. */
  #insert(timer: Alarm, gap: number): void {
    const timers = this.#timers;
    for (;;) {
      let other = (gap - 1) >> 1;
      if (gap === 0 || !isBefore(timer, timers[other]!)) {
        other = 2 * gap + 1;
        if (other + 1 < timers.length && isBefore(timers[other + 1]!, timers[other]!)) other++;
        if (other >= timers.length || isBefore(timer, timers[other]!)) break;
      }
      timers[gap] = timers[other]!;
      timers[gap]!.place = gap;
      gap = other;
    }
    timers[gap] = timer;
    timer.place = gap;
  }
}

/** Replaces a property until the returned function is called. */
export function replace(owner: object, name: string, value: unknown): () => void {
  const before = Object.getOwnPropertyDescriptor(owner, name);
  Object.defineProperty(owner, name, { value, configurable: true, writable: true });
  return () => {
    if (before) Object.defineProperty(owner, name, before);
    else Reflect.deleteProperty(owner, name);
  };
}

/**
 * Calls of `withDeadline` share their latest timer, even across clocks. This replaces it with one that no other call
 * can use.
 */
function forgetSharedTimer(): void {
  void withDeadline(Promise.resolve(), 0, () => {});
}
