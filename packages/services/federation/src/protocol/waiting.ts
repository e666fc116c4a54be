/** @file Waits that end early, and without an error, when a signal aborts. */
import { setTimeout as sleep } from 'node:timers/promises';
import { MAX_TIMER_MS } from '@hypersync/base/duration';

/** Resolves after `ms`, or as soon as `signal` aborts. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  // The timer rejects only when the signal aborts.
  return sleep(Math.min(Math.max(0, Math.ceil(ms)), MAX_TIMER_MS), undefined, { signal }).catch(() => {});
}

export function untilAborted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
}

/** Waits for work that never rejects, but no longer than `ms`. */
export async function waitAtMost(ms: number, work: Promise<unknown>): Promise<void> {
  const finished = new AbortController();
  void work.then(() => finished.abort());
  await pause(ms, finished.signal);
}
