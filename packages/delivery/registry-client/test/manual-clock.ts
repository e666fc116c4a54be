import { onTestFinished, vi } from 'vitest';

/**
 * Stops the clock of the client's time limits until the current test ends, and returns a function that advances it.
 * Sockets still work, so a test can show that a limit does not expire, however slow the machine is.
 */
export function useManualClock(): (milliseconds: number) => void {
  let nowMs = 0;
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval'] });
  const uptime = vi.spyOn(process, 'uptime').mockImplementation(() => nowMs / 1000);
  const timeout = vi.spyOn(AbortSignal, 'timeout').mockImplementation((milliseconds) => {
    const controller = new AbortController();
    setTimeout(() => controller.abort(), milliseconds);
    return controller.signal;
  });
  onTestFinished(() => {
    timeout.mockRestore();
    uptime.mockRestore();
    vi.useRealTimers();
  });
  return (milliseconds) => {
    nowMs += milliseconds;
    vi.advanceTimersByTime(milliseconds);
  };
}
