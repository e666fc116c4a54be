import { expect, it } from 'vitest';
import { parseDuration } from '../src/duration.ts';

it.each([
  ['0s', 0],
  ['250us', 0.25],
  ['500ms', 500],
  ['1.1h', 3_960_000],
  ['1h30m', 5_400_000],
  ['2 min 5 sec', 125_000],
  ['000000000090d', 7_776_000_000],
  ['999999d', 86_399_913_600_000],
])('reads %j as %d ms', (text, ms) => {
  expect(parseDuration(text)).toBe(ms);
});

it.each(['', '5', 's', '-1s', '.5s', '1e3s', ' 1s', '1h30', '6M', '6mo', '1w'])('refuses %j', (text) => {
  expect(parseDuration(text)).toBeNull();
});

it('refuses a duration that overflows', () => {
  expect(parseDuration(`${'9'.repeat(400)}s`)).toBeNull();
});
