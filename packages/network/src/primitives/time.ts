/** Time as a transport needs it; a parameter, so that tests can hold it. */
export interface TransportTime {
  /** Microseconds on a clock that never goes back. */
  monotonic(): number;
  /** Calls back once, not before `at` (monotonic) as far as timers can tell. Returns what cancels it. */
  wake(at: number, callback: () => void): () => void;
}

export const systemTime: TransportTime = {
  monotonic: () => Math.floor(performance.now() * 1000),
  wake(at, callback) {
    const timer = setTimeout(callback, Math.max(0, at - systemTime.monotonic()) / 1000);
    return () => clearTimeout(timer);
  },
};
