import { expect, it } from 'vitest';
import { memoryStorageIds } from '../../src/datadir/storage-ids.ts';
import { LogMarks } from '../../src/health/log-marks.ts';
import { epochOf, OWN } from '../identity/machine.ts';

/** Returns whether b is outdated after each of these lengths of its log. A negative one arrives on the bulk lane. */
function verdictsAfter(lengths: readonly number[]): boolean[] {
  const storageIds = memoryStorageIds(OWN);
  const marks = new LogMarks({ epoch: epochOf(2, 'abc'), transferred: { kind: 'nothing' } }, storageIds);
  return lengths.map((length) => {
    marks.observe('b', { run: 7, recordsAtStart: 10, records: Math.abs(length) }, undefined, length > 0);
    return marks.isOutdated('b');
  });
}

it('a member whose log becomes shorter within one run is outdated, and stays so when it has grown again', () => {
  expect(verdictsAfter([100, 100, 50, 200])).toEqual([false, false, true, true]);
});

it('reports that pass each other on the two lanes do not make a member outdated', () => {
  expect(verdictsAfter([-100, 50, 120, -110, 120])).not.toContain(true);
});
