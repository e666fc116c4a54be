import { LIMITS } from '@hypersync/base';
import { expect, it } from 'vitest';
import { rebuiltRevision } from '../src/rebuilt-revision.ts';

const SAVED_AT = Date.UTC(2027, 0, 1);

it.each([7, rebuiltRevision(7, SAVED_AT), 2 ** 44])(
  'a second rebuild from revision %d passes a first one that wrote 40,000 times a second',
  (saved) => {
    const first = rebuiltRevision(saved, SAVED_AT + 1000, SAVED_AT);
    expect(first).toBeGreaterThan(saved + 40_000);
    expect(rebuiltRevision(saved, SAVED_AT + 2000, SAVED_AT)).toBeGreaterThan(first + 40_000);
  },
);

it.each([0, Date.UTC(2200, 0, 1)])('a clock at %d gives a fixed margin', (now) => {
  expect(rebuiltRevision(7, now, SAVED_AT)).toBe(7 + 2 ** 30);
});

it('stays within what a restore accepts', () => {
  expect(rebuiltRevision(LIMITS.savedRevision - 1, SAVED_AT, Number.NaN)).toBe(LIMITS.savedRevision);
});
