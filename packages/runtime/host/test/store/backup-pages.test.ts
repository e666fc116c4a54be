import { expect, it } from 'vitest';
import { nextPageKeys } from '../../src/service/backup.ts';

/** Returns the sizes of the pages that follow one of `first` keys, if each key takes this long. */
function pagesAfter(first: number, msPerKey: number): number[] {
  let keys = first;
  return Array.from({ length: 7 }, () => (keys = nextPageKeys(keys, keys * msPerKey)));
}

it('a backup doubles its pages up to a limit while reads are fast', () => {
  expect(pagesAfter(4, 0)).toEqual([8, 16, 32, 64, 128, 256, 256]);
});

it('a backup shrinks its pages at once when reads are slow, but goes on', () => {
  expect(pagesAfter(256, 0.125)).toEqual(Array(7).fill(16));
  expect(pagesAfter(256, 50)).toEqual(Array(7).fill(4));
});
