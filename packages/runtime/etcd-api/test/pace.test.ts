import { afterEach, expect, it, vi } from 'vitest';
import { Pace } from '../src/answers/pace.ts';

afterEach(() => void vi.useRealTimers());

it.each([
  ['sends whole pieces without a gap on a fast link', 10, false, Infinity],
  ['sends small pieces on a slow link, and polls for input between them', 4000, true, 32 * 1024],
])('%s', async (_, pieceMs, hasPolled, maxPieceBytes) => {
  vi.useFakeTimers({ toFake: ['performance'] });
  const pace = new Pace();
  const polled = vi.fn();
  setImmediate(() => setImmediate(polled));
  const ready = pace.after(Promise.resolve());
  vi.advanceTimersByTime(pieceMs);
  await ready;
  expect(polled.mock.calls.length > 0).toBe(hasPolled);
  expect(pace.maxPieceBytes).toBe(maxPieceBytes);

  vi.advanceTimersByTime(10_000);
  expect(pace.maxPieceBytes).toBe(Infinity);
});
