import { expect, it } from 'vitest';
import { backoffDelay, equalJitter, fullJitter } from '../src/backoff.ts';
import { systemRandom, type Random } from '../src/index.ts';

const constant = (byte: number): Random => ({ ...systemRandom, bytes: (count) => new Uint8Array(count).fill(byte) });

it('doubles the delay up to its maximum', () => {
  const delays = [0, 1, 2, 3, 5000].map((retry) => backoffDelay({ firstMs: 100, maxMs: 500 }, retry));
  expect(delays).toEqual([100, 200, 400, 500, 500]);
});

it('full jitter ranges from zero to the delay', () => {
  expect(fullJitter(1000, constant(0))).toBe(0);
  expect(fullJitter(1000, constant(255))).toBeCloseTo(1000);
});

it('equal jitter ranges from half of the delay to the delay', () => {
  expect(equalJitter(1000, constant(0))).toBe(500);
  expect(equalJitter(1000, constant(255))).toBeCloseTo(1000);
});
