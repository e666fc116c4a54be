import { describe, expect, it } from 'vitest';
import {
  choose,
  expiredAmong,
  memberFolderOf,
  nameOf,
  parsePath,
  pathOf,
  type Backup,
} from '../../src/commands/backups/backup.ts';
import { isDue } from '../../src/commands/backups/settings.ts';

function backup(name: string, day: number, entries = 5): Backup {
  const [cluster = '', member = '', number] = name.split('/');
  return { cluster, member, number: Number(number), at: `2030-01-${10 + day}T02:00:00Z`, entries, bytes: 100 };
}

describe('the path of a backup', () => {
  it('gives the backup back', () => {
    const stored = backup('aaaa/h1.example/1234567', 1);
    expect(parsePath(pathOf(stored), 100)).toEqual(stored);
  });

  it.each([
    'incoming.partial',
    'monday.snapshot',
    '0000001-20300101T020000Z-5keys.snapshot',
    '000001-20300101T020000Z-5keys.snapshot.gz',
  ])('is not %s, so retention leaves that file alone', (name) => expect(parsePath(`aaaa/h1/${name}`, 100)).toBeNull());

  it('stays below the destination for a member whose name is only dots', () => {
    expect(['.', '..', 'a.b'].map(memberFolderOf)).toEqual(['_.', '_..', 'a.b']);
  });
});

describe('retention', () => {
  it('goes by number, although the clock has stepped back', () => {
    const series = [backup('aaaa/h1/10', 1), backup('aaaa/h1/9', 9), backup('aaaa/h1/11', 2)];
    expect(expiredAmong(series, 2).map(nameOf)).toEqual(['aaaa/h1/9']);
  });

  it('lets empty backups replace only each other', () => {
    const series = [5, 5, 5, 0, 0, 0].map((entries, index) => backup(`aaaa/h1/${index + 1}`, index, entries));
    expect(expiredAmong(series, 2).map(({ number }) => number)).toEqual([1, 4]);
  });
});

describe('a schedule that counts from 02:30', () => {
  it.each([
    [24, '01T14:00', '02T02:29', false],
    [24, '01T14:00', '02T02:30', true],
    [24, '02T02:29', '02T02:34', true],
    [24, '02T02:30', '03T02:29', false],
    [6, '01T20:34', '02T02:29', false],
    [6, '02T02:34', '02T08:30', true],
    [24, '02T09:00', '02T08:00', true],
  ])('every %i hours, after a backup on day %s, is due on day %s: %s', (hours, last, now, expected) => {
    const time = (text: string): number => Date.parse(`2030-01-${text}Z`);
    expect(isDue({ intervalSeconds: hours * 3600, at: '02:30' }, time(last), time(now))).toBe(expected);
  });
});

describe('a name', () => {
  const stored = [
    backup('aaaa1/h1/1', 9),
    backup('aaaa1/h1/2', 2),
    backup('aaaa1/h1/3', 5, 0),
    backup('aaaa1/h2/1', 3),
    backup('aaaa2/h1/1', 8),
    backup('cccc/h1/1', 9, 0),
  ];
  const chosen = (name: string, ownCluster = 'aaaa1'): string =>
    nameOf(choose(stored, { name, ownCluster, location: '/backups' }));

  it.each([
    ['latest', 'aaaa1/h2/1'],
    ['aaaa2', 'aaaa2/h1/1'],
    ['aaaa1/h1', 'aaaa1/h1/2'],
    ['aaaa1/h1/3', 'aaaa1/h1/3'],
  ])('such as %s selects %s', (name, expected) => expect(chosen(name)).toBe(expected));

  it('never selects the backup of another cluster or an empty one for "latest"', () => {
    expect(() => chosen('latest', 'cccc')).toThrow(
      expect.objectContaining({ code: 'HS-2943', hint: expect.stringContaining('aaaa2/h1/1') }),
    );
  });

  it.each([
    ['aaaa', 'HS-1002'],
    ['../etc', 'HS-1002'],
    ['aaaa1/h1/4', 'HS-2943'],
  ])('such as %s is refused with %s', (name, code) => {
    expect(() => chosen(name)).toThrow(expect.objectContaining({ code }));
  });
});
