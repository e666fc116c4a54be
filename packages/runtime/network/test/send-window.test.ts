import { expect, it } from 'vitest';
import { SendWindow } from '../src/peer/send-window.ts';

const BYTES_PER_MICROSECOND = 0.25;

it('keeps about a second in flight when acknowledgements wait behind the data in a long queue', () => {
  const window = new SendWindow();
  window.acknowledge(window.mark(0), 1000);
  let now = 1000;
  for (let round = 0; round < 20; round++) {
    window.sent += window.size;
    const mark = window.mark(now);
    now += window.size / BYTES_PER_MICROSECOND;
    window.acknowledge(mark, now);
  }
  expect(window.size).toBeLessThan(300_000);
});

it.each([true, false])(
  'does not grow when a recent mark follows the delayed ones (acknowledged apart: %s)',
  (isApart) => {
    const window = new SendWindow();
    window.acknowledge(window.mark(0), 1000);
    let now = 1000;
    for (let round = 0; round < 20; round++) {
      window.sent += window.size;
      const delayed = window.mark(now);
      now += window.size / BYTES_PER_MICROSECOND;
      const recent = window.mark(now - 10_000);
      if (isApart) window.acknowledge(delayed, now);
      window.acknowledge(recent, now);
    }
    expect(window.size).toBeLessThan(300_000);
  },
);

it('does not grow by the bytes that were left out of a message', () => {
  const window = new SendWindow();
  const { size } = window;
  window.sent += 1000;
  const mark = window.mark(0);
  window.skip(1_000_000);
  window.acknowledge(mark, 1000);
  expect([window.size, window.acknowledged, window.unmarked]).toEqual([size, 1_001_000, 0]);
});

/** Returns the window after 100 frames, each of which is acknowledged 30 ms after the one before. */
function windowAfterSpacedFrames(writeMicros: number): number {
  const window = new SendWindow();
  window.acknowledge(window.mark(0), 1000);
  for (let frame = 1; frame <= 100; frame++) {
    window.sent += window.frameBytes;
    window.acknowledge(window.mark(frame * 30_000), (frame + 1) * 30_000, frame * writeMicros);
  }
  return window.size;
}

it('stays small when the link spreads the frames out', () => {
  expect(windowAfterSpacedFrames(100)).toBe(16_384);
});

it('grows to a limit when a busy sender spreads the frames out', () => {
  expect(windowAfterSpacedFrames(30_000)).toBeGreaterThanOrEqual(1_048_576);
  expect(windowAfterSpacedFrames(30_000)).toBeLessThan(1_300_000);
});
