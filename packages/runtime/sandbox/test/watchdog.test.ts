import { expect, it, onTestFinished, vi } from 'vitest';
import { startWatchdog } from '../src/watchdog.ts';

/** Returns the seconds after which a call with a limit of 4 s ends. */
async function secondsUntilTimeout(cpuUsage: (elapsedMs: number) => Promise<NodeJS.CpuUsage>): Promise<number> {
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => void vi.useRealTimers());
  const onTimeout = vi.fn<() => void>();
  const timer = startWatchdog({ cpuUsage: () => cpuUsage(Date.now()) }, 4000, onTimeout);
  while (onTimeout.mock.calls.length === 0) await vi.advanceTimersByTimeAsync(1000);
  clearInterval(timer);
  return Date.now() / 1000;
}

it.each([
  [1, 4],
  [0.25, 10],
  [0, 18],
])('a worker that gets %d of a processor may take %d s for a call of 4 s', async (share, seconds) => {
  expect(await secondsUntilTimeout(async (ms) => ({ user: 1000 * share * ms, system: 0 }))).toBe(seconds);
});

it('a worker that does not report its processor time gets no more than the limit', async () => {
  expect(await secondsUntilTimeout(() => new Promise(() => {}))).toBe(4);
});
