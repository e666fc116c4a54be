import { beforeEach, expect, it } from 'vitest';
import { TokenBucket } from '../src/token-bucket.ts';

let seconds = 0;
const clock = { monotonic: (): number => seconds * 1e6 };
beforeEach(() => void (seconds = 0));

it('holds at most its capacity, which defaults to the tokens of one second', () => {
  const [usual, large] = [new TokenBucket(2, clock), new TokenBucket(2, clock, 10)];
  seconds = 100;
  expect([usual.take(3), usual.take(2), usual.take()]).toEqual([false, true, false]);
  expect([large.take(11), large.take(10), large.take()]).toEqual([false, true, false]);
});

it('says when the next token is available', () => {
  const bucket = new TokenBucket(0.25, clock, 1);
  bucket.drain();
  seconds = 1;
  expect(bucket.take()).toBe(false);
  expect(bucket.secondsUntilToken).toBe(3);
  seconds = 4;
  expect(bucket.take()).toBe(true);
});

it('keeps its tokens when the clock steps backwards', () => {
  const bucket = new TokenBucket(1, clock);
  seconds = -10;
  expect([bucket.take(), bucket.take()]).toEqual([true, false]);
});
