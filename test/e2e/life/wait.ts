import { setTimeout as pause } from 'node:timers/promises';

/** Long enough for a machine that runs several clusters on two cores. */
const PATIENCE_MS = 90_000;
const INTERVAL_MS = 200;

/**
 * Waits for a state that the manual says will come about by itself. The probe throws or returns false until then.
 * Never use it to repeat a request that should have succeeded.
 */
export async function until(what: string, probe: () => Promise<unknown> | boolean): Promise<void> {
  const deadline = performance.now() + PATIENCE_MS;
  for (;;) {
    let cause: unknown;
    try {
      if ((await probe()) !== false) return;
    } catch (thrown) {
      cause = thrown;
    }
    if (performance.now() > deadline) throw new Error(`Waited ${PATIENCE_MS / 1000} s until ${what}.`, { cause });
    await pause(INTERVAL_MS);
  }
}

/** Runs a task for all items at once, and waits for all of them before it throws the first failure. */
export async function forAll<T, R>(items: readonly T[], task: (item: T) => Promise<R>): Promise<R[]> {
  const outcomes = await Promise.allSettled(items.map(task));
  return outcomes.map((outcome) => {
    if (outcome.status === 'rejected') throw outcome.reason;
    return outcome.value;
  });
}
