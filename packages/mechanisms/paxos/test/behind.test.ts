import { describe, expect, test } from 'vitest';
import type { NodeId } from '@hypersync/interface';
import type { ClusterMessage } from '@hypersync/testkit/log-cluster';
import { elect, elected, isType, leaderOf, THREE, values, type PaxosCluster } from './elected.ts';

const ROUND = 500_000;
const MOMENTS = [0, 0.3, 0.6, 0.9].map((part) => part * ROUND);
const append = (value: string) => ({ kind: 'append', value: new TextEncoder().encode(value) }) as const;

/** A slow link carries the small messages to a node, and none of the log in the time of a test. */
const isLogFor = (id: NodeId, letter: ClusterMessage) =>
  letter.to === id && ['sync', 'accept', 'fetched', 'snapshot'].some((type) => isType(type)(letter));

function expectCommit(cluster: PaxosCluster, id: NodeId, within: number): void {
  const ticket = cluster.propose(id, append(`at ${cluster.now}`));
  cluster.run(within);
  expect(cluster.outcome(id, ticket)?.kind).toBe('committed');
}

test.each(MOMENTS)('a former leader that restarts does not interrupt its successor (%i us)', (moment) => {
  const { cluster, leader: former } = elected(THREE);
  cluster.crash(former);
  const successor = elect(cluster);
  expectCommit(cluster, successor, 2 * ROUND + moment);
  cluster.passes = (letter) => !isLogFor(former, letter);
  cluster.start(former);
  for (let i = 0; i < 60; i++) expectCommit(cluster, successor, ROUND / 10);
  expect(leaderOf(cluster)).toBe(successor);
});

describe('a member that is elected while it is behind', () => {
  /** The leader fails, and the lagging member has the highest ballot of the rest. */
  function afterFailure(passes: (letter: ClusterMessage) => boolean, moment: number): PaxosCluster {
    const { cluster, leader } = elected(['a', 'b', 'c', 'd', 'e']);
    expect(leader).toBe('e');
    cluster.passes = (letter) => !isLogFor('d', letter) && passes(letter);
    for (let i = 0; i < 3; i++) expectCommit(cluster, leader, ROUND / 3);
    cluster.run(moment);
    cluster.crash(leader);
    cluster.until(() => cluster.site('d').mechanism.status().role === 'leader');
    return cluster;
  }

  test.each(MOMENTS)('hands the leadership to a current one at once, and catches up later (%i us)', (moment) => {
    const cluster = afterFailure(() => true, moment);
    for (let i = 0; i < 60; i++) expectCommit(cluster, 'a', ROUND / 10);
    cluster.heal();
    cluster.run(2 * ROUND);
    expect(values(cluster, 'd')).toEqual(values(cluster, 'a'));
  });

  test.each(MOMENTS)('withdraws from the election if its peers ignore the request (%i us)', (moment) => {
    const cluster = afterFailure((letter) => !isType('take-over')(letter), moment);
    expectCommit(cluster, 'a', 4 * ROUND);
    for (let i = 0; i < 60; i++) expectCommit(cluster, 'a', ROUND / 10);
  });

  test('leads after all once it is the only one that reaches a quorum', () => {
    const cluster = afterFailure(() => true, 0);
    expectCommit(cluster, 'a', ROUND);
    cluster.passes = (letter) => [letter.from, letter.to].includes('d') && !isLogFor('d', letter);
    cluster.run(4 * ROUND);
    cluster.passes = ({ from, to }) => from === 'd' || to === 'd';
    expectCommit(cluster, 'a', 4 * ROUND);
    expect(leaderOf(cluster)).toBe('d');
  });
});
