import { expect, it } from 'vitest';
import { nextRecord, withLostKey } from '../src/founding.ts';
import type { Pod } from '../src/pods.ts';
import type { ClusterRecord } from '../src/record.ts';
import { answer, ids, membersOf, OUTSIDE, podsOf, SILENT } from './fixtures.ts';

const BLANK = { isReady: false, wasReady: false, wasBlank: true, answer: SILENT, node: 'not-started' } as const;
const founded = { clusterId: 'ours', epoch: 4, mechanism: 'raft', members: membersOf(3) };
const RECORD = { owner: 'first', founders: {}, founded, candidates: membersOf(3) };

const next = (stored: ClusterRecord | null, pods: readonly Pod[], owner = 'first', changes = {}) => {
  const facts = { owner, pods, replicas: Math.max(3, pods.length), candidates: membersOf(3) };
  return nextRecord(stored, { ...facts, hasAdopted: false, mechanism: 'raft', ...changes });
};

it('gives all founders the same mechanism, which follows the values until one of them has started', () => {
  const [founding, paxos] = [next(null, podsOf(3, BLANK)), { mechanism: 'paxos' }];
  expect(next(founding, podsOf(3, BLANK), 'first', paxos)?.mechanism).toBe('paxos');
  expect(next(founding, podsOf(3, BLANK, { 0: { answer: OUTSIDE } }), 'first', paxos)?.mechanism).toBe('raft');
});

it('keeps the members of the pods that a new StatefulSet adopts, even if none of them answers', () =>
  expect(next(RECORD, podsOf(3, { isReady: false, answer: SILENT }), 'second', { hasAdopted: true })).toEqual({
    ...RECORD,
    owner: 'second',
  }));

it('lets the pods found a cluster only if all of them are blank', () => {
  expect(next(null, podsOf(3, BLANK))?.founders).toEqual({ 'hs-0': 'uid-0', 'hs-1': 'uid-1', 'hs-2': 'uid-2' });
  expect(next(null, podsOf(2, BLANK))).toBeNull();
  expect(next(null, podsOf(3, BLANK, { 0: { wasBlank: false } }))).toBeNull();
  expect(next(null, podsOf(3, BLANK, { 0: { wasReady: true } }))).toBeNull();
});

it('does not change the founders while one of them runs', () => {
  const founding = next(null, podsOf(3, BLANK));
  expect(Object.keys(next(founding, podsOf(4, BLANK, { 0: { node: 'running' } }))!.founders)).toEqual(ids(3));
  expect(Object.keys(next(founding, podsOf(4, BLANK))!.founders)).toEqual(ids(4));
});

it('founds no second cluster when every pod has lost its data', () =>
  expect(next(RECORD, podsOf(3, BLANK))).toEqual(RECORD));

it('founds a new cluster after a reinstallation only if no claim was kept', () => {
  expect(next(RECORD, podsOf(3, BLANK), 'second')).toMatchObject({ owner: 'second', founded: null });
  const survivor = { wasBlank: false, answer: answer('hs-0', { isReady: false }) };
  expect(next(RECORD, podsOf(3, BLANK, { 0: survivor }), 'second')).toEqual({ ...RECORD, owner: 'second' });
});

it('records a running cluster that has no record, even if its members cannot be asked', () => {
  expect(next(null, podsOf(3))?.founded).toEqual({ ...founded, epoch: 1 });
  expect(next(null, podsOf(3, { answer: SILENT, wasBlank: true }))).toMatchObject({
    founded: { members: membersOf(3) },
  });
});

it.each([
  ['an earlier epoch', answer('hs-0', { epoch: 2, isReady: false })],
  ['another cluster', answer('hs-0', { epoch: 9, clusterId: 'theirs' })],
  ['a removed member', answer('hs-3', { epoch: 2 })],
])('ignores a kept claim with %s', (_, kept) =>
  expect(next(RECORD, podsOf(3, BLANK, { 0: { answer: kept } }))).toEqual(RECORD),
);

it('recognizes a pod that fails because the keys of its cluster are lost', () => {
  const pods = podsOf(3, {}, { 1: { failure: { kind: 'blocked', message: 'it exits' } } });
  expect([withLostKey(RECORD, pods, () => 'new')?.name, withLostKey(RECORD, pods, (id) => id)]).toEqual([
    'hs-1',
    undefined,
  ]);
});
