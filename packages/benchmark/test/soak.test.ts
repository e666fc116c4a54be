import { expect, it } from 'vitest';
import { Schedule } from '../src/soak/schedule.ts';
import { trendOf } from '../src/soak/trend.ts';

it.each<[string, boolean, (sample: number) => number]>([
  ['a cache that fills early', true, (i) => Math.min(i, 90)],
  ['a sawtooth', true, (i) => 100 + 10 * (i % 20)],
  ['one late spike', true, (i) => (i === 290 ? 9000 : 100)],
  ['a leak', false, (i) => 100 + i / 10],
  ['a leak under a sawtooth', false, (i) => 100 + 10 * (i % 20) + i / 5],
])('judges whether %s levels off: %s', (_, isLevel, valueAt) => {
  const values = Array.from({ length: 300 }, (_, i) => valueAt(i));
  expect(trendOf(values, { share: 0.05, amount: 1 }).isLevel).toBe(isLevel);
});

it('starts every task of a schedule while earlier ones are still running', async () => {
  const schedule = new Schedule(5);
  const last = Promise.withResolvers<void>();
  const finished = new Set<number>();
  schedule.every(1, async (turn) => {
    if (turn === 5) last.resolve();
    await last.promise;
    finished.add(turn);
  });
  await schedule.finish();
  expect(finished).toEqual(new Set([1, 2, 3, 4, 5]));
});

it('ends a schedule with its first failure', async () => {
  const schedule = new Schedule(3_600_000);
  schedule.every(3_600_000, () => Promise.resolve());
  schedule.every(1, (turn) => Promise.reject(new Error(`turn ${turn}`)));
  await expect(schedule.finish()).rejects.toThrow(/^turn 1$/);
});
