import { Prng } from '@hypersync/consensus-kit';
import { expect, it } from 'vitest';
import { Lab, SECOND } from './lab.ts';

const SEEDS = [1, 2, 3, 4, 5];
const HOP = 10_000;
const MEMBERS = 24;
const STALLED = 4;
const LIFEGUARD = { suspicionMultiplier: 1 };
const PLAIN_SWIM = { ...LIFEGUARD, suspicionStretch: 1, maxSelfDoubt: 0 };

/**
 * Lifeguard's own experiment (Dadgar et al. 2018, section V): some members are starved of processor time again and
 * again, and accuse the others when they wake. How often does anybody declare a member dead that was never stalled?
 */
function falsePositives(seed: number, config: Readonly<Record<string, number>>): number {
  const lab = new Lab(MEMBERS, HOP, config);
  const prng = new Prng(seed);
  const [starved, healthy] = [lab.ids.slice(0, STALLED), lab.ids.slice(STALLED)];
  const wakes = new Map(starved.map((id) => [id, 5 * SECOND]));
  for (lab.pass(5 * SECOND); lab.now < 105 * SECOND; lab.pass(HOP)) {
    for (const [id, awakeAt] of wakes) {
      if (lab.now < awakeAt) continue;
      const until = lab.now + prng.between(2 * SECOND, 16 * SECOND);
      lab.stall(id, until);
      wakes.set(id, until + HOP * prng.between(1, 4));
    }
  }
  lab.pass(10 * SECOND);
  return lab.deaths.filter(({ of }) => healthy.includes(of)).length;
}

it('slow members falsely suspect ten times fewer healthy ones than with plain SWIM', { tags: ['slow'] }, () => {
  const sum = (config: Readonly<Record<string, number>>): number =>
    SEEDS.reduce((total, seed) => total + falsePositives(seed, config), 0);
  const [guarded, plain] = [sum(LIFEGUARD), sum(PLAIN_SWIM)];
  expect(plain, 'The stalls must cause false positives with plain SWIM.').toBeGreaterThanOrEqual(10);
  expect(guarded).toBeLessThanOrEqual(plain / 10);
});
