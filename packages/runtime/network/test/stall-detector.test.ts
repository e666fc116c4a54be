import { expect, it } from 'vitest';
import { PROGRESS_CHECK_MS, StallDetector, type CongestionEvidence } from '../src/peer/stall-detector.ts';

/** Returns the milliseconds after which a lane counts as stalled, if it delivers nothing while the other one works. */
function timeToStall(congestionAt: (ms: number) => CongestionEvidence): number {
  const detector = new StallDetector();
  const stuck = { waitingSince: 0, deliveredUpTo: -1, framesReceived: 0 };
  for (let ms = PROGRESS_CHECK_MS; ; ms += PROGRESS_CHECK_MS) {
    const working = { waitingSince: null, deliveredUpTo: ms * 1000, framesReceived: ms };
    if (detector.check(stuck, working, congestionAt(ms)) === 'stalled') return ms;
  }
}

it('finds a stall after 2 s, although the stuck backlog is at first reported as congestion', () => {
  expect(timeToStall((ms) => (ms <= 1500 ? 'reported' : 'none'))).toBe(2000);
});

it('allows a lane 8 s if it loses packets from the start of a congestion that takes 3 s to confirm', () => {
  expect(timeToStall((ms) => (ms < 3000 ? 'reported' : 'confirmed'))).toBe(8000);
});
