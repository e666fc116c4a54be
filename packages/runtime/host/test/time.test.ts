import { afterEach, expect, it, vi } from 'vitest';
import { Alarm, systemTime } from '../src/primitives/time.ts';

afterEach(() => vi.restoreAllMocks());

it('wall time follows a change of the system clock', () => {
  const [wall, monotonic] = [systemTime.wall().at, systemTime.monotonic()];
  vi.spyOn(Date, 'now').mockReturnValue(wall / 1000 + 3_600_000);
  expect(systemTime.wall().at - wall).toBe(3_600_000_000);
  expect(systemTime.monotonic() - monotonic).toBeLessThan(3_600_000_000);
});

it('an alarm sets a new timer only for an earlier time', () => {
  const timers = new Set<number>();
  const wake = (at: number) => {
    timers.add(at);
    return () => timers.delete(at);
  };
  const alarm = new Alarm({ wake }, () => {});
  const armed = [50, 70, 20, null].map((due) => (alarm.set(due), [...timers]));
  expect(armed).toEqual([[50], [50], [20], []]);
});
