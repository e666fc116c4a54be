import { describe, expect, it } from 'vitest';
import { IS_LONG } from '../../../../test/strict.ts';
import { logOfSize } from '../src/config.ts';
import { Lab, SECOND } from './lab.ts';

const HOP = 1_000;
/** The defaults of `meshDegree` and `meshHigh`. */
const DEGREE = 6;
const MOST_LINKS = 12;
/** Disables push-pull, and lets the mesh stabilize within half a second. */
const MESH_ALONE = { antiEntropyIntervalMs: 600_000, idleIntervalMs: 600_000, heartbeatMs: 100 };

/** Expected reach per round if each newly informed member pushes to six random peers (Demers 1987, section 1.4). */
function epidemic(size: number, rounds: number): number[] {
  const curve = [1];
  for (let [has, fresh] = [1, 1]; curve.length <= rounds;) {
    const missed = (1 - 1 / (size - 1)) ** (DEGREE * fresh);
    fresh = (size - has) * (1 - missed);
    has += fresh;
    curve.push(has);
  }
  return curve;
}

/** How many have a new rumour after each hop, until all have it. */
function spread(lab: Lab, origin: string): readonly number[] {
  const before = new Map(lab.ids.map((id) => [id, lab.delivered.get(id)!.length]));
  const having = (): number => lab.ids.filter((id) => lab.delivered.get(id)!.length > before.get(id)!).length;
  lab.propose(origin, { kind: 'publish', value: Uint8Array.of(1) });
  const curve = [having()];
  for (; curve.at(-1)! < lab.ids.length && curve.length < 50; curve.push(having())) lab.pass(HOP);
  return curve;
}

describe('a rumour', () => {
  it.each(IS_LONG ? [8, 32, 128, 256] : [8, 64])('reaches %i members in a logarithmic number of hops', (size) => {
    const lab = new Lab(size, HOP, MESH_ALONE);
    lab.pass(SECOND / 2);
    // log7(n) + ln(n)/6 + O(1) rounds (Pittel 1987, for six others per round)
    const theory = Math.log(size) / Math.log(DEGREE + 1) + Math.log(size) / DEGREE;
    for (const place of [0, 1, 2, 3, 4]) {
      const curve = spread(lab, lab.ids[Math.floor((place * size) / 5)]!);
      const hops = curve.length - 1;
      expect(hops).toBeLessThanOrEqual(Math.ceil(theory) + 1);
      for (const [hop, count] of epidemic(size, hops).entries())
        expect(curve[hop], `after hop ${hop} of ${curve.join(' ')}`).toBeGreaterThanOrEqual(Math.floor(count));
      expect(curve[1], 'nobody has to tell everybody').toBeLessThanOrEqual(1 + MOST_LINKS);
      lab.pass(SECOND / 10);
    }
  });
});

describe('a crash', () => {
  it.each(IS_LONG ? [8, 16, 32, 64] : [8, 32])(
    'is detected by %i members soon after the refutation period ends',
    (size) => {
      const lab = new Lab(size, HOP, { suspicionMultiplier: 1 });
      lab.pass(5 * SECOND);
      const [crashed, crash] = [lab.ids[0]!, lab.now];
      lab.stall(crashed, Number.POSITIVE_INFINITY);
      lab.pass(30 * SECOND);
      const times = lab.deaths.filter(({ of }) => of === crashed).map(({ at }) => (at - crash) / SECOND);
      expect(times).toHaveLength(size - 1);
      const [first, last] = [Math.min(...times), Math.max(...times)];
      const refutable = logOfSize(size);
      expect(first).toBeGreaterThan(refutable);
      // Somebody probes it within e/(e-1) intervals on average (SWIM, section 3.1), which takes one; then three more
      // confirm.
      expect(first).toBeLessThan(refutable + 5);
      expect(last - first, 'word of it spreads in a few hops').toBeLessThan(0.01);
      expect(lab.deaths.filter(({ of }) => of !== crashed)).toEqual([]);
    },
  );
});
