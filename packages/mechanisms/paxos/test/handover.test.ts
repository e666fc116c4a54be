import { SUSPECT_PHI } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { elected, isType, leaderOf, values, type PaxosCluster } from './elected.ts';

const ELECTION_TIMEOUT = 500_000;
const HEARTBEAT_INTERVAL = 100_000;
/** Enough for a few message delays, and far less than any timer. */
const AT_ONCE = 20_000;

function settled(ids?: readonly string[]): ReturnType<typeof elected> {
  const result = elected(ids);
  propose(result.cluster, result.leader, 'first');
  result.cluster.run(AT_ONCE);
  return result;
}

function propose(cluster: PaxosCluster, id: string, text: string): number {
  return cluster.propose(id, { kind: 'append', value: new TextEncoder().encode(text) });
}

describe('a leadership transfer', () => {
  it('takes a few message delays, and decides each proposal in flight once', () => {
    const { cluster, leader, rest } = settled();
    propose(cluster, leader, leader);
    const ticket = cluster.transfer(leader, rest[1]!);
    for (const id of rest) propose(cluster, id, id);
    cluster.run(AT_ONCE);
    expect(cluster.outcome(leader, ticket)?.kind).toBe('committed');
    expect(leaderOf(cluster)).toBe(rest[1]);
    for (const id of [leader, ...rest]) expect(values(cluster, id).toSorted()).toEqual(['a', 'b', 'c', 'first']);
  });

  it.each([0, 1, 2, 3, 4])('needs no second election when the leader then stops, %i fifths into a round', (fifths) => {
    const { cluster, leader, rest } = settled();
    cluster.run((fifths * ELECTION_TIMEOUT) / 5);
    cluster.transfer(leader, null);
    cluster.run(AT_ONCE);
    const successor = leaderOf(cluster)!;
    expect(rest).toContain(successor);
    const { term } = cluster.site(successor).mechanism.status();
    cluster.crash(leader);
    for (const id of rest) cluster.step(id, [{ t: 'suspicion', node: leader, phi: SUSPECT_PHI }]);
    cluster.run(4 * ELECTION_TIMEOUT);
    for (const id of rest)
      expect(cluster.site(id).mechanism.status()).toMatchObject({ leader: successor, term, ready: true });
  });

  it('asks the next acceptor if the first does not take over', () => {
    const { cluster, leader, rest } = settled();
    cluster.crash(rest[0]!);
    const ticket = cluster.transfer(leader, null);
    cluster.run(HEARTBEAT_INTERVAL + AT_ONCE);
    expect(cluster.outcome(leader, ticket)?.kind).toBe('committed');
    expect(leaderOf(cluster)).toBe(rest[1]);
  });

  it('leaves the leader serving if its peers drop the request, as version 1.0.0 does', () => {
    const { cluster, leader, rest } = settled();
    cluster.passes = (letter) => !isType('take-over')(letter);
    const ticket = cluster.transfer(leader, null);
    propose(cluster, rest[0]!, 'x');
    cluster.run(AT_ONCE);
    expect(values(cluster, rest[0]!)).toEqual(['first', 'x']);
    expect(cluster.outcome(leader, cluster.transfer(leader, null))).toMatchObject({ reason: 'overloaded' });
    cluster.run(ELECTION_TIMEOUT);
    expect(cluster.outcome(leader, ticket)).toEqual({ kind: 'unknown' });
    expect(leaderOf(cluster)).toBe(leader);
  });

  it('is not repeated by a late copy of the request', () => {
    const { cluster, leader, rest } = settled();
    cluster.transfer(leader, rest[0]!);
    cluster.run(AT_ONCE);
    cluster.transfer(rest[0]!, leader);
    cluster.run(AT_ONCE);
    cluster.deliver(cluster.log.find(isType('take-over'))!);
    expect(cluster.site(rest[0]!).mechanism.status()).toMatchObject({ role: 'follower', leader });
  });

  it('is refused on a follower and for a non-member, and commits at once for the leader itself', () => {
    const { cluster, leader, rest } = settled();
    expect(cluster.outcome(rest[0]!, cluster.transfer(rest[0]!, null))).toMatchObject({ reason: 'not-leader' });
    expect(cluster.outcome(leader, cluster.transfer(leader, 'z'))).toMatchObject({ reason: 'invalid' });
    expect(cluster.outcome(leader, cluster.transfer(leader, leader))?.kind).toBe('committed');
  });
});
