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

it('does not grow by the bytes that were left out of a message', () => {
  const window = new SendWindow();
  const { size } = window;
  window.sent += 1000;
  const mark = window.mark(0);
  window.skip(1_000_000);
  window.acknowledge(mark, 1000);
  expect([window.size, window.acknowledged, window.unmarked]).toEqual([size, 1_001_000, 0]);
});
