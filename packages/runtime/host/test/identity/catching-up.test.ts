import { NOT_CONNECTED_YET } from '@hypersync/network';
import { describe, expect, it } from 'vitest';
import { alarmsOf, delayOf, explainWaiting } from '../../src/lifecycle/explain.ts';
import { acceptsMessage, acceptsVotesOf } from '../../src/lifecycle/meeting.ts';
import { peerOf } from '../../src/lifecycle/peer.ts';
import { votes } from '../../src/lifecycle/state.ts';
import { CLUSTER_ID, epochOf, memberIn, OWN } from './machine.ts';

const RAFT = { mechanism: 'raft' };
const GONE = 'connect ECONNREFUSED';

describe('a member that missed the end of an epoch', () => {
  it('downloads a later genesis once, after the grace period, when one of its announcers must be honest', () => {
    const node = memberIn(epochOf(2, 'abcd'));
    node.isAhead('b', 'a lie');
    node.isAhead('c');
    node.passes(1);
    expect(node.downloads()).toEqual([]);
    node.isAhead('d');
    node.passes(60);
    expect(node.downloads()).toEqual(['later']);
  });

  it('serves no clients from the proof of a later epoch until it has entered one, also if its peers are gone', () => {
    const node = memberIn(epochOf(2, 'abcd'));
    node.isAhead('b');
    expect(delayOf(node.state)).toBeNull();
    node.isAhead('c');
    for (const id of 'bcd') node.link(id, GONE);
    node.passes(60);
    expect([votes(node.state), delayOf(node.state)]).toEqual([
      true,
      'This member has not entered the latest epoch yet.',
    ]);
    node.enter(epochOf(9, 'abcd'));
    expect(delayOf(node.state)).toBeNull();
  });

  it('serves again after a genesis that it cannot use, but only while a quorum is in its own epoch', () => {
    const node = memberIn(epochOf(2, 'abc', RAFT));
    node.isAhead('b');
    node.passes(1);
    node.apply({ kind: 'genesis-unusable' });
    expect(delayOf(node.state)).not.toBeNull();
    node.hears('c', { t: 'at', epoch: 2, digest: 'd2', runs: true });
    expect(delayOf(node.state)).toBeNull();
  });

  it('retries a genesis that it cannot use with a growing delay, and follows another at once', () => {
    const node = memberIn(epochOf(2, 'abc', RAFT));
    node.isAhead('b');
    node.passes(1);
    for (const seconds of [5, 10]) {
      node.effects.length = 0;
      node.apply({ kind: 'genesis-unusable' });
      node.passes(seconds - 1);
      expect(node.downloads()).toEqual([]);
      node.passes(1);
      expect(node.downloads()).toEqual(['later']);
    }
    node.apply({ kind: 'genesis-unusable' });
    node.isAhead('b', 'another');
    node.passes(60);
    expect(node.downloads()).toEqual(['later', 'another']);
  });

  it('follows a caller that it has never known, unless that belongs to another cluster', () => {
    const node = memberIn(epochOf(2, 'abc', RAFT));
    for (const [id, clusterId] of [
      ['x', 'f'.repeat(32)],
      ['y', CLUSTER_ID],
    ] as const) {
      expect(node.isCalledBy(id, 9, clusterId)).toBe(true);
      node.hears(id, { t: 'handshake', epoch: 9, record: 'r9', introduction: `${'1'.repeat(32)}@${clusterId}` });
      node.isAhead(id, `of ${id}`);
      node.passes(2);
    }
    expect([node.downloads(), alarmsOf(node.state)]).toEqual([['of y'], [{ kind: 'foreign-cluster', peer: 'x' }]]);
  });

  it('does not follow a node that is linked only because it may be added', () => {
    const node = memberIn(epochOf(2, 'abc', RAFT));
    node.link('x', null);
    node.isAhead('x');
    node.passes(5);
    expect(node.downloads()).toEqual([]);
  });

  it.for([
    ['raises an alarm if Byzantine callers are its only evidence', [], true, [], 3],
    ['believes Byzantine callers that its operator has listed', ['x', 'y', 'z'], true, ['later'], 0],
    ['does not believe them while it has a quorum', ['x', 'y', 'z'], false, [], 3],
  ] as const)('%s', ([, newcomers, isAlone, downloads, alarms]) => {
    const node = memberIn(epochOf(2, 'abcd'), { newcomers });
    for (const id of isAlone ? 'bcd' : '') node.link(id, GONE);
    for (const id of 'xyz') if (node.isCalledBy(id, 9)) node.isAhead(id);
    node.passes(5);
    expect([node.downloads(), alarmsOf(node.state).length, votes(node.state)]).toEqual([downloads, alarms, true]);
  });
});

describe('a caller that is no member', () => {
  it('is refused unless it lists the node in a later epoch or has another cluster', () => {
    const node = memberIn(epochOf(4, 'abc', RAFT));
    const other = 'f'.repeat(32);
    const calls = [node.isCalledBy('v', 4), node.isCalledBy('w', 3, null), node.isCalledBy('x', 0, other)];
    expect([...calls, node.isCalledBy('y', 2, other), node.isCalledBy('z', 5)]).toEqual([
      false,
      false,
      false,
      true,
      true,
    ]);
  });

  it('is refused whatever it claims if it has been removed', () => {
    const node = memberIn(epochOf(4, 'abc', RAFT));
    expect([node.isCalledBy('removed', 9), node.isCalledBy('removed', 9, 'f'.repeat(32))]).toEqual([false, false]);
  });

  it('raises an alarm if it has been removed, but only while the node has no quorum', () => {
    const node = memberIn(epochOf(4, 'abc', RAFT));
    node.isCalledBy('removed', 9);
    node.link('b', null);
    node.passes(5);
    expect(alarmsOf(node.state)).toEqual([]);
    for (const id of 'bc') node.link(id, 'connect ECONNREFUSED');
    expect(alarmsOf(node.state)).toEqual([{ kind: 'unproven-epoch', peer: 'removed' }]);
  });

  it('can neither fetch data, ask for a change nor vote', () => {
    const node = memberIn(epochOf(2, 'abc', RAFT));
    node.isCalledBy('x', 9);
    const types = ['want', 'want-blob', 'want-checkpoints', 'call', 'prepare', 'at'] as const;
    expect(types.filter((type) => acceptsMessage(node.state, 'x', type))).toEqual(['at']);
    expect(acceptsVotesOf(node.state, 'x')).toBe(false);
  });
});

describe('a member whose cluster file is ahead of its data directory', () => {
  const clusterFile = { ...epochOf(5, 'abc', RAFT), clusterId: CLUSTER_ID, epoch: 5, storageId: OWN };

  it('does not vote, and changes nothing until a peer confirms the later epoch', () => {
    const node = memberIn(epochOf(1, 'a', RAFT), { clusterFile });
    node.passes(60);
    expect(explainWaiting(node.state)).toMatch(/ends in epoch 1, but its cluster file names epoch 5\..*\(b, c\)/);
    expect([votes(node.state), node.state.memory.cluster, node.state.memory.identity.lostIn]).toEqual([
      false,
      clusterFile,
      0,
    ]);
    node.link('b', null);
    node.isAhead('b');
    node.apply({ kind: 'inspected', result: 'dispensable' });
    expect(node.state).toMatchObject({ phase: { kind: 'awaiting-admission' }, memory: { identity: { lostIn: 5 } } });
  });

  it.for([
    ['it is the only member', { members: clusterFile.members.slice(0, 1) }],
    ['a deployment has written the file', { storageId: '' }],
    ['the file is that of another cluster', { clusterId: 'f'.repeat(32), storageId: 'f'.repeat(32) }],
  ] as const)('votes if %s', ([, change]) => {
    expect(votes(memberIn(epochOf(1, 'a', RAFT), { clusterFile: { ...clusterFile, ...change } }).state)).toBe(true);
  });
});

it('a member needs one more report of its lost data than the configured number of Byzantine stores', () => {
  const node = memberIn(epochOf(2, 'abcd', { ...RAFT, config: { faultyStores: 1 } }));
  for (const id of 'bz') node.hears(id, { t: 'data-lost', epoch: 2 });
  expect(node.state.phase.kind).toBe('voting');
  node.hears('c', { t: 'data-lost', epoch: 2 });
  expect(node.state.phase.kind).toBe('withdrawing');
});

describe('a handshake for an epoch that this node has not entered yet', () => {
  const mismatches = ({ state }: ReturnType<typeof memberIn>) => ['b', 'c'].map((id) => peerOf(state, id).mismatch);

  it.each(['before', 'after'])('detects a changed storage ID that is presented %s this node enters', (when) => {
    const node = memberIn(epochOf(2, 'abcd'));
    for (const peer of 'bc') node.hears(peer, { t: 'handshake', epoch: 3, record: 'r3', introduction: 'first' });
    if (when === 'after') node.enter(epochOf(3, 'abcd'));
    node.hears('b', { t: 'handshake', epoch: 3, record: 'r3', introduction: 'second' });
    if (when === 'before') node.enter(epochOf(3, 'abcd'));
    expect(mismatches(node)).toEqual(['lost-data', null]);
  });

  it('detects a configuration mismatch', () => {
    const node = memberIn(epochOf(2, 'abcd'));
    node.hears('b', { t: 'handshake', epoch: 3, record: 'another', introduction: 'first' });
    node.enter(epochOf(3, 'abcd'));
    expect(mismatches(node)).toEqual(['other-record', null]);
  });
});

it('a member ignores a peer with a different epoch record until that is reconfigured', () => {
  const node = memberIn(epochOf(2, 'abc', RAFT));
  node.hears('b', { t: 'handshake', epoch: 2, record: 'another', introduction: 'first' });
  node.hears('b', { t: 'data-lost', epoch: 2 });
  node.isAhead('b');
  node.passes(2);
  expect([acceptsVotesOf(node.state, 'b'), node.downloads(), node.state.phase.kind]).toEqual([false, [], 'voting']);
  node.hears('b', { t: 'handshake', epoch: 2, record: 'r2', introduction: 'second' });
  expect(acceptsVotesOf(node.state, 'b')).toBe(true);
});

describe('a member that has restarted', () => {
  function awaitingC() {
    const node = memberIn(epochOf(2, 'abc', RAFT));
    node.link('c', NOT_CONNECTED_YET);
    node.hears('b', { t: 'at', epoch: 2, digest: 'd2', runs: true });
    expect(delayOf(node.state)).toContain('has just started');
    return node;
  }

  it('serves as soon as every member has announced its epoch', () => {
    const node = awaitingC();
    node.link('c', null);
    expect(delayOf(node.state)).not.toBeNull();
    node.hears('c', { t: 'at', epoch: 2, digest: 'd2', runs: true });
    expect(delayOf(node.state)).toBeNull();
  });

  it('does not wait for a member that is not running', () => {
    const node = awaitingC();
    node.link('c', GONE);
    expect(delayOf(node.state)).toBeNull();
  });

  it('waits three seconds for a member that it cannot reach', () => {
    const node = awaitingC();
    node.link('c', 'getaddrinfo EAI_AGAIN c');
    expect(delayOf(node.state)).not.toBeNull();
    node.passes(3);
    expect(delayOf(node.state)).toBeNull();
  });
});
