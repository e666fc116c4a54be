import type { HyperSyncError } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { describeNonMember } from '../../../network/src/peer/non-member.ts';
import type { IdentityReport } from '../../src/epoch/identity.ts';
import { presumedRemovedError, removedError } from '../../src/lifecycle/errors.ts';
import { alarmsOf, conditionOf, delayOf, explainWaiting } from '../../src/lifecycle/explain.ts';
import { describeEvent } from '../../src/telemetry/event-texts.ts';
import { CLUSTER_ID, epochOf, memberIn, OWN } from './machine.ts';

const GONE = 'connect ECONNREFUSED';
const refusal = (epoch?: number, clusterId?: string) => `HS-2205: ${describeNonMember('b', 'a', epoch, clusterId)}`;

/** Returns a node of epoch 2 after its peers b, c and d have had these problems for ten seconds. */
function refused(mechanism: string, problems: readonly (string | null)[]) {
  const node = memberIn(epochOf(2, 'abcd', { mechanism }));
  for (const [i, problem] of problems.entries()) node.link('bcd'[i]!, problem);
  node.passes(10);
  return node;
}

it.for([
  ['raft', [refusal(), GONE, GONE], 'presumed'],
  ['raft', [refusal(), null, GONE], undefined],
  ['raft', [GONE, GONE, GONE], undefined],
  ['pbft', [refusal(), GONE, GONE], undefined],
  ['pbft', [refusal(), refusal(), GONE], 'presumed'],
  ['raft', [refusal(3), null, null], 'refused'],
  ['raft', [refusal(3, CLUSTER_ID), null, null], 'refused'],
  ['pbft', [refusal(3, CLUSTER_ID), null, null], undefined],
] as const)('a %s member whose peers have the problems %j is excluded as %s', ([mechanism, problems, cause]) => {
  expect(refused(mechanism, problems).state.phase).toMatchObject(cause ? { cause } : { kind: 'voting' });
});

it('the refusal of another cluster raises an alarm, and never removes a member', () => {
  const { state } = refused('raft', [refusal(3, 'f'.repeat(32)), GONE, GONE]);
  expect([state.phase.kind, alarmsOf(state)]).toEqual(['voting', [{ kind: 'foreign-cluster', peer: 'b' }]]);
});

it('a node that was presumed removed serves again when a member connects', () => {
  const node = refused('raft', [refusal(), GONE, GONE]);
  node.link('c', null);
  expect([node.state.phase.kind, node.state.memory.exclusion]).toEqual(['voting', null]);
});

it('a node that loses votes while it is presumed removed does not vote again when a member connects', () => {
  const node = refused('raft', [refusal(), GONE, GONE]);
  node.apply({ kind: 'votes-lost' });
  node.link('c', null);
  expect(node.state.phase.kind).toBe('withdrawing');
});

it('below feature version 4, a peer counts toward the quorum only once it has shown that it accepts this node', () => {
  const node = memberIn(epochOf(1, 'abc', { mechanism: 'raft', featureVersion: 2 }));
  const report = node.effects.findLast((effect) => effect.kind === 'send' && effect.message.t === 'identity');
  expect(conditionOf(node.state, 'b')).toMatchObject({ state: 'behind' });
  for (const [id, expected] of Object.entries({ b: OWN, c: 'f'.repeat(32) })) {
    node.hears(id, { ...(report as { message: IdentityReport }).message, expected });
    node.hears(id, { t: 'at', epoch: 1, digest: 'd1', runs: true });
  }
  expect([conditionOf(node.state, 'b'), conditionOf(node.state, 'c')?.state]).toEqual([null, 'failed']);
});

it('a removal is an error if it is only presumed', () => {
  const levelOf = (error: HyperSyncError): string => describeEvent({ type: 'node-failed', node: 'e', error }).level;
  expect(levelOf(presumedRemovedError('e'))).toBe('error');
  expect(levelOf(removedError('e', 5))).toBe('info');
});

describe('a member of a rebuilt cluster that meets a member of the former one', () => {
  const FORMER = 'f'.repeat(32);

  function rebuilt() {
    const node = memberIn(epochOf(1, 'abc', { mechanism: 'raft' }));
    const { setup } = node.state;
    const clusterFile = { ...setup.identity!.clusterFile, forgotten: { clusterId: FORMER, members: ['a', 'b', 'c'] } };
    node.state = { ...node.state, setup: { ...setup, identity: { ...setup.identity!, clusterFile } } };
    const sent = node.effects.findLast((effect) => effect.kind === 'send' && effect.message.t === 'identity');
    const own = { ...(sent as { message: IdentityReport }).message, storageId: 'old', expected: 'former' };
    const meets = (introduction: string, report: Partial<IdentityReport> = {}) => {
      node.hears('b', { t: 'handshake', epoch: 3, record: 'r3', introduction });
      node.hears('b', { ...own, epoch: 3, clusterId: FORMER, ...report });
      node.hears('b', { t: 'at', epoch: 3, digest: 'd3', runs: true });
    };
    return { node, meets };
  }

  it('keeps voting when that member returns wiped, and its handshake precedes its report', () => {
    const { node, meets } = rebuilt();
    meets(`old@${FORMER}`);
    expect(alarmsOf(node.state)).toEqual([{ kind: 'foreign-cluster', peer: 'b' }]);
    node.hears('b', { t: 'handshake', epoch: 0, record: '', introduction: '' });
    expect([node.state.phase.kind, alarmsOf(node.state)]).toEqual(['voting', []]);
  });

  it.for([
    ['is withdrawing', { status: 'member' }],
    ['runs on an old copy', { status: 'lost' }],
    ['is outdated, in a cluster without an ID', { status: 'lost', clusterId: null }],
  ] as const)('keeps serving, and raises an alarm, if that member %s', ([, report]) => {
    const { node, meets } = rebuilt();
    meets('', report);
    node.passes(5);
    expect([node.state.phase.kind, delayOf(node.state), node.downloads()]).toEqual(['voting', null, []]);
    expect(alarmsOf(node.state)).toEqual([{ kind: 'foreign-cluster', peer: 'b' }]);
  });

  it('does not take an earlier report of its own cluster for an objection of that member', () => {
    const { node, meets } = rebuilt();
    meets(`own@${CLUSTER_ID}`, { storageId: 'own', epoch: 1, clusterId: CLUSTER_ID });
    node.hears('b', { t: 'handshake', epoch: 3, record: 'r3', introduction: `old@${FORMER}` });
    expect(node.state.phase.kind).toBe('voting');
  });
});

it('a node on an old copy says so if its peers have founded another cluster', () => {
  const { members, mechanism } = epochOf(3, 'abc');
  const clusterFile = { clusterId: CLUSTER_ID, storageId: OWN, epoch: 3, mechanism, members };
  const node = memberIn(epochOf(2, 'abc'), { clusterFile });
  expect(explainWaiting(node.state)).toMatch(/old copy.* It rejoins when it reaches/);
  for (const id of 'bc')
    node.hears(id, { t: 'handshake', epoch: 1, record: 'r1', introduction: `${id}@${'f'.repeat(32)}` });
  expect(explainWaiting(node.state)).toMatch(/old copy.* another cluster.* copy its data directory/);
});
