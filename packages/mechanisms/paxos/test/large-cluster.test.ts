import { describe, expect, test } from 'vitest';
import { SUSPECT_PHI, type NodeId } from '@hypersync/interface';
import { elected, isType, type PaxosCluster } from './elected.ts';

const IDS = Array.from({ length: 24 }, (_, i) => `n${String(i + 1).padStart(2, '0')}`);
const LEADER = 'n24';
const FOLLOWERS = IDS.filter((id) => id !== LEADER);
const ROUND = 500_000;
/** The time for an election with competing ballots and for a write, which includes one heartbeat interval. */
const MESSAGES = 130_000;
const WRITE = { kind: 'append', value: Uint8Array.of(1) } as const;

const statusOf = (cluster: PaxosCluster, id: NodeId) => cluster.site(id).mechanism.status();

/** Returns a cluster whose followers poll only the leader, `moment` after the start of a round. */
function settled(moment = ROUND / 2): PaxosCluster {
  const { cluster, leader } = elected(IDS);
  expect(leader).toBe(LEADER);
  cluster.run(3 * ROUND);
  cluster.log = [];
  cluster.until(() => cluster.log.some(isType('heartbeat')));
  cluster.run(moment);
  cluster.log = [];
  return cluster;
}

function expectCommit(cluster: PaxosCluster, id: NodeId, within: number): void {
  const ticket = cluster.propose(id, WRITE);
  cluster.run(within);
  expect(cluster.outcome(id, ticket)?.kind).toBe('committed');
}

function suspect(cluster: PaxosCluster, node: NodeId, by: readonly NodeId[]): void {
  for (const id of by) cluster.step(id, [{ t: 'suspicion', node, phi: SUSPECT_PHI }]);
}

test('followers poll only the leader, also while a member is down', () => {
  const cluster = settled();
  cluster.crash('n01');
  suspect(cluster, 'n01', IDS);
  cluster.run(4 * ROUND);
  const polls = cluster.log.filter(isType('heartbeat')).filter(({ from }) => from !== LEADER);
  expect(polls.map(({ to }) => to)).toEqual(Array.from({ length: 4 * 22 }, () => LEADER));
});

describe.each([0.05, 0.5, 0.9].map((part) => part * ROUND))('a failure %i us into a round', (moment) => {
  const restOfRound = ROUND - moment;

  test('a silent leader is replaced at the end of the first round in which it does not reply', () => {
    const cluster = settled(moment);
    cluster.crash(LEADER);
    expectCommit(cluster, 'n01', restOfRound + ROUND + MESSAGES);
  });

  test('a suspected leader is replaced after a quarter of a round', () => {
    const cluster = settled(moment);
    cluster.crash(LEADER);
    suspect(cluster, LEADER, FOLLOWERS);
    expectCommit(cluster, 'n01', ROUND / 4 + MESSAGES);
  });

  test('the only member that reaches a quorum takes over, although it still hears the leader', () => {
    const cluster = settled(moment);
    cluster.passes = ({ from, to }) => from === 'n05' || to === 'n05';
    expectCommit(cluster, 'n05', 4 * ROUND);
    expect(statusOf(cluster, 'n05').role).toBe('leader');
  });

  test('the only member that reaches a quorum takes over from an isolated leader', () => {
    const cluster = settled(moment);
    cluster.passes = ({ from, to }) => [from, to].includes('n05') && ![from, to].includes(LEADER);
    expectCommit(cluster, 'n05', restOfRound + ROUND + MESSAGES);
  });

  test('two members without a link do not keep preempting each other, and the winner can be replaced', () => {
    const cluster = settled(moment);
    cluster.passes = ({ from, to }) => ![from, to].every((id) => id === 'n05' || id === LEADER);
    cluster.run(4 * ROUND);
    const { leader, term } = statusOf(cluster, 'n01');
    for (let round = 0; round < 6; round++) expectCommit(cluster, 'n01', ROUND);
    expect(leader).toBe('n05');
    expect(statusOf(cluster, 'n01')).toMatchObject({ leader, term });
    cluster.crash('n05');
    expectCommit(cluster, 'n01', 2 * ROUND + MESSAGES);
  });
});

test('neither a false suspicion nor a member that returns from isolation deposes the leader', () => {
  const cluster = settled();
  const { term } = statusOf(cluster, LEADER);
  suspect(cluster, LEADER, FOLLOWERS);
  cluster.passes = ({ from, to }) => from !== 'n05' && to !== 'n05';
  cluster.run(4 * ROUND);
  cluster.heal();
  expectCommit(cluster, 'n05', 4 * ROUND);
  expect(statusOf(cluster, 'n05')).toMatchObject({ leader: LEADER, term });
});

test('a follower that reaches only the leader refuses to take over', () => {
  const cluster = settled();
  cluster.passes = ({ from, to }) => ![from, to].includes('n05') || [from, to].includes(LEADER);
  for (const id of FOLLOWERS) if (id !== 'n05') suspect(cluster, id, ['n05']);
  cluster.run(2 * ROUND);
  cluster.transfer(LEADER, 'n05');
  for (let i = 0; i < 10; i++) expectCommit(cluster, 'n01', ROUND / 10);
});
