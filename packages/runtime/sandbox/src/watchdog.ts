/** @file Decides when a call into a worker has used up its time. */
import type { Worker } from 'node:worker_threads';

/**
 * The number of ticks into which a time limit is divided. The watchdog counts ticks rather than time, so that a pause
 * of this process, during which no reply can be read, uses up only one of them.
 */
const TICKS = 4;
/** The least part of a tick that counts, so that a call also ends in a worker that gets no processor time at all. */
const MIN_SHARE = 1 / 8;

/**
 * Calls `onTimeout` at every tick from the time at which the call has used up `limitMs`. Of each tick, it counts only
 * the part in which the worker had a processor, because an overloaded machine is no fault of the plugin. A tick counts
 * in full unless the worker has reported otherwise, which it cannot do in a long native operation.
 */
export function startWatchdog(
  worker: Pick<Worker, 'cpuUsage'>,
  limitMs: number,
  onTimeout: () => void,
): NodeJS.Timeout {
  const tickMs = Math.ceil(limitMs / TICKS);
  let ticks = 0;
  let lastUsedMs: number | null = null;
  const refund = ({ user, system }: NodeJS.CpuUsage): void => {
    const usedMs = (user + system) / 1000;
    if (lastUsedMs !== null) ticks -= 1 - Math.min(1, Math.max(MIN_SHARE, (usedMs - lastUsedMs) / tickMs));
    lastUsedMs = usedMs;
  };
  return setInterval(() => {
    if (++ticks >= TICKS) return onTimeout();
    // It rejects only if the worker has ended, which ends the call too.
    worker.cpuUsage().then(refund, () => {});
  }, tickMs);
}
