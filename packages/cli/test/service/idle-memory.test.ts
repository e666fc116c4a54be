import { expect, it, onTestFinished, vi } from 'vitest';
import { releaseMemoryWhenIdle } from '../../src/service/idle-memory.ts';

it.each<[string, (second: number) => boolean, readonly string[]]>([
  ['briefly and seldom on an idle node', () => false, ['on at 10', 'off at 20', 'on at 310', 'off at 320']],
  ['never under a load with short pauses', (second) => second % 9 === 0, []],
  ['only until a load arrives', (second) => second >= 13, ['on at 10', 'off at 13']],
  ['after a load has ended', (second) => second <= 200, ['on at 210', 'off at 220']],
])('saves memory %s', (_, isBusyAt, expected) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const changes: string[] = [];
  let [second, cpuMs] = [0, 0];
  releaseMemoryWhenIdle(
    (isOn) => void changes.push(`${isOn ? 'on' : 'off'} at ${second}`),
    () => cpuMs,
  );

  for (second = 1; second <= 400; second++) {
    cpuMs += isBusyAt(second) ? 500 : 30;
    vi.advanceTimersByTime(1000);
  }
  expect(changes).toEqual(expected);
});
