import { expect, it } from 'vitest';
import { durationFlag, type DurationRule } from '../src/command-line/duration-flag.ts';

it.for<[string, DurationRule, number]>([
  ['1m30s', { unit: 's' }, 90],
  ['90', { unit: 'ms', bare: 's' }, 90_000],
  ['500ms', { unit: 'ms', bare: 's' }, 500],
  ['48h', { unit: 'd', most: 2 }, 2],
  ['0', { unit: 'd', bare: 'd', least: 0 }, 0],
])('reads %j under %j as %d', ([text, rule, amount]) => {
  expect(durationFlag(text, '--for', rule)).toBe(amount);
});

it.for<[string, DurationRule, string]>([
  ['90', { unit: 'd' }, 'a duration of at least 1d'],
  ['36h', { unit: 'd' }, 'a whole number of days'],
  ['61m', { unit: 's', most: 3600 }, 'a duration from 1s to 1h'],
  ['-1', { unit: 's', bare: 's', least: 0 }, 'a duration of at least 0s'],
  ['', { unit: 's', bare: 's', least: 0 }, 'a duration of at least 0s'],
])('refuses %j under %j', ([text, rule, wanted]) => {
  expect(() => durationFlag(text, '--for', rule)).toThrow(`--for must be ${wanted}, not "${text}".`);
});
