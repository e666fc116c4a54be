import { MAX_TIMER_MS } from '@hypersync/base/duration';

/** Clock and timers of a transport, injectable for tests. */
export interface TransportTime {
  /** Returns monotonic time in microseconds. */
  monotonic(): number;
  /** Calls back once at monotonic time `at`, within timer accuracy. Returns a function that cancels the timer. */
  wake(at: number, callback: () => void): () => void;
}

/** The real monotonic clock and timers. */
export const systemTime: TransportTime = {
  monotonic: () => Math.floor(performance.now() * 1000),
  wake(at, callback) {
    const ms = Math.max(0, at - systemTime.monotonic()) / 1000;
    const timer = setTimeout(callback, Math.min(ms, MAX_TIMER_MS));
    return () => clearTimeout(timer);
  },
};
