/** @file The liveness checks of a round. Every fault leaves a healthy quorum, so they always apply. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Health } from '@hypersync/host';
import type { Load } from './load.ts';

/** The longest time without an acknowledged write. It is three times the target, to allow for a busy machine. */
export const MAX_PAUSE_MS = 15_000;
/** The time within which the members' reports must reflect a fault or its end. */
const SETTLE_MS = 60_000;
const POLL_MS = 100;

interface Reporters {
  readonly hosts: readonly string[];
  report(host: string): Promise<{ readonly health: Pick<Health, 'reason' | 'members'> }>;
}

/** Returns the longest pause of writes since `start`. Throws if it exceeds the bound. */
export function checkPause(load: Load, start: number, boundMs = MAX_PAUSE_MS): number {
  const gap = load.gapSince(start);
  if (gap > boundMs) throw new Error(`no write committed for ${Math.round(gap)} ms; the bound is ${boundMs} ms`);
  return gap;
}

/** Waits until every member is ready and counts all members as up. */
export async function untilAllReady(cluster: Reporters, withinMs = SETTLE_MS): Promise<void> {
  await untilNoComplaint(cluster, withinMs, ({ reason, members }) => {
    const down = members.find(({ state }) => state !== 'up');
    return reason?.message ?? (down === undefined ? null : `${down.id} is ${down.state}: ${down.problem}`);
  });
}

/** Waits until every member, including the host itself, counts the host as failed. */
export async function untilDiscounted(cluster: Reporters, host: string): Promise<void> {
  await untilNoComplaint(cluster, SETTLE_MS, ({ members }) => {
    const { state } = members.find(({ id }) => id === host)!;
    return state === 'failed' ? null : `${host} is ${state}`;
  });
}

async function untilNoComplaint(
  cluster: Reporters,
  withinMs: number,
  complaintOf: (health: Pick<Health, 'reason' | 'members'>) => string | null,
): Promise<void> {
  const deadline = performance.now() + withinMs;
  for (const host of cluster.hosts) {
    for (;;) {
      const complaint = complaintOf((await cluster.report(host)).health);
      if (complaint === null) break;
      if (performance.now() > deadline) throw new Error(`after ${withinMs} ms, ${host} reports: ${complaint}`);
      await pause(POLL_MS);
    }
  }
}
