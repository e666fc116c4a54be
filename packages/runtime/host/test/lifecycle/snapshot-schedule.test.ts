import { expect, it } from 'vitest';
import { SnapshotSchedule } from '../../src/member/snapshot-schedule.ts';

/** Returns the indexes at which each member takes a snapshot during a run of decisions. */
function taken(members: readonly SnapshotSchedule[], decisions: number, value: Uint8Array, snapshot: Uint8Array) {
  return members.map((member) => {
    const indices: number[] = [];
    for (let index = 1; index <= decisions; index++) {
      if (!member.countDecision(index, value)) continue;
      member.took(snapshot);
      indices.push(index);
    }
    return indices;
  });
}

const three = (stateBytes = 0): SnapshotSchedule[] =>
  [0, 1, 2].map((place) => new SnapshotSchedule({ place, members: 3, stateBytes }));
const distances = (all: readonly number[][]): number[] => {
  const sorted = all.flat().toSorted((a, b) => a - b);
  return sorted.slice(1).map((index, i) => index - sorted[i]!);
};

it('staggered members never take snapshots at the same time', () => {
  const all = taken(three(80_000_000), 500_000, new Uint8Array(10), new Uint8Array(80_000_000));
  expect(Math.min(...distances(all))).toBeGreaterThan(10_000);
  for (const one of all) {
    expect(one.length).toBeGreaterThan(5);
    expect(Math.max(...distances([[0, ...one]]))).toBeLessThanOrEqual(100_000);
  }
});

it('a log of large writes grows to a few times the state', () => {
  const [one = []] = taken(three().slice(2), 1000, new Uint8Array(1_000_000), new Uint8Array(20_000_000));
  expect(Math.max(...distances([one]))).toBeLessThan(60);
});

it('the log of a small state stays below 3 MiB, since the mechanism and the disk both hold it in memory', () => {
  const [one = []] = taken(three().slice(2), 100_000, new Uint8Array(256), new Uint8Array(500_000));
  expect(256 * Math.max(...distances([[0, ...one]]))).toBeLessThan(3 * 2 ** 20);
});

it('a snapshot counts as overdue after a long postponement', () => {
  const [member] = three();
  let index = 0;
  const decide = (): boolean => member!.countDecision(++index, new Uint8Array(10));
  while (!decide());
  expect(member!.isLate).toBe(false);
  for (let i = 0; i < 10_000; i++) expect(decide()).toBe(true);
  expect(member!.isLate).toBe(true);
  member!.took(new Uint8Array());
  expect([member!.isLate, decide()]).toEqual([false, false]);
});
