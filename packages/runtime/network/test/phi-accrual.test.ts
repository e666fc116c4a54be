import { expect, it } from 'vitest';
import { PhiAccrual } from '../src/peer/phi-accrual.ts';

/** The tail of the normal distribution by Simpson's rule: the paper's definition, computed another way. */
function phiByIntegration(silence: number, mean: number, deviation: number): number {
  const from = (silence - mean) / deviation;
  const [to, steps] = [from + 20, 20_000];
  const width = (to - from) / steps;
  let sum = 0;
  for (let i = 0; i <= steps; i++) {
    const x = from + i * width;
    sum += Math.exp((-x * x) / 2) * (i === 0 || i === steps ? 1 : i % 2 === 1 ? 4 : 2);
  }
  return -Math.log10((sum * width) / 3 / Math.sqrt(2 * Math.PI));
}

/** Returns a detector with a heartbeat at 0 and after each of `intervals`. */
function heard(intervals: readonly number[], expected = 100) {
  const detector = new PhiAccrual(expected, 0);
  let now = 0;
  for (const interval of intervals) detector.heartbeat((now += interval));
  return { detector, last: now };
}

it('phi is -log10 of the probability that a live peer is silent for so long', () => {
  const intervals = [60, 140, 80, 120, 100, 30, 170, 95];
  const { detector, last } = heard(intervals);
  const mean = intervals.reduce((sum, value) => sum + value) / intervals.length;
  const deviation = Math.sqrt(intervals.reduce((sum, value) => sum + (value - mean) ** 2, 0) / intervals.length);
  for (const silence of [0, 50, 99, 100, 150, 180, 190, 250, 400, 700]) {
    expect(detector.phi(last + silence)).toBeCloseTo(phiByIntegration(silence, mean, deviation), 6);
  }
});

it('phi matches the quantiles of the normal distribution', () => {
  const { detector, last } = heard(Array.from({ length: 50 }, () => 100)); // the minimum deviation, 25
  const deviations = (z: number) => detector.phi(last + 100 + 25 * z);
  expect(deviations(0)).toBeCloseTo(Math.log10(2), 12);
  expect(deviations(1.2815515655446004)).toBeCloseTo(1, 10);
  expect(deviations(3.090232306167813)).toBeCloseTo(3, 10);
  expect(deviations(5.612001244174789)).toBeCloseTo(8, 10);
});

it('phi never falls during a silence, and does not underflow', () => {
  const { detector, last } = heard([100, 100, 100]);
  let before = -1;
  for (let silence = 0; silence < 5000; silence += 7) {
    const phi = detector.phi(last + silence);
    expect(phi).toBeGreaterThanOrEqual(before);
    before = phi;
  }
  expect(before).toBeGreaterThan(5000);
  expect(Number.isFinite(before)).toBe(true);
});

it('estimates from the last thousand heartbeats, and takes no sample from an outage', () => {
  const { detector, last } = heard([
    ...Array.from({ length: 500 }, () => 10),
    ...Array.from({ length: 1000 }, () => 100),
  ]);
  expect(detector.phi(last + 100)).toBeCloseTo(Math.log10(2), 10);
  detector.resume(last + 1_000_000);
  expect(detector.phi(last + 1_000_100)).toBeCloseTo(Math.log10(2), 10);
});

it('discounts a pause of the local process', () => {
  const { detector, last } = heard([100, 100, 100]);
  detector.discountPause(last + 5000, 4900);
  expect(detector.phi(last + 5000)).toBeCloseTo(Math.log10(2), 10);
  detector.discountPause(last + 5000, 4900);
  expect(detector.phi(last + 5100)).toBeCloseTo(Math.log10(2), 10);
});
