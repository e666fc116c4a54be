import { expect, it } from 'vitest';
import { Backlog } from '../src/peer/backlog.ts';
import type { SendWindow } from '../src/peer/send-window.ts';

/** Sends one message of 128 KiB after another, each in the given time, and returns the remembered rate. */
function rateAfter(...durationsMs: number[]): number | null {
  const backlog = new Backlog();
  const windowAt = (acknowledged: number) => ({ size: 16_384, acknowledged }) as SendWindow;
  let [offset, now] = [0, 0];
  for (const ms of durationsMs) {
    backlog.extend(offset + 131_072, windowAt(offset), now);
    offset += 131_072;
    now += 1000 * ms;
    backlog.advance(windowAt(offset), now);
  }
  return backlog.recentRate(now);
}

it('remembers the rate of a slow link', () => {
  expect(rateAfter(500, 500)).toBe(262_144);
});

it('does not take a fast link for a slow one after one pause', () => {
  expect(rateAfter(5, 500, 5)).toBeNull();
});
