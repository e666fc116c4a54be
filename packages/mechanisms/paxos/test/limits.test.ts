import { describe, expect, test } from 'vitest';
import type { NodeId } from '@hypersync/interface';
import { elect, elected, indexOf, isType, leaderOf, THREE, values, type PaxosCluster } from './elected.ts';

const SEVEN = ['a', 'b', 'c', 'd', 'e', 'f', 'g'];
const append = (value: string) => ({ kind: 'append', value: new TextEncoder().encode(value) }) as const;

describe('in-flight and undecided bytes', () => {
  test('do not exceed maxInflightBytes to an unresponsive acceptor', () => {
    const { cluster, leader, rest } = elected(THREE, { config: { maxInflightBytes: 2048 } });
    const [silent] = rest as [NodeId];
    cluster.run(100_000);
    cluster.passes = (letter) => !(letter.from === silent && isType('accepted')(letter));
    cluster.log = [];
    for (let i = 0; i < 10; i++) {
      cluster.propose(leader, append(`${i}`.padStart(900, '.')));
      cluster.run(5000); // the other answers
    }
    // the third passes the limit
    expect(cluster.log.filter((letter) => letter.to === silent && isType('accept')(letter))).toHaveLength(3);
    expect(values(cluster, leader)).toHaveLength(10);
    cluster.heal();
    cluster.run(500_000);
    expect(values(cluster, silent)).toHaveLength(10);
  });

  test('do not exceed maxUndecidedBytes without a quorum; further proposals are rejected as overloaded', () => {
    const { cluster, leader } = elected(THREE, { config: { maxUndecidedBytes: 4096 } });
    cluster.run(100_000);
    cluster.passes = () => false;
    // 1000 bytes in the log
    const tickets = Array.from({ length: 8 }, () => cluster.propose(leader, append('x'.repeat(952))));
    const outcomes = tickets.map((ticket) => cluster.outcome(leader, ticket));
    expect(outcomes.slice(0, 4)).toEqual([undefined, undefined, undefined, undefined]);
    for (const outcome of outcomes.slice(4)) expect(outcome).toMatchObject({ reason: 'overloaded', retryable: true });
    cluster.heal();
    cluster.run(500_000);
    const later = cluster.propose(leader, append('later'));
    cluster.run(100_000);
    expect(indexOf(cluster.outcome(leader, later))).toBe(5);
  });
});

describe('a state larger than maxSnapshotBytes', () => {
  const config = { retainedBytes: 0, snapshotChunkBytes: 100 };
  const state = new Uint8Array(900);

  /**
   * Ten values that `behind` misses, and a state that takes their place at the others, as far as it may; then the
   * leader is gone.
   */
  function leaderless(ids: readonly NodeId[], limits: { maxSnapshotBytes: number }) {
    const { cluster, leader, rest } = elected(ids, { config: Object.assign(limits, config) });
    const behind = rest.at(-1)!; // of new ballots with the same number, the last name wins
    cluster.passes = ({ from, to }) => from !== behind && to !== behind;
    for (let i = 1; i <= 10; i++) cluster.propose(leader, append(`v${i}`));
    cluster.run(100_000);
    for (const id of ids)
      if (id !== behind) cluster.step(id, [{ t: 'compact', index: 8, state: new Uint8Array(2000) }]);
    cluster.crash(leader);
    cluster.heal();
    return { cluster, other: rest[0]!, behind };
  }

  test('does not compact the log, so a lagging leader can adopt it', () => {
    const { cluster, other, behind } = leaderless(THREE, { maxSnapshotBytes: 1024 });
    expect(cluster.site(other).mechanism.status().detail).toMatchObject({ base: 0, stateTooLarge: true });
    cluster.passes = (letter) => !isType('take-over')(letter);
    const ticket = cluster.propose(other, append('goes on'));
    cluster.run(3_000_000);
    expect(leaderOf(cluster)).toBe(behind);
    expect(indexOf(cluster.outcome(other, ticket))).toBe(11);
    expect(values(cluster, behind)).toHaveLength(11);
  });

  describe("a leader whose snapshot limit is below the size of the others' snapshot", () => {
    const prepares = (cluster: PaxosCluster, id: NodeId): number =>
      cluster.log.filter((letter) => letter.from === id && isType('prepare')(letter)).length;

    /** It is elected, for it has the last name, and lets another lead. */
    function gaveWay(): { cluster: PaxosCluster; leader: NodeId; behind: NodeId } {
      const limits = { maxSnapshotBytes: 4096 };
      const { cluster, other, behind } = leaderless(SEVEN, limits);
      cluster.crash(behind);
      limits.maxSnapshotBytes = 1024;
      cluster.start(behind);
      const ticket = cluster.propose(other, append('goes on'));
      cluster.run(3_000_000);
      expect(prepares(cluster, behind)).toBeGreaterThan(0);
      expect(indexOf(cluster.outcome(other, ticket))).toBe(11);
      expect(cluster.site(behind).mechanism.status().detail).toMatchObject({ decided: 0, stateTooLarge: true });
      return { cluster, leader: elect(cluster), behind };
    }

    test('hands leadership to another member, repeatedly', () => {
      const { cluster, leader, behind } = gaveWay();
      cluster.log = [];
      cluster.crash(leader);
      const other = SEVEN.find((id) => id !== leader)!;
      const ticket = cluster.propose(other, append('and on'));
      cluster.run(2_000_000);
      expect(indexOf(cluster.outcome(other, ticket))).toBe(12);
      expect(prepares(cluster, behind)).toBe(0);
    });

    test('may lead again once it has caught up', () => {
      const { cluster, leader, behind } = gaveWay();
      for (const id of SEVEN) cluster.step(id, [{ t: 'compact', index: 11, state }]);
      cluster.run(1_000_000);
      expect(cluster.site(behind).installed).toEqual([{ index: 11, state }]);
      cluster.crash(leader);
      cluster.run(2_000_000);
      expect(leaderOf(cluster)).toBe(behind);
    });
  });
});
