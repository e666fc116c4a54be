import type { Offer } from '@hypersync/base/updater';
import { expect, it } from 'vitest';
import { planOf, selectorOf, upgradeFrom } from '../src/upgrade/plan.ts';
import type { ClusterView } from '../src/upgrade/turn.ts';

const CLUSTER: ClusterView = {
  fingerprint: '',
  members: ['a'],
  up: ['a'],
  connected: [],
  leader: 'a',
  isReady: true,
  fault: null,
  isMigrating: false,
  isQuorum: (members) => members.length > 0,
};

function problemsIfRemoving(id: string, channel: string | null): readonly string[] {
  const changes = [{ id, from: '1.1.0', to: null }];
  const about = { release: 3, name: null, notes: null, recalls: [], warnings: [] };
  const offer: Offer = { ...about, channel, changesChoice: false, generation: null, changes };
  const answer = { offer, problem: null, running: { generation: 1, release: 3 } };
  return planOf(new Map([['a', answer]]), CLUSTER, 'raft').problems;
}

it('refuses a plan that removes the running mechanism, and names a pin as the cause', () => {
  expect(problemsIfRemoving('raft', null)).toEqual([expect.stringMatching(/pinned.*raft.*--channel/)]);
  expect(problemsIfRemoving('raft', 'stable')).toEqual([expect.not.stringContaining('pinned')]);
  expect(problemsIfRemoving('paxos', null)).toEqual([]);
});

it('believes a recall only if enough Byzantine members report it', () => {
  const cluster = {
    ...CLUSTER,
    members: ['a', 'b', 'c', 'd'],
    canAuthorize: (ids: readonly string[]) => ids.length > 1,
  };
  const about = { release: 3, name: null, notes: null, channel: null, changesChoice: false, generation: null };
  const offer: Offer = { ...about, changes: [], warnings: [], recalls: [{ id: 'runtime', description: 'Recalled.' }] };
  const recallIfReportedBy = (...ids: string[]) =>
    planOf(new Map(ids.map((id) => [id, { offer, problem: null, running: null }])), cluster, 'pbft').recall;
  expect([recallIfReportedBy('a'), recallIfReportedBy('a', 'b')]).toEqual([null, 'Recalled.']);
});

it('asks for a release that was rolled back only if an operator names the channel', () => {
  const targets = [{ channel: 'stable', isAsked: true }, { channel: 'stable' }, { isAsked: true }];
  expect(targets.map((target) => selectorOf(target).isAsked)).toEqual([true, false, false]);
});

it('records which members do not run the release at the start', () => {
  const member = (id: string, from: number) => ({ id, from, changes: [], restarts: from !== 3, warnings: [] });
  const members = [member('a', 2), member('b', 3)];
  const plan = { ...planOf(new Map(), CLUSTER, 'raft'), release: 3, members, isPending: true, problems: [] };
  expect(upgradeFrom(plan, { by: 'admin' }, { number: 1, cluster: '', startedAt: 0 }).outdated).toEqual(['a']);
});
