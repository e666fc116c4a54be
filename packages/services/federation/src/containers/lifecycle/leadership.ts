import { setTimeout as sleep } from 'node:timers/promises';
import type { Log } from '../../protocol/log.ts';
import type { Engine } from '../engine/engine.ts';
import { claimFence } from '../engine/fence.ts';
import type { Owner } from '../engine/labels.ts';

/**
 * A federation agent's right to change an engine. The claim lasts until a newer leader claims the engine, even if the
 * agent has stopped leading.
 */
export interface Claim {
  readonly owner: Owner;
  /** A client that checks the fence before each mutating call. */
  readonly engine: Engine;
  /** The stop timeout of a container that has none of its own. */
  readonly stopSeconds: number;
  /** Cancels the waits of the work under this claim. */
  readonly signal?: AbortSignal;
  readonly log: Log;
}

/** The claim of the current leader. Its engine also checks the role before each mutating call. */
export interface Leadership extends Claim {
  /** Aborts when the leadership ends, or the agent can no longer wait for a deploy. */
  readonly signal: AbortSignal;
  /** Aborts with `signal`, and also as soon as the agent begins to shut down. */
  readonly accepting: AbortSignal;
}

/** Returns a claim that outlasts the leadership, so that an interrupted deploy can still be undone. */
export function forRollback({ owner, engine, stopSeconds, log }: Claim): Claim {
  const prepare = (): Promise<void> => claimFence(engine.guardedBy(null), owner);
  return { owner, engine: engine.guardedBy({ prepare }), stopSeconds, log };
}

const POLL_MS = 100;

/** Polls until `isDone`, and returns false if `timeoutMs` passes first. It throws when the claim's signal aborts. */
export async function pollUntil(
  { signal }: Claim,
  timeoutMs: number,
  isDone: () => Promise<boolean>,
): Promise<boolean> {
  const deadline = performance.now() + timeoutMs;
  while (!(await isDone())) {
    const remainingMs = deadline - performance.now();
    if (remainingMs <= 0) return false;
    await sleep(Math.min(POLL_MS, remainingMs));
    signal?.throwIfAborted();
  }
  return true;
}
