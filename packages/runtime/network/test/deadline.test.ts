import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { withDeadline } from '../src/primitives/deadline.ts';

/** Running all timers would not end if an earlier file of this worker has left one that sets itself again. */
const PAST_ALL_MS = 11_000;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.advanceTimersByTime(PAST_ALL_MS).useRealTimers());

const never = new Promise<never>(() => {});

it('expires each call after its own timeout, at most 1% late', async () => {
  const lateness: number[] = [];
  for (const [pause, ms] of [
    [0, 10_000],
    [40, 10_000],
    [70, 10_000],
    [0, 500],
    [0, 10_000],
    [0, 10_200],
  ] as const) {
    vi.advanceTimersByTime(pause);
    const due = performance.now() + ms;
    void withDeadline(never, ms, () => lateness.push((performance.now() - due) / ms));
  }
  await vi.advanceTimersByTimeAsync(PAST_ALL_MS);
  expect(lateness.map((share) => share >= 0 && share <= 0.01)).toEqual(Array.from({ length: 6 }, () => true));
});

it('shares one timer among calls that expire together, and skips answered ones', async () => {
  const late = vi.fn<() => string>(() => 'late');
  const calls = [Promise.resolve('answer'), never, Promise.reject(new Error('no'))];
  const ends = Promise.allSettled(calls.map((call) => withDeadline(call, 1000, late)));
  expect(vi.getTimerCount()).toBe(1);
  await vi.advanceTimersByTimeAsync(PAST_ALL_MS);
  expect(await ends).toMatchObject([{ value: 'answer' }, { value: 'late' }, { status: 'rejected' }]);
  expect(late).toHaveBeenCalledOnce();
});

it('leaves no timer behind, and gives the next call a new one', async () => {
  await withDeadline(Promise.resolve(), 1000, () => {});
  expect(vi.getTimerCount()).toBe(0);
  const next = withDeadline(never, 1000, () => 'late');
  await vi.advanceTimersByTimeAsync(PAST_ALL_MS);
  expect(await next).toBe('late');
});
