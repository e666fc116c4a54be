import { describe, expect, test } from 'vitest';
import type { NodeId } from '@hypersync/interface';
import { Cluster, type ClusterOptions, type ClusterMessage } from '@hypersync/testkit/log-cluster';
import { ByteReader, ByteWriter, SESSION_WINDOW, Sessions } from '@hypersync/consensus-kit';
import plugin from '../src/index.ts';

const THREE = ['a', 'b', 'c'];
const append = (value: string) => ({ kind: 'append', value: new TextEncoder().encode(value) }) as const;
type RaftCluster = Cluster<'total-order'>;

const start = (options: ClusterOptions = {}): RaftCluster => new Cluster(plugin, THREE, options);
const statusOf = (cluster: RaftCluster, id: NodeId) => cluster.site(id).mechanism.status();
const commitOf = (cluster: RaftCluster, id: NodeId) => Number(statusOf(cluster, id).detail['commit']);

function leaderOf(cluster: RaftCluster, among = THREE): NodeId | null {
  const leads = among.filter((id) => cluster.site(id).alive && statusOf(cluster, id).role === 'leader');
  return leads.length === 1 ? leads[0]! : null;
}

function elect(cluster: RaftCluster, among = THREE): NodeId {
  cluster.until(() => leaderOf(cluster, among) !== null);
  const leader = leaderOf(cluster, among)!;
  cluster.run(100_000);
  return leader;
}

const values = (cluster: RaftCluster, id: NodeId): string[] =>
  cluster.site(id).decisions.map((decision) => new TextDecoder().decode(decision.value));

describe('leadership transfer (thesis 3.10)', () => {
  test('the target leads within two round trips, and no write is lost or rejected', () => {
    const cluster = start();
    const leader = elect(cluster);
    const next = THREE.find((id) => id !== leader)!;
    const began = cluster.now;
    const ticket = cluster.transfer(leader, next);
    const write = cluster.propose(leader, append('in between'));
    cluster.until(() => leaderOf(cluster) === next);
    expect(cluster.now - began).toBeLessThan(20_000);
    cluster.run(500_000);
    expect(cluster.outcome(leader, ticket)?.kind).toBe('committed');
    expect(cluster.outcome(leader, write)?.kind).toBe('committed');
    expect(values(cluster, 'a')).toEqual(['in between']);
  });

  test('without a target, transfers to the voter with the longest log', () => {
    const cluster = start();
    const leader = elect(cluster);
    const [behind, ahead] = THREE.filter((id) => id !== leader) as [NodeId, NodeId];
    cluster.passes = ({ to }) => to !== behind;
    cluster.propose(leader, append('x'));
    cluster.run(50_000);
    cluster.heal();
    cluster.transfer(leader, null);
    cluster.until(() => leaderOf(cluster) !== leader && leaderOf(cluster) !== null);
    expect(leaderOf(cluster)).toBe(ahead);
  });

  test('with an unreachable target, the leader reports the failure and resumes', () => {
    const cluster = start();
    const leader = elect(cluster);
    const [next, other] = THREE.filter((id) => id !== leader) as [NodeId, NodeId];
    cluster.partition([leader, other]);
    const ticket = cluster.transfer(leader, next);
    const write = cluster.propose(leader, append('waits'));
    cluster.run(500_000);
    expect(cluster.outcome(leader, write)).toBeUndefined(); // it accepts no proposals during the transfer
    cluster.run(1_500_000);
    expect(cluster.outcome(leader, ticket)).toMatchObject({ kind: 'rejected', reason: 'no-quorum', retryable: true });
    expect(cluster.outcome(leader, write)?.kind).toBe('committed');
    expect(leaderOf(cluster, [leader, other])).toBe(leader);
  });

  test('a follower rejects it and names the leader; a non-member is an invalid target', () => {
    const cluster = start();
    const leader = elect(cluster);
    const follower = THREE.find((id) => id !== leader)!;
    const refused = cluster.transfer(follower, follower);
    expect(cluster.outcome(follower, refused)).toMatchObject({ reason: 'not-leader', hint: leader });
    const nonMember = cluster.transfer(leader, 'z');
    expect(cluster.outcome(leader, nonMember)).toMatchObject({ reason: 'invalid' });
    const self = cluster.transfer(leader, leader);
    expect(cluster.outcome(leader, self)?.kind).toBe('committed');
  });
});

describe('leases in the log (LeaseGuard)', () => {
  const LEASE = { config: { leaseMs: 500 }, clockError: 5000 };
  const reads = (cluster: RaftCluster) => cluster.log.filter(({ text }) => text.includes('heartbeat epoch')).length;

  test('a leader that has just committed serves reads locally', () => {
    const cluster = start(LEASE);
    const leader = elect(cluster);
    cluster.propose(leader, append('x'));
    cluster.run(50_000);
    cluster.log = [];
    const ticket = cluster.read(leader, '', 'lease');
    expect(cluster.outcome(leader, ticket)).toMatchObject({ kind: 'values', position: { index: 1 } });
    expect(reads(cluster)).toBe(0);
  });

  test('an expired lease is renewed by a no-op entry, and that read uses ReadIndex', () => {
    const cluster = start(LEASE);
    const leader = elect(cluster);
    cluster.run(2_000_000);
    const before = commitOf(cluster, leader);
    const first = cluster.read(leader, '', 'lease');
    expect(cluster.outcome(leader, first)).toBeUndefined();
    cluster.run(50_000);
    expect(cluster.outcome(leader, first)?.kind).toBe('values');
    expect(commitOf(cluster, leader)).toBe(before + 1);
    const second = cluster.read(leader, '', 'lease');
    expect(cluster.outcome(leader, second)?.kind).toBe('values');
  });

  test('the leader answers the read of a follower under its lease', () => {
    const cluster = start(LEASE);
    const leader = elect(cluster);
    cluster.propose(leader, append('x'));
    cluster.run(50_000);
    cluster.log = [];
    const follower = THREE.find((id) => id !== leader)!;
    const ticket = cluster.read(follower, '', 'lease');
    cluster.run(4_000);
    expect(cluster.outcome(follower, ticket)).toMatchObject({ kind: 'values', position: { index: 1 } });
    expect(reads(cluster)).toBe(0);
  });

  test('a new leader commits nothing until the old lease expires, even with a majority', () => {
    const cluster = start({ config: { leaseMs: 5000 }, clockError: 5000 });
    const old = elect(cluster);
    cluster.propose(old, append('x'));
    cluster.run(50_000);
    const made = cluster.now;
    cluster.partition(
      [old],
      THREE.filter((id) => id !== old),
    );
    const rest = THREE.filter((id) => id !== old);
    cluster.until(() => leaderOf(cluster, rest) !== null);
    const next = leaderOf(cluster, rest)!;
    const write = cluster.propose(next, append('y'));
    while (cluster.now < made + 4_900_000) {
      expect(cluster.outcome(next, write)).toBeUndefined();
      cluster.run(50_000);
    }
    cluster.until(() => cluster.outcome(next, write)?.kind === 'committed', 400_000);
  });

  describe('after a leader whose clock is an hour ahead', () => {
    const HOUR = 3_600_000_000;

    /** `x` is committed with that clock's timestamp, and all nodes know it. Then the leader fails. */
    function succeeded(leaseMs: number): { cluster: RaftCluster; next: NodeId } {
      const cluster = start({ config: { leaseMs }, clockError: 5000 });
      const old = elect(cluster);
      const clock = { t: 'clock', earliest: cluster.now + HOUR, latest: cluster.now + HOUR + 10_000 } as const;
      cluster.step(old, [clock, { t: 'propose', ticket: 1001, op: append('x'), session: 1, sequence: 1 }]);
      cluster.run(300_000);
      cluster.crash(old);
      const rest = THREE.filter((id) => id !== old);
      cluster.until(() => leaderOf(cluster, rest) !== null);
      return { cluster, next: leaderOf(cluster, rest)! };
    }

    test('the next leader waits at most one lease duration plus clock drift', () => {
      const { cluster, next } = succeeded(2000);
      const write = cluster.propose(next, append('y'));
      cluster.until(() => cluster.outcome(next, write)?.kind === 'committed', 2_300_000);
    });

    test('an entry with a future timestamp grants no lease', () => {
      const { cluster, next } = succeeded(20_000);
      const read = cluster.read(next, '', 'lease');
      cluster.run(100_000);
      expect(cluster.outcome(next, read)).toBeUndefined();
    });
  });

  test('an old leader whose clock was briefly ahead serves no stale read', () => {
    for (let seed = 1; seed <= 20; seed++) {
      const cluster = start({ config: { leaseMs: 500 }, clockError: 5000, seed });
      const old = elect(cluster);
      const clock = { t: 'clock', earliest: cluster.now + 1_500_000, latest: cluster.now + 1_510_000 } as const;
      cluster.step(old, [clock, { t: 'propose', ticket: 1001, op: append('x'), session: 1, sequence: 1 }]);
      cluster.run(20_000);
      cluster.passes = ({ from, to }) => from !== old && to !== old;
      const rest = THREE.filter((id) => id !== old);
      cluster.until(() => leaderOf(cluster, rest) !== null);
      const next = leaderOf(cluster, rest)!;
      const write = cluster.propose(next, append('y'));
      cluster.until(() => cluster.outcome(next, write)?.kind === 'committed');
      const read = cluster.read(old, '', 'lease');
      cluster.run(20_000);
      expect(cluster.outcome(old, read)?.kind).not.toBe('values');
    }
  });

  test('a clock too imprecise for a lease causes no renewal entries', () => {
    const cluster = start({ config: { leaseMs: 10 }, clockError: 5000 });
    const leader = elect(cluster);
    const before = commitOf(cluster, leader);
    for (let i = 0; i < 5; i++) {
      const read = cluster.read(leader, '', 'lease');
      cluster.run(50_000);
      expect(cluster.outcome(leader, read)?.kind).toBe('values');
    }
    expect(commitOf(cluster, leader)).toBe(before);
  });

  test('a read-only workload does not grow the log without bound', () => {
    const cluster = new Cluster(plugin, ['a'], { config: { leaseMs: 1 }, clockError: 100 });
    elect(cluster, ['a']);
    const { mechanism } = cluster.site('a');
    for (let ticket = 1, token = 100; ticket <= 70_000; ticket++) {
      const now = cluster.now + ticket * 1000;
      const clock = { t: 'clock', earliest: now - 100, latest: now + 100 } as const;
      const { persist } = mechanism.step(now, [clock, { t: 'read', ticket, level: 'lease', key: '' }]);
      token = persist.at(-1)?.token ?? token;
      mechanism.step(now, [clock, { t: 'durable', token }]);
    }
    expect(mechanism.status().detail['lastIndex']).toBeLessThan(65_600);
  });

  test('no lease outlives its epoch: a new leader waits for the old lease before sealing', () => {
    const cluster = start({ config: { leaseMs: 5000 }, clockError: 5000 });
    const old = elect(cluster);
    const others = THREE.filter((id) => id !== old);
    cluster.propose(old, append('x'));
    cluster.run(50_000);
    // The others have the sign that ends the epoch, and the leader never hears of it.
    cluster.passes = ({ to }) => to !== old;
    cluster.stop(old);
    cluster.run(10_000);
    cluster.partition([old], others);
    const held = cluster.read(old, '', 'lease');
    expect(cluster.outcome(old, held)?.kind).toBe('values');
    cluster.until(() => others.some((id) => cluster.site(id).sealed !== null));
    const late = cluster.read(old, '', 'lease');
    cluster.run(50_000);
    expect(cluster.outcome(old, late)?.kind).not.toBe('values');
  });

  test('a new leader reads under the inherited lease if it has no entries of unknown commit status', () => {
    const cluster = start({ config: { leaseMs: 20_000 }, clockError: 5000 });
    const old = elect(cluster);
    cluster.propose(old, append('x'));
    cluster.run(300_000); // all nodes know that it is committed
    cluster.crash(old);
    const rest = THREE.filter((id) => id !== old);
    cluster.until(() => leaderOf(cluster, rest) !== null);
    const next = leaderOf(cluster, rest)!;
    expect(commitOf(cluster, next)).toBeLessThan(Number(statusOf(cluster, next).detail['lastIndex']));
    const ticket = cluster.read(next, '', 'lease');
    expect(cluster.outcome(next, ticket)).toMatchObject({ kind: 'values', position: { index: 1 } });
  });

  test('a new leader does not read under the inherited lease if its limbo region is not empty', () => {
    const cluster = start({ config: { leaseMs: 20_000 }, clockError: 5000 });
    const old = elect(cluster);
    cluster.run(300_000);
    cluster.passes = ({ text }) => !text.includes('append-reply');
    cluster.propose(old, append('in doubt')); // all nodes have it, but none knows whether it is committed
    cluster.run(50_000);
    cluster.heal();
    cluster.crash(old);
    const rest = THREE.filter((id) => id !== old);
    cluster.until(() => leaderOf(cluster, rest) !== null);
    const next = leaderOf(cluster, rest)!;
    const ticket = cluster.read(next, '', 'lease');
    cluster.run(1_000_000);
    expect(cluster.outcome(next, ticket)).toBeUndefined();
  });

  test('a new leader does not wait for the old lease after a leadership transfer', () => {
    const cluster = start({ config: { leaseMs: 20_000 }, clockError: 5000 });
    const leader = elect(cluster);
    const next = THREE.find((id) => id !== leader)!;
    cluster.propose(leader, append('x'));
    cluster.run(50_000);
    cluster.transfer(leader, next);
    cluster.until(() => leaderOf(cluster) === next);
    const write = cluster.propose(next, append('y'));
    cluster.run(50_000);
    expect(cluster.outcome(next, write)?.kind).toBe('committed');
  });

  describe('that were released in a leadership transfer', () => {
    const isTimeoutNow = ({ text }: ClusterMessage): boolean => text.startsWith('raft timeout-now');

    /** `x` is committed at index 1, and its lease is long. */
    function leased(): { cluster: RaftCluster; old: NodeId; next: NodeId; rest: readonly NodeId[] } {
      const cluster = start({ config: { leaseMs: 5000 }, clockError: 5000 });
      const old = elect(cluster);
      cluster.propose(old, append('x'));
      cluster.run(50_000);
      const rest = THREE.filter((id) => id !== old);
      return { cluster, old, next: rest[0]!, rest };
    }

    test('are not reclaimed by a leader that does not hear from its successor', () => {
      const { cluster, old, next } = leased();
      cluster.passes = (letter) => isTimeoutNow(letter) || (letter.from !== old && letter.to !== old);
      cluster.transfer(old, next);
      cluster.until(() => leaderOf(cluster, [next]) !== null);
      const write = cluster.propose(next, append('y'));
      cluster.until(() => cluster.outcome(next, write)?.kind === 'committed', 50_000); // it need not wait
      while (statusOf(cluster, old).role === 'leader') {
        const ticket = cluster.read(old, '', 'lease');
        cluster.run(10_000);
        expect(cluster.outcome(old, ticket)).toBeUndefined();
      }
    });

    test('are not renewed while the successor campaigns, because it would lack the entry', () => {
      const { cluster, old, next } = leased();
      const read = [cluster.transfer(old, next), cluster.read(old, '', 'lease')][1]!;
      cluster.until(() => leaderOf(cluster) === next, 20_000);
      cluster.run(50_000);
      expect(cluster.outcome(old, read)).toMatchObject({ kind: 'values', position: { index: 1 } });
    });

    test('are renewed by the next entry after the transfer is aborted', () => {
      const { cluster, old, next } = leased();
      cluster.passes = (letter) => !isTimeoutNow(letter);
      const handOver = cluster.transfer(old, next);
      cluster.until(() => cluster.outcome(old, handOver)?.kind === 'rejected');
      const first = cluster.read(old, '', 'lease');
      expect(cluster.outcome(old, first)).toBeUndefined();
      cluster.run(50_000);
      expect(cluster.outcome(old, first)).toMatchObject({ kind: 'values', position: { index: 1 } });
      const second = cluster.read(old, '', 'lease');
      expect(cluster.outcome(old, second)).toMatchObject({ kind: 'values', position: { index: 1 } });
    });

    test('are awaited by a successor that receives TimeoutNow after they were renewed', () => {
      const { cluster, old, next, rest } = leased();
      cluster.passes = (letter) => !isTimeoutNow(letter);
      cluster.log = [];
      const handOver = cluster.transfer(old, next);
      const late = cluster.log.find(isTimeoutNow)!;
      cluster.until(() => cluster.outcome(old, handOver)?.kind === 'rejected');
      cluster.propose(old, append('y'));
      cluster.run(50_000);
      const made = cluster.now;
      cluster.partition([old], rest);
      cluster.deliver(late);
      cluster.until(() => leaderOf(cluster, [next]) !== null, 50_000);
      const read = cluster.read(old, '', 'lease');
      expect(cluster.outcome(old, read)).toMatchObject({ kind: 'values', position: { index: 2 } });
      const write = cluster.propose(next, append('z'));
      while (cluster.now < made + 4_900_000) {
        expect(cluster.outcome(next, write)).toBeUndefined();
        cluster.run(50_000);
      }
      cluster.until(() => cluster.outcome(next, write)?.kind === 'committed', 400_000);
    });
  });

  test('without a clock, reads use ReadIndex and a new leader waits on its own timer', () => {
    const cluster = start({ config: { leaseMs: 3000 } });
    const old = elect(cluster);
    const read = cluster.read(old, '', 'lease');
    expect(cluster.outcome(old, read)).toBeUndefined();
    cluster.run(50_000);
    expect(cluster.outcome(old, read)?.kind).toBe('values');
    cluster.crash(old);
    const rest = THREE.filter((id) => id !== old);
    cluster.until(() => leaderOf(cluster, rest) !== null);
    const led = cluster.now;
    const next = leaderOf(cluster, rest)!;
    const write = cluster.propose(next, append('y'));
    cluster.until(() => cluster.outcome(next, write)?.kind === 'committed');
    expect(cluster.now - led).toBeGreaterThan(3_000_000);
    expect(cluster.now - led).toBeLessThan(3_600_000);
  });
});

describe('sessions (thesis 6.3)', () => {
  const propose = (cluster: RaftCluster, id: NodeId, ticket: number, session: number, sequence: number) =>
    cluster.step(id, [{ t: 'propose', ticket, op: append(`${session}/${sequence}`), session, sequence }]);

  test('a retry through another node gets the index of the first attempt, and is decided once', () => {
    const cluster = start();
    elect(cluster);
    propose(cluster, 'a', 1001, 7, 1);
    propose(cluster, 'b', 1002, 7, 1);
    propose(cluster, 'c', 1003, 7, 2);
    cluster.run(500_000);
    const index = (id: NodeId, ticket: number) => {
      const outcome = cluster.outcome(id, ticket);
      return outcome?.kind === 'committed' ? outcome.position.index : null;
    };
    expect(index('a', 1001)).toBe(index('b', 1002));
    expect(values(cluster, 'a').sort()).toEqual(['7/1', '7/2']);
    expect(values(cluster, 'b')).toEqual(values(cluster, 'c'));
  });

  test('operations without a session are never deduplicated', () => {
    const cluster = start();
    elect(cluster);
    propose(cluster, 'a', 1001, 0, 1);
    propose(cluster, 'a', 1002, 0, 1);
    cluster.run(500_000);
    expect(values(cluster, 'a')).toHaveLength(2);
  });

  test('the session table survives snapshots and restarts', () => {
    const cluster = start({ config: { retainedBytes: 0 } });
    elect(cluster);
    propose(cluster, 'a', 1001, 7, 1);
    cluster.run(500_000);
    for (const id of THREE) cluster.step(id, [{ t: 'compact', index: 1, state: new Uint8Array([1]) }]);
    for (const id of THREE) {
      cluster.crash(id);
      cluster.start(id);
    }
    elect(cluster);
    propose(cluster, 'b', 1002, 7, 1);
    cluster.run(500_000);
    expect(cluster.outcome('b', 1002)).toMatchObject({ kind: 'committed', position: { index: 1 } });
    for (const id of THREE) expect(statusOf(cluster, id).position).toMatchObject({ index: 1 });
  });

  test('a retry outside the deduplication window is a new operation on every node', () => {
    const sessions = new Sessions();
    sessions.remember(1, 1, 1);
    expect(sessions.find(1, 1, SESSION_WINDOW)).toBe(1);
    expect(sessions.find(1, 1, SESSION_WINDOW + 1)).toBe(0);
    for (let i = 2; i <= 2 * SESSION_WINDOW; i++) sessions.remember(1, i, i);
    sessions.forgetBefore(2 * SESSION_WINDOW);
    const writer = new ByteWriter(1024);
    sessions.write(writer, 2 * SESSION_WINDOW);
    const copy = Sessions.read(new ByteReader(writer.finish()));
    expect(copy.find(1, SESSION_WINDOW, 2 * SESSION_WINDOW)).toBe(0);
    expect(copy.find(1, SESSION_WINDOW + 1, 2 * SESSION_WINDOW)).toBe(SESSION_WINDOW + 1);
  });
});
