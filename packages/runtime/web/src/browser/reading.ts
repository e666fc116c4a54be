import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';

const RETRY_MS = 1000;

/** What has been read for the present inputs. */
export interface Reading<T> {
  /** The latest result; null before the first. It stays after a failure. */
  readonly value: T | null;
  /** What the latest attempt has thrown; null if it succeeded or has not ended yet. */
  readonly failure: unknown;
  /** When the latest attempt ended, in ms since the Unix epoch. */
  readonly at: number;
  /** Reads again now, and drops the answer of an attempt that is under way. */
  readonly refresh: () => void;
}

/**
 * Reads from a server, one attempt at a time, and retries after a failure. A result belongs to its inputs: the render
 * in which they change no longer sees it, and an answer that arrives afterwards is dropped.
 *
 * @param read Gets the previous result for the same inputs. While it is null, nothing is read.
 * @param pauseMs Returns the pause after a successful read that took this long. Without it, one success is enough.
 */
export function useReading<T>(
  read: ((last: T | null) => Promise<T>) | null,
  inputs: readonly unknown[],
  pauseMs?: (tookMs: number) => number,
): Reading<T> {
  const outcome = useMemo<{ value: T | null; failure: unknown; at: number }>(
    () => ({ value: null, failure: null, at: Date.now() }),
    [read === null, ...inputs],
  );
  const [, redraw] = useState({});
  const [round, setRound] = useState({});
  const latest = useRef(read);
  latest.current = read;
  useLayoutEffect(() => {
    let isWanted = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const attempt = async (): Promise<void> => {
      if (latest.current === null) return;
      const started = performance.now();
      const result = await latest.current(outcome.value).then(
        (value) => ({ value, failure: null }),
        (failure: unknown) => ({ failure }),
      );
      if (!isWanted) return;
      Object.assign(outcome, result, { at: Date.now() });
      redraw({});
      const pause = result.failure === null ? pauseMs?.(performance.now() - started) : RETRY_MS;
      if (pause !== undefined) timer = setTimeout(() => void attempt(), pause);
    };
    void attempt();
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [outcome, round]);
  return { ...outcome, refresh: () => setRound({}) };
}
