import type { SignedBatch } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import type { State } from './state.ts';

/** Pseudo-origin whose timer covers batches that are accepted but not yet executed. */
export const IN_FLIGHT = '';

/**
 * Resets the `IN_FLIGHT` timer, and the timers of the origins whose requests were just executed. They restart at the
 * end of this step.
 */
export function restartTimers(s: State, requests: readonly SignedBatch[]): void {
  stopTimer(s, IN_FLIGHT);
  for (const { origin } of requests) {
    const since = s.forwardedAt.get(origin);
    if (since !== undefined && s.plan === null) s.primaryMonitor.served(origin, s.now - since);
    stopTimer(s, origin);
  }
}

/** Stops an origin's request timer. */
export function stopTimer(s: State, origin: NodeId): void {
  s.requestTimers.delete(origin);
  s.forwardedAt.delete(origin);
}
