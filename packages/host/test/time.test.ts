import { afterEach, expect, it, vi } from 'vitest';
import { Alarm, systemTime } from '../src/primitives/time.ts';

afterEach(() => vi.restoreAllMocks());

it('follows the clock of the machine when somebody sets it', () => {
  const [wall, monotonic] = [systemTime.wall().at, systemTime.monotonic()];
  vi.spyOn(Date, 'now').mockReturnValue(wall / 1000 + 3_600_000);
  expect(systemTime.wall().at - wall).toBe(3_600_000_000);
  expect(systemTime.monotonic() - monotonic).toBeLessThan(3_600_000_000);
});

it('an alarm takes a new timer for an earlier time, none for a later one, and none for never', () => {
  const timers = new Set<number>();
  const wake = (at: number) => {
    timers.add(at);
    return () => timers.delete(at);
  };
  const alarm = new Alarm({ wake }, () => {});
  const armed = [50, 70, 20, null].map((due) => (alarm.set(due), [...timers]));
  expect(armed).toEqual([[50], [50], [20], []]);
});
