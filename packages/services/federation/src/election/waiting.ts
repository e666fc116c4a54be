/** @file Waits that end early, and without an error, when a signal aborts. */
import { setTimeout as sleep } from 'node:timers/promises';

/** The longest delay that `setTimeout` accepts. */
const MAX_TIMER_MS = 2 ** 31 - 1;

export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return sleep(Math.min(Math.max(0, Math.ceil(ms)), MAX_TIMER_MS), undefined, { signal }).catch(() => {});
}

export function untilAborted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
}
