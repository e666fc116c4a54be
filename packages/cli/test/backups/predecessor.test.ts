import { describe, expect, it } from 'vitest';
import { nameOf, type Backup } from '../../src/commands/backups/backup.ts';
import { newestOfPredecessor } from '../../src/commands/backups/predecessor.ts';

/** Parses backups such as `a/shop-0/1@3`, which was taken on day 3. A final `!` makes one empty. */
const backups = (text: string): readonly Backup[] =>
  [...text.matchAll(/(\w+)\/([\w-]+)\/(\d+)@(\d)(!?)/g)].map(([, cluster = '', member = '', number, day, empty]) => {
    const at = `2030-01-0${day}T02:00:00Z`;
    return { cluster, member, number: Number(number), at, entries: empty ? 0 : 5, bytes: 100 };
  });

function chosen(own: string, offered = ''): string | null {
  const backup = newestOfPredecessor({ own: backups(own), offered: backups(offered), members: ['shop-0'] });
  return backup && nameOf(backup);
}

describe('a new cluster', () => {
  it.each([
    ['nothing if there is no backup', '', '', null],
    ['the newest of any former member', 'a/shop-0/1@1! a/shop-0/2@2 a/shop-4/1@3', '', 'a/shop-4/1'],
    ['the last of several successive clusters', 'c/shop-0/9@1 a/shop-0/1@2 b/shop-0/1@3', '', 'b/shop-0/1'],
    ['the highest number after a clock step', 'a/shop-0/1@5 a/shop-0/2@2', '', 'a/shop-0/2'],
    ['an empty backup if all are empty', 'a/shop-0/1@1! b/shop-0/1@2!', '', 'b/shop-0/1'],
    ['its own beside those of another release', 'a/shop-0/1@2 b/shop-1-0/1@1 b/shop-1-0/2@3', '', 'a/shop-0/1'],
    ['any name from the place that it was given', '', 'a/old-0/1@1', 'a/old-0/1'],
    ['its own destination at the second loss', 'b/shop-0/1@2', 'a/old-0/1@1', 'b/shop-0/1'],
    ['a newer cluster at the place that it was given', 'a/shop-0/1@1', 'b/shop-0/1@2', 'b/shop-0/1'],
  ])('takes %s', (_, own, offered, expected) => expect(chosen(own, offered)).toBe(expected));

  it.each([
    ['have other names', 'a/cart-0/1@1', ''],
    ['have other names', 'a/shop-0/1@1 b/cart-0/1@2', ''],
    ['at the same time', 'a/shop-0/1@1 b/shop-0/1@2 a/shop-0/2@3', ''],
    ['at the same time', 'b/shop-0/1@2', 'a/old-0/1@1 a/old-0/2@3'],
    ['is empty', 'a/shop-0/1@1 a/shop-0/2@2!', ''],
    ['is empty', 'a/shop-0/1@1 b/shop-0/1@2!', ''],
  ])('refuses with "%s" among %s %s', (reason, own, offered) => {
    const message = expect.stringContaining(reason);
    expect(() => chosen(own, offered)).toThrow(expect.objectContaining({ code: 'HS-2949', message }));
  });
});
