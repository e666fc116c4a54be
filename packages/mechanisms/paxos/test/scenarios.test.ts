import { describe, expect, test } from 'vitest';
import type { NodeId, StoreOp } from '@hypersync/interface';
import { ByteWriter } from '@hypersync/consensus-kit';
import type { Ballot } from '../src/ballot.ts';
import { writeEntry, type Entry } from '../src/entry.ts';
import plugin from '../src/index.ts';
import { logKey, SequenceLog } from '../src/log.ts';
import { decodeMessage, describeMessage, encodeMessage, type Message } from '../src/messages.ts';
import { Paxos } from '../src/paxos.ts';
import { putAcceptor, restore } from '../src/storage.ts';
import { Cluster, type ClusterMessage } from '@hypersync/testkit/log-cluster';
import { elect, elected, indexOf, isType, leaderOf, THREE, values, type PaxosCluster } from './elected.ts';

const FIVE = ['a', 'b', 'c', 'd', 'e'];
const utf8 = new TextEncoder();
const append = (value: string) => ({ kind: 'append', value: utf8.encode(value) }) as const;

function paxosAt(cluster: PaxosCluster, id: NodeId): Paxos {
  const { mechanism } = cluster.site(id);
  if (!(mechanism instanceof Paxos)) throw new TypeError('another mechanism');
  return mechanism;
}

function tell(cluster: PaxosCluster, from: NodeId, to: NodeId, message: Message): void {
  cluster.deliver({ from, to, bytes: encodeMessage(1, message) });
}

function entryOf(value: string): Entry {
  return { kind: 'append', proposer: 'z', boot: 1, serial: 1, session: 0, sequence: 0, value: utf8.encode(value) };
}

/** Puts an accepted log on a disk that a node will start from. */
function imageOf(promise: Ballot, accepted: Ballot, log: readonly string[], decided = 0): Map<string, Uint8Array> {
  const acceptor = putAcceptor({ promise, accepted, decided });
  const image = new Map<string, Uint8Array>();
  if (acceptor.op === 'put') image.set(acceptor.key, acceptor.value);
  for (const [i, value] of log.entries()) {
    const writer = new ByteWriter();
    writeEntry(writer, entryOf(value));
    image.set(logKey(i + 1), writer.finish());
  }
  return image;
}

function restart(cluster: PaxosCluster, images: Readonly<Record<NodeId, Map<string, Uint8Array>>>): void {
  for (const id of cluster.sites.keys()) cluster.crash(id);
  for (const [id, image] of Object.entries(images)) cluster.site(id).disk = image;
  for (const id of cluster.sites.keys()) cluster.start(id);
}

describe('a leader that is suspected', () => {
  const suspect = (cluster: PaxosCluster, who: NodeId, leader: NodeId, phi = 8): void =>
    cluster.step(who, [{ t: 'suspicion', node: leader, phi }]);

  test.each([{ ids: THREE }, { ids: FIVE }])(
    'and has crashed is replaced within half an election round: $ids',
    ({ ids }) => {
      const { cluster, leader, rest } = elected(ids);
      cluster.crash(leader);
      const died = cluster.now;
      for (const id of rest) suspect(cluster, id, leader);
      elect(cluster);
      expect(cluster.now - died).toBeLessThan(250_000); // two to three rounds of 500,000 without
    },
  );

  test('after a brief disconnection stays leader in the same ballot', () => {
    const { cluster, leader, rest } = elected();
    const { term } = cluster.site(leader).mechanism.status();
    for (const id of rest) suspect(cluster, id, leader);
    cluster.run(3_000_000);
    expect(cluster.site(leader).mechanism.status()).toMatchObject({ role: 'leader', term });
  });

  test('only weakly is replaced after the normal timeout', () => {
    const { cluster, leader, rest } = elected();
    cluster.crash(leader);
    for (const id of rest) suspect(cluster, id, leader, 7);
    cluster.run(450_000);
    expect(leaderOf(cluster)).toBeNull();
  });
});

describe('normal case', () => {
  test('every node decides the same values, and only proposed ones', () => {
    const { cluster } = elected();
    const tickets = THREE.flatMap((id) => ['1', '2'].map((n) => ({ id, ticket: cluster.propose(id, append(id + n)) })));
    cluster.run(1_000_000);
    for (const { id, ticket } of tickets) expect(cluster.outcome(id, ticket)?.kind).toBe('committed');
    expect(cluster.site('a').decisions.map(({ position }) => position.index)).toEqual([1, 2, 3, 4, 5, 6]);
    for (const id of THREE) {
      expect(values(cluster, id)).toEqual(values(cluster, 'a'));
      expect(paxosAt(cluster, id).acceptor().length).toBe(6);
    }
  });

  test('a lost batch is detected and resent once', () => {
    const { cluster, leader, rest } = elected();
    let lost = 0;
    cluster.passes = (letter) => !(letter.to === rest[0] && isType('accept')(letter) && lost++ === 0);
    for (const value of ['1', '2', '3', '4']) cluster.propose(leader, append(value));
    cluster.run(80_000); // less than a tick: the gap itself was reported
    expect(lost).toBeGreaterThan(0);
    expect(values(cluster, rest[0]!)).toEqual(['1', '2', '3', '4']);
  });

  test('with a write quorum of two in five, two nodes decide and four are needed to elect a leader', () => {
    const config = { writeQuorum: 2 };
    const { cluster, leader, rest } = elected(FIVE, { config });
    for (const id of rest.slice(1)) cluster.crash(id);
    const ticket = cluster.propose(leader, append('two'));
    cluster.run(100_000);
    expect(cluster.outcome(leader, ticket)?.kind).toBe('committed');
    cluster.crash(leader);
    for (const id of rest.slice(1, 3)) cluster.start(id);
    cluster.run(5_000_000);
    expect(leaderOf(cluster)).toBeNull();
    cluster.start(rest[3]!);
    elect(cluster);
    cluster.run(1_000_000);
    for (const id of rest) expect(values(cluster, id)).toEqual(['two']);
  });
});

describe('leader readiness', () => {
  const isReady = (cluster: PaxosCluster, id: NodeId): boolean => cluster.site(id).mechanism.status().ready;

  test('holds while it reaches a write quorum, even without an election quorum', () => {
    const { cluster, leader, rest } = elected(FIVE, { config: { writeQuorum: 2 } });
    cluster.run(100_000);
    for (const [i, id] of rest.entries()) {
      cluster.crash(id);
      cluster.run(2_000_000); // a round of election that does not hear it
      const ticket = cluster.propose(leader, append(`without ${id}`));
      cluster.run(100_000);
      const decides = cluster.outcome(leader, ticket)?.kind === 'committed';
      expect([decides, isReady(cluster, leader)]).toEqual(i < 3 ? [true, true] : [false, false]);
    }
  });

  test('does not hold until the reachable acceptors have accepted its log', () => {
    const cluster = new Cluster(plugin, FIVE, { config: { writeQuorum: 2 } });
    cluster.passes = (letter) => !(letter.from === 'a' && isType('accepted')(letter));
    const leader = elect(cluster);
    for (const id of FIVE) if (id !== 'a' && id !== leader) cluster.crash(id);
    cluster.run(2_000_000);
    expect(isReady(cluster, leader)).toBe(false);
    cluster.heal();
    cluster.run(200_000);
    expect(isReady(cluster, leader)).toBe(true);
  });
});

describe('log adoption by a new leader', () => {
  test('adopts the log with the highest ballot, not the longest one', () => {
    const cluster = new Cluster(plugin, THREE);
    const low = { n: 1, pid: 'b' };
    const high = { n: 2, pid: 'a' }; // so that a leads again, in a higher ballot
    restart(cluster, { a: imageOf(high, low, ['p', 'q', 'r']), b: imageOf(high, high, ['x', 'y']) });
    expect(elect(cluster)).toBe('a');
    cluster.run(500_000);
    for (const id of THREE) expect(paxosAt(cluster, id).acceptor().length).toBe(2);
    for (const id of THREE) expect(values(cluster, id)).toEqual(['x', 'y']);
  });

  test('adopts the longest log among those of the same ballot', () => {
    const cluster = new Cluster(plugin, THREE);
    const ballot = { n: 2, pid: 'b' };
    restart(cluster, { a: imageOf(ballot, ballot, ['x', 'y', 'z']), b: imageOf(ballot, ballot, ['x']) });
    cluster.partition(['a', 'b']); // else c, which has nothing, may be half of the quorum
    elect(cluster);
    cluster.heal();
    cluster.run(1_000_000);
    for (const id of THREE) expect(values(cluster, id)).toEqual(['x', 'y', 'z']);
  });

  test('accepts a log that is fetched in chunks atomically', () => {
    const { cluster, leader, rest } = elected(THREE, { config: { maxAcceptBytes: 1024 } });
    const [behind] = rest as [NodeId];
    cluster.passes = ({ from, to }) => from !== behind && to !== behind;
    for (let i = 0; i < 30; i++) cluster.propose(leader, append(`${i}`.padStart(200, '.')));
    cluster.run(300_000);
    // It comes back, and of its log only the first parts arrive.
    let parts = 0;
    cluster.passes = (letter) => !isType('fetched')(letter) || parts++ < 2;
    cluster.crash(leader);
    cluster.run(2_000_000);
    const promised = paxosAt(cluster, behind).acceptor();
    expect(parts).toBeGreaterThan(2);
    expect([promised.length, promised.accepted.n < promised.promise.n]).toEqual([0, true]);
    cluster.heal();
    cluster.run(3_000_000);
    expect(values(cluster, behind)).toHaveLength(30);
  });

  test('falls back to other promises if the source fails during the fetch', () => {
    const cluster = new Cluster(plugin, THREE, { config: { maxAcceptBytes: 1024 } });
    const high = { n: 2, pid: 'a' };
    const long = Array.from({ length: 20 }, (_, i) => `${i}`.padStart(200, '.'));
    restart(cluster, { a: imageOf(high, { n: 1, pid: 'b' }, ['p']), b: imageOf(high, high, long) });
    // Without its replies, the source is no candidate to which the leader could yield.
    const lost = { a: [], b: ['fetched', 'heartbeat-reply'], c: ['promise'] } as Record<NodeId, string[]>;
    cluster.passes = (letter) => !lost[letter.from]!.some((type) => isType(type)(letter));
    cluster.run(700_000);
    expect(paxosAt(cluster, 'a').status().detail['phase']).toBe('prepare');
    expect(cluster.log.filter((letter) => letter.from === 'a' && isType('fetch')(letter)).length).toBeGreaterThan(0);
    cluster.crash('b');
    cluster.heal();
    cluster.run(3_000_000);
    expect(leaderOf(cluster)).toBe('a');
    cluster.run(500_000);
    for (const id of ['a', 'c']) expect(values(cluster, id)).toEqual(['p']);
  });

  test('announces the adopted log only after a write quorum accepts it, because an earlier ballot may still win', () => {
    const { cluster, leader } = elected(FIVE);
    cluster.propose(leader, append('x'));
    cluster.run(100_000);
    cluster.crash(leader);
    let first: NodeId | null = null;
    const isAccepted = isType('accepted');
    cluster.passes = (letter) => {
      if (!isAccepted(letter)) return true;
      first ??= letter.from;
      return letter.from === first;
    };
    cluster.log = [];
    cluster.run(4_000_000);
    const claims = () =>
      cluster.log.flatMap(({ bytes }) => {
        const message = decodeMessage(1, bytes);
        return message?.type === 'decide' ? [message.opened] : [];
      });
    expect(new Set(claims())).toEqual(new Set([false]));
    cluster.heal();
    cluster.run(1_000_000);
    expect(claims()).toContain(true);
  });

  test('forwards a proposal of an earlier ballot again only after the adopted log is accepted', () => {
    const { cluster, leader, rest } = elected();
    const [other] = rest as [NodeId];
    const { n } = paxosAt(cluster, leader).acceptor().promise;
    cluster.passes = () => false;
    cluster.propose(leader, append('in doubt'));
    const ballot = { n: n + 1, pid: other };
    const forwards = () => cluster.log.filter(isType('forward')).length;
    tell(cluster, other, leader, { type: 'prepare', ballot });
    tell(cluster, other, leader, { type: 'sync', ballot, from: 0, to: 0, entries: [] });
    tell(cluster, other, leader, { type: 'decide', ballot, decided: 0, initial: 0, opened: false });
    expect(forwards()).toBe(0);
    tell(cluster, other, leader, { type: 'decide', ballot, decided: 0, initial: 0, opened: true });
    expect(forwards()).toBe(1);
  });

  test('a synchronized log loses no concurrent entries when a transfer extends it', () => {
    const { cluster, leader, rest } = elected(THREE, { config: { retainedBytes: 0 } });
    const [acceptor] = rest as [NodeId];
    cluster.propose(leader, append('one'));
    cluster.run(100_000);
    cluster.passes = () => false;
    const ballot = paxosAt(cluster, leader).acceptor().promise;
    const more = ['two', 'three', 'four'].map(entryOf);
    tell(cluster, leader, acceptor, { type: 'sync', ballot, from: 1, to: 4, entries: [] });
    tell(cluster, leader, acceptor, { type: 'accept', ballot, from: 1, decided: 4, entries: more });
    cluster.step(acceptor, [{ t: 'compact', index: 3, state: new Uint8Array(3) }]);
    tell(cluster, leader, acceptor, { type: 'fetched', ballot, from: 1, entries: more });
    expect(paxosAt(cluster, acceptor).acceptor()).toMatchObject({ length: 4, decided: 4 });
    expect(values(cluster, acceptor)).toEqual(['one', 'two', 'three', 'four']);
  });

  test('a proposal of a deposed leader is decided once or forwarded to the new leader', () => {
    const { cluster, leader, rest } = elected();
    cluster.partition([leader], rest);
    const lost = cluster.propose(leader, append('lost'));
    cluster.run(3_000_000);
    const next = rest.find((id) => cluster.site(id).mechanism.status().role === 'leader')!;
    cluster.propose(next, append('kept'));
    cluster.run(100_000);
    cluster.heal();
    cluster.run(3_000_000);
    expect(values(cluster, leader)).toEqual(['kept', 'lost']);
    expect(indexOf(cluster.outcome(leader, lost))).toBe(2);
  });
});

describe('acceptor rules', () => {
  const high = { n: 9, pid: 'b' };

  test('nothing is accepted below the promised ballot', () => {
    const { cluster, leader, rest } = elected();
    const [acceptor] = rest as [NodeId];
    const other = rest[1]!;
    const { promise } = paxosAt(cluster, acceptor).acceptor();
    cluster.passes = () => false;
    tell(cluster, other, acceptor, { type: 'prepare', ballot: { n: 9, pid: other } });
    tell(cluster, leader, acceptor, {
      type: 'accept',
      ballot: promise,
      from: 0,
      decided: 1,
      entries: [entryOf('old')],
    });
    expect(paxosAt(cluster, acceptor).acceptor()).toMatchObject({ length: 0, decided: 0 });
    expect(cluster.log.filter((letter) => letter.from === acceptor && isType('nack')(letter))).toHaveLength(1);
  });

  test('a promise is durable before it is sent, and survives a crash', () => {
    const cluster = new Cluster(plugin, THREE);
    cluster.passes = () => false;
    cluster.site('c').slowDisk = true;
    tell(cluster, 'b', 'c', { type: 'prepare', ballot: high });
    expect(cluster.log.filter(isType('promise'))).toHaveLength(0);
    cluster.sync('c');
    expect(cluster.log.filter(isType('promise'))).toHaveLength(1);
    cluster.crash('c');
    cluster.start('c');
    cluster.log = [];
    tell(cluster, 'a', 'c', { type: 'prepare', ballot: { n: 9, pid: 'a' } });
    expect(cluster.log.filter(isType('promise'))).toHaveLength(0);
    expect(paxosAt(cluster, 'c').acceptor().promise).toEqual(high);
  });

  test('a decided index counts only for a log accepted in its ballot', () => {
    const cluster = new Cluster(plugin, THREE);
    restart(cluster, { c: imageOf({ n: 1, pid: 'a' }, { n: 1, pid: 'a' }, ['mine', 'own']) });
    cluster.passes = () => false;
    tell(cluster, 'b', 'c', { type: 'prepare', ballot: high });
    tell(cluster, 'b', 'c', { type: 'decide', ballot: high, decided: 2, initial: 2, opened: true });
    expect(values(cluster, 'c')).toEqual([]);
    tell(cluster, 'b', 'c', { type: 'sync', ballot: high, from: 0, to: 1, entries: [entryOf('theirs')] });
    tell(cluster, 'b', 'c', { type: 'decide', ballot: high, decided: 1, initial: 1, opened: true });
    expect(values(cluster, 'c')).toEqual(['theirs']);
  });

  test('a restarted leader never reuses its ballot', () => {
    const { cluster, leader } = elected();
    const before = paxosAt(cluster, leader).acceptor().promise;
    expect(before.pid).toBe(leader);
    cluster.crash(leader);
    cluster.start(leader);
    cluster.log = [];
    cluster.run(4_000_000);
    for (const letter of cluster.log) {
      const message = decodeMessage(1, letter.bytes);
      if (message?.type === 'prepare' && letter.from === leader) expect(message.ballot.n).toBeGreaterThan(before.n);
    }
    expect(leaderOf(cluster)).not.toBeNull();
  });

  test('the accepted ballot is persisted with an adopted log', () => {
    const { cluster } = elected();
    for (const id of THREE)
      expect(restore(cluster.site(id).disk).accepted).toEqual(paxosAt(cluster, id).acceptor().accepted);
  });

  test.each([0, 1])('an entry counts only once it is durable, at the leader too (%i)', (order) => {
    const { cluster, leader, rest } = elected();
    cluster.run(100_000);
    for (const id of THREE) cluster.site(id).slowDisk = true;
    const ticket = cluster.propose(leader, append('x'));
    cluster.run(30_000);
    const disks = order === 0 ? [leader, rest[0]!] : [rest[0]!, leader];
    cluster.sync(disks[0]!);
    cluster.run(30_000);
    expect(cluster.outcome(leader, ticket)).toBeUndefined();
    cluster.sync(disks[1]!);
    cluster.run(30_000);
    expect(cluster.outcome(leader, ticket)?.kind).toBe('committed');
  });

  test('a pending write does not count as durable after the log is truncated', () => {
    const log = new SequenceLog(0, []);
    log.append(['a', 'b', 'c'].map(entryOf));
    log.takeWrites([]);
    log.inFlight(1);
    log.truncate(1);
    log.append([entryOf('d')]);
    log.durable(1);
    expect(log.durableLength).toBe(1);
    const writes: StoreOp[] = [];
    log.takeWrites(writes);
    log.inFlight(2);
    log.durable(2);
    expect(log.durableLength).toBe(2);
    expect(writes.map(({ op }) => op)).toEqual(['delete-range', 'put']);
  });
});

describe('clients', () => {
  test('a duplicated forward is decided once, and a lost one is resent', () => {
    const { cluster, leader, rest } = elected();
    cluster.log = [];
    let losses = 1;
    cluster.passes = (letter) => !(isType('forward')(letter) && losses-- > 0);
    const ticket = cluster.propose(rest[0]!, append('once'));
    cluster.run(1_000_000);
    const forward = cluster.log.find(isType('forward'))!;
    for (let i = 0; i < 3; i++) cluster.deliver(forward);
    cluster.run(1_000_000);
    expect(values(cluster, leader)).toEqual(['once']);
    expect(indexOf(cluster.outcome(rest[0]!, ticket))).toBe(1);
  });

  test('a linearizable read on any node sees all acknowledged writes', () => {
    const { cluster, leader, rest } = elected();
    const early = cluster.read(leader);
    cluster.run(50_000);
    expect(indexOf(cluster.outcome(leader, early))).toBe(0);
    cluster.propose(leader, append('x'));
    cluster.run(50_000);
    const reads = [leader, ...rest].map((id) => ({ id, ticket: cluster.read(id) }));
    cluster.run(50_000);
    for (const { id, ticket } of reads) expect(indexOf(cluster.outcome(id, ticket))).toBe(1);
  });

  test('a deposed leader that is unaware of it serves no read', () => {
    const { cluster, leader, rest } = elected();
    cluster.partition([leader], rest);
    cluster.run(3_000_000);
    const next = rest.find((id) => cluster.site(id).mechanism.status().role === 'leader')!;
    const written = cluster.propose(next, append('newer'));
    cluster.run(50_000);
    expect(cluster.outcome(next, written)?.kind).toBe('committed');
    const stale = cluster.read(leader);
    cluster.run(50_000);
    expect(cluster.outcome(leader, stale)).toBeUndefined();
    cluster.heal();
    cluster.run(3_000_000);
    expect(indexOf(cluster.outcome(leader, stale))).toBe(1);
  });

  test('a new leader serves no read until its adopted entries are decided', () => {
    const { cluster, leader, rest } = elected();
    // Decided and acknowledged at the leader, accepted by the others, who do not know that it is decided.
    cluster.passes = (letter) => !isType('decide')(letter);
    const ticket = cluster.propose(leader, append('x'));
    cluster.run(20_000);
    expect(cluster.outcome(leader, ticket)?.kind).toBe('committed');
    cluster.crash(leader);
    cluster.passes = (letter) => !isType('accepted')(letter);
    const leads = (id: NodeId): boolean => cluster.site(id).mechanism.status().detail['phase'] === 'accept';
    cluster.until(() => rest.some(leads));
    const next = rest.find(leads)!;
    const read = cluster.read(next);
    cluster.run(300_000);
    expect(cluster.outcome(next, read)).toBeUndefined();
    cluster.heal();
    cluster.run(1_000_000);
    expect(indexOf(cluster.outcome(next, read))).toBe(1);
  });

  test('a timed-out write is unknown, and a timed-out read is rejected', () => {
    const { cluster, leader } = elected(THREE, { config: { proposalTimeoutMs: 1000 } });
    cluster.passes = () => false;
    const [write, read] = [cluster.propose(leader, append('perhaps')), cluster.read(leader)];
    cluster.run(5_000_000);
    expect(cluster.outcome(leader, write)).toEqual({ kind: 'unknown' });
    expect(cluster.outcome(leader, read)).toMatchObject({ kind: 'rejected', reason: 'no-quorum' });
  });
});

describe('snapshots and the stop-sign', () => {
  const state = new Uint8Array(950).map((_, i) => i);
  const config = { retainedBytes: 0, snapshotChunkBytes: 100 };

  /**
   * `behind` lacks ten values, of which the others have made a state of eight. It would lead next: of two new ballots
   * with one number the later name wins.
   */
  function compacted(): { cluster: PaxosCluster; leader: NodeId; other: NodeId; behind: NodeId } {
    const { cluster, leader, rest } = elected(THREE, { config });
    const [other, behind] = rest as [NodeId, NodeId];
    cluster.passes = ({ from, to }) => from !== behind && to !== behind;
    for (let i = 1; i <= 10; i++) cluster.propose(leader, append(`v${i}`));
    cluster.run(100_000);
    for (const id of [leader, other]) cluster.step(id, [{ t: 'compact', index: 8, state }]);
    return { cluster, leader, other, behind };
  }

  test('a follower behind the compacted log receives a chunked snapshot and then the remaining entries', () => {
    const { cluster, behind } = compacted();
    let n = 0;
    cluster.passes = (letter) => !isType('snapshot')(letter) || n++ % 4 !== 0;
    cluster.run(6_000_000);
    expect(n).toBeGreaterThan(9);
    expect(cluster.site(behind).installed).toEqual([{ index: 8, state }]);
    expect(values(cluster, behind)).toEqual(['v9', 'v10']);
  });

  test('a leader that lacks compacted entries fetches a snapshot', () => {
    const { cluster, leader, other, behind } = compacted();
    cluster.crash(leader);
    cluster.passes = (letter) => !isType('take-over')(letter);
    cluster.log = [];
    cluster.run(5_000_000);
    expect(leaderOf(cluster)).toBe(behind);
    expect(cluster.log.some((letter) => letter.from === other && isType('snapshot')(letter))).toBe(true);
    expect(cluster.site(behind).installed).toEqual([{ index: 8, state }]);
    expect(values(cluster, behind)).toEqual(['v9', 'v10']);
  });

  test('a leader that fetches a snapshot resumes where it was after a connection outage', () => {
    const { cluster, leader, behind } = compacted();
    cluster.crash(leader);
    const keepsLeading = (letter: ClusterMessage) => !isType('take-over')(letter);
    cluster.passes = keepsLeading;
    cluster.log = [];
    const parts = () => cluster.log.filter(isType('snapshot')).length;
    cluster.until(() => parts() === 5);
    cluster.passes = (letter) => keepsLeading(letter) && !isType('snapshot')(letter);
    cluster.run(700_000);
    cluster.passes = keepsLeading;
    cluster.until(() => cluster.site(behind).installed.length > 0);
    expect(parts()).toBeLessThan(16);
  });

  test('a second node that starts fetching the snapshot does not disturb the first', () => {
    const { cluster, leader, rest } = elected(['a', 'b', 'c', 'd', 'e'], { config });
    const [first, second] = rest as [NodeId, NodeId];
    const behind = [first, second];
    cluster.passes = ({ from, to }) => !behind.includes(from) && !behind.includes(to);
    for (let i = 1; i <= 10; i++) cluster.propose(leader, append(`v${i}`));
    cluster.run(100_000);
    cluster.step(leader, [{ t: 'compact', index: 8, state: new Uint8Array(9500) }]);
    behind.shift();
    cluster.until(() => cluster.log.filter(isType('snapshot')).length === 50);
    cluster.step(leader, [{ t: 'compact', index: 10, state }]);
    cluster.heal();
    cluster.run(3_000_000);
    for (const id of [first, second]) expect(cluster.site(id).installed.map(({ index }) => index)).toEqual([8]);
  });

  test('a follower catches up with a single snapshot while the leader writes and compacts', () => {
    const { cluster, leader, rest } = elected(THREE, { config });
    const [behind] = rest as [NodeId];
    cluster.passes = ({ from, to }) => from !== behind && to !== behind;
    for (let i = 1; i <= 10; i++) cluster.propose(leader, append(`v${i}`));
    cluster.run(100_000);
    cluster.step(leader, [{ t: 'compact', index: 8, state }]);
    cluster.heal();
    cluster.until(() => cluster.log.some(isType('snapshot')));
    for (let i = 11; i <= 60; i++) {
      cluster.propose(leader, append(`v${i}`));
      cluster.run(3000);
      cluster.step(leader, [{ t: 'compact', index: cluster.site(leader).applied, state }]);
    }
    cluster.run(50_000);
    expect(cluster.site(behind).installed.map(({ index }) => index)).toEqual([8]);
    expect(values(cluster, behind)).toHaveLength(52);
    cluster.run(6_000_000); // nobody needs the log any more
    cluster.propose(leader, append('v61'));
    cluster.run(50_000);
    cluster.step(leader, [{ t: 'compact', index: 61, state }]);
    expect(cluster.site(leader).mechanism.status().detail['base']).toBe(61);
  });

  test('a restarted node resumes from its disk without delivering twice', () => {
    const { cluster, leader, rest } = elected(THREE, { config });
    for (let i = 1; i <= 6; i++) cluster.propose(leader, append(`v${i}`));
    cluster.run(300_000);
    const [one] = rest as [NodeId];
    cluster.step(one, [{ t: 'compact', index: 4, state }]);
    cluster.crash(one);
    cluster.site(one).decisions = [];
    cluster.site(one).applied = 5;
    cluster.start(one);
    cluster.run(3_000_000);
    expect(cluster.site(one).installed).toEqual([]);
    expect(values(cluster, one)).toEqual(['v6']);
  });

  test('seals every node once after the same last decision, and nothing is decided after it', () => {
    const { cluster, leader, rest } = elected();
    cluster.propose(leader, append('last'));
    const stop = cluster.stop(rest[0]!);
    cluster.run(500_000);
    expect(indexOf(cluster.outcome(rest[0]!, stop))).toBe(1);
    for (const id of THREE) {
      expect(cluster.site(id).sealed).toMatchObject({ sign: { nextEpoch: 2 }, position: { index: 1 } });
      expect(cluster.outcome(id, cluster.propose(id, append('late')))).toMatchObject({ reason: 'sealed' });
      expect(cluster.outcome(id, cluster.read(id))).toMatchObject({ reason: 'sealed' });
    }
    cluster.run(500_000);
    expect(paxosAt(cluster, leader).acceptor().length).toBe(2);
  });

  test('a read is rejected after an earlier leader decided a stop sign, because the next epoch may have writes', () => {
    const { cluster, leader, rest } = elected();
    cluster.passes = (letter) => !isType('decide')(letter);
    cluster.stop(leader);
    cluster.run(20_000);
    expect(cluster.site(leader).sealed).not.toBeNull();
    cluster.crash(leader);
    cluster.passes = (letter) => !isType('accepted')(letter);
    const leads = (id: NodeId): boolean => cluster.site(id).mechanism.status().detail['phase'] === 'accept';
    cluster.until(() => rest.some(leads));
    const reads = rest.map((id) => ({ id, ticket: cluster.read(id) }));
    cluster.run(300_000);
    for (const { id, ticket } of reads) expect(cluster.outcome(id, ticket)).toBeUndefined();
    cluster.heal();
    cluster.run(1_000_000);
    for (const { id, ticket } of reads) expect(cluster.outcome(id, ticket)).toMatchObject({ reason: 'sealed' });
  });

  test('a leader accepts no proposal after an undecided stop sign, including an adopted one', () => {
    const { cluster, leader, rest } = elected();
    cluster.passes = (letter) => !isType('accepted')(letter);
    cluster.stop(leader);
    cluster.run(50_000);
    expect(cluster.outcome(leader, cluster.propose(leader, append('late')))).toMatchObject({ reason: 'sealed' });
    cluster.crash(leader);
    const leads = (id: NodeId): boolean => cluster.site(id).mechanism.status().detail['phase'] === 'accept';
    cluster.until(() => rest.some(leads));
    const next = rest.find(leads)!;
    expect(cluster.site(next).sealed).toBeNull();
    expect(cluster.outcome(next, cluster.propose(next, append('later')))).toMatchObject({ reason: 'sealed' });
    cluster.heal();
    cluster.run(1_000_000);
    for (const id of rest) expect(cluster.site(id).sealed).toMatchObject({ position: { index: 0 } });
    for (const id of rest) expect([paxosAt(cluster, id).acceptor().length, values(cluster, id)]).toEqual([1, []]);
  });
});

describe('messages, durable state and configuration', () => {
  test('a message of another epoch or with a foreign ballot has no effect', () => {
    const { cluster, leader, rest } = elected();
    const before = paxosAt(cluster, leader).acceptor().promise;
    const bytes = encodeMessage(2, { type: 'prepare', ballot: { n: 99, pid: rest[0]! } });
    cluster.deliver({ from: rest[0]!, to: leader, bytes });
    tell(cluster, rest[0]!, leader, { type: 'prepare', ballot: { n: 99, pid: rest[1]! } });
    expect(paxosAt(cluster, leader).acceptor().promise).toEqual(before);
  });

  test('describes any message in one line, including a malformed one', () => {
    const bytes = encodeMessage(1, {
      type: 'nack',
      ballot: { n: 1, pid: 'a' },
      promised: { n: 2, pid: 'b' },
      raise: false,
    });
    expect(describeMessage(bytes)).toBe('paxos nack epoch=1 ballot=1.a promised=2.b raise=false');
    expect(describeMessage(new Uint8Array([1]))).toContain('malformed message');
  });

  test('a corrupt durable image is rejected', () => {
    const init = {
      self: 'a',
      members: THREE.map((id) => ({ id, weight: 1 })),
      epoch: 1,
      seed: 1,
      now: 0,
      config: {},
      applied: 0,
    };
    const ballot = { n: 1, pid: 'a' };
    expect(() => plugin.create(init, imageOf(ballot, ballot, ['x'], 2))).toThrow(/inconsistent/);
    const holed = imageOf(ballot, ballot, ['x', 'y']);
    holed.delete(logKey(1));
    expect(() => plugin.create(init, holed)).toThrow(/was expected/);
  });

  test.each([
    [{ readQuorum: 2, writeQuorum: 3 }, 5, 'readQuorum'],
    [{ writeQuorum: 6 }, 5, 'writeQuorum'],
    [{ electionTimeoutMs: 100, heartbeatIntervalMs: 50 }, 3, 'electionTimeoutMs'],
    [{ maxPending: 0 }, 3, 'maxPending'],
    [{ quorum: 2 }, 3, 'quorum'],
  ])('configuration %j of %i nodes is refused, naming %s', (config, nodes, key) => {
    expect(plugin.validateConfig(config, nodes).map((problem) => problem.key)).toContain(key);
  });

  test('derives the smallest intersecting quorum if only one is configured', () => {
    expect(plugin.validateConfig({ writeQuorum: 2 }, 5)).toEqual([]);
    for (const nodes of [1, 2, 3, 24]) expect(plugin.validateConfig({}, nodes)).toEqual([]);
  });
});
