import { reportSync } from '@hypersync/base/sync-observers';
import { expect, it, onTestFinished } from 'vitest';
import { DirectoryVolume } from '../../src/datadir/volume.ts';
import { DiskMonitor } from '../../src/health/disk-monitor.ts';
import { RunningClock, TICK_MS } from '../../src/health/running-clock.ts';

/** Returns the delay that the monitor of `data` sees in an unfinished sync, after ticks at the given intervals. */
function delayAfter(intervals: readonly number[], path = 'data/log', bytes = 0): number {
  let now = 0;
  const clock = new RunningClock(() => now);
  const volume = new DirectoryVolume('data');
  const monitor = new DiskMonitor({ self: 'a', volume, now: () => clock.now(), emit: () => {} });
  onTestFinished(() => monitor.stop());
  void reportSync(path, bytes, new Promise(() => {}));
  for (const ms of intervals) {
    now += ms;
    clock.tick();
  }
  return monitor.pendingMs;
}

const FIVE_SECONDS = Array.from({ length: 5000 / TICK_MS }, () => TICK_MS);

it('does not blame the disk for the time in which the process did not run', () => {
  expect(delayAfter(FIVE_SECONDS)).toBe(5000);
  expect(delayAfter([60_000])).toBe(2 * TICK_MS);
});

it('allows a large write more time', () => {
  expect(delayAfter(FIVE_SECONDS, 'data/log', 16 * 2 ** 20)).toBe(1000);
});

it('ignores the syncs of another node in the same process', () => {
  expect(delayAfter(FIVE_SECONDS, 'data2/log')).toBe(0);
});
