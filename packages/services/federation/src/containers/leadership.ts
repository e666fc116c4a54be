import { setTimeout as sleep } from 'node:timers/promises';
import type { Log } from '../protocol/log.ts';
import type { Engine } from './engine.ts';
import type { Owner } from './labels.ts';

/** What an operation of the leader works with. */
export interface Leadership {
  readonly owner: Owner;
  /** Checks the fence and the role before each mutating call. */
  readonly engine: Engine;
  /** Aborts when the leadership ends. */
  readonly signal: AbortSignal;
  readonly log: Log;
}

const POLL_MS = 100;

/** Polls until `isDone`, and returns false if `timeoutMs` passes first. It throws when the leadership ends. */
export async function pollUntil(
  { signal }: Leadership,
  timeoutMs: number,
  isDone: () => Promise<boolean>,
): Promise<boolean> {
  const deadline = performance.now() + timeoutMs;
  while (!(await isDone())) {
    const remainingMs = deadline - performance.now();
    if (remainingMs <= 0) return false;
    await sleep(Math.min(POLL_MS, remainingMs));
    signal.throwIfAborted();
  }
  return true;
}
