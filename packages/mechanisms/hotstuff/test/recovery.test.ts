import { describe, expect, it } from 'vitest';
import type { NodeId } from '@hypersync/interface';
import { Cluster, TIMEOUT } from './cluster.ts';
import { decideOne, leaderOf, LONG, sentOf } from './forging.ts';

describe('persistence', () => {
  it('no vote, proposal or timeout is sent or counted before it is durable', () => {
    const cluster = new Cluster(4);
    const slow = leaderOf(cluster, 1);
    const other = cluster.ids.find((id) => id !== slow)!;
    cluster.advance(TIMEOUT); // the incarnation is on disk
    cluster.flushes = (id) => id !== slow;
    cluster.sent.length = 0;
    cluster.propose(other, 'x');
    cluster.settle();
    cluster.advance(TIMEOUT - 1);
    expect(cluster.sent.filter(({ from, message }) => from === slow && message.t !== 'status')).toEqual([]);
    cluster.advance(LONG);
    const output = cluster.sent.filter(({ from }) => from === slow).map(({ message }) => message.t);
    expect(output.filter((t) => ['vote', 'proposal', 'timeout'].includes(t))).toEqual([]);
    expect(cluster.values(other)).toEqual(['x']);

    const alone = new Cluster(1);
    alone.flushes = () => false;
    alone.propose('n1', 'x');
    alone.settle();
    alone.advance(LONG);
    expect(alone.values('n1')).toEqual([]);
    alone.flushes = () => true;
    for (let i = 0; i < 10; i++) {
      alone.flush('n1');
      alone.settle();
      alone.advance(TIMEOUT);
    }
    expect(alone.values('n1')).toEqual(['x']);
  });

  it('a timeout is not retransmitted before it is durable', () => {
    const cluster = new Cluster(4);
    cluster.advance(TIMEOUT);
    cluster.flushes = (id) => id !== 'n1';
    cluster.passes = ({ from, to }) => from !== 'n1' && to !== 'n1';
    cluster.sent.length = 0;
    cluster.propose('n1', 'x');
    cluster.advance(LONG);
    expect(sentOf(cluster.sent, 'timeout').filter(({ from }) => from === 'n1')).toEqual([]);
    cluster.flushes = () => true;
    cluster.flush('n1');
    cluster.advance(LONG);
    expect(sentOf(cluster.sent, 'timeout').filter(({ from }) => from === 'n1').length).toBeGreaterThan(1);
  });

  it('a restarted member neither votes nor proposes again in a round in which it voted or timed out', () => {
    const cluster = new Cluster(4);
    const leader = leaderOf(cluster, 1);
    cluster.passes = ({ message }) => message.t !== 'proposal';
    cluster.propose(leader, 'x');
    cluster.settle();
    expect(cluster.detail(leader, 'lastVotedRound')).toBe(1);
    cluster.crash(leader);
    cluster.restart(leader);
    cluster.passes = () => true;
    cluster.sent.length = 0;
    cluster.propose(leader, 'y');
    cluster.settle();
    expect(cluster.detail(leader, 'round')).toBe(1);
    expect(cluster.detail(leader, 'lastVotedRound')).toBe(1);
    expect(sentOf(cluster.sent, 'proposal')).toEqual([]);
    cluster.advance(LONG);
    expect(cluster.values(leader)).toContain('y');
    expect(cluster.host('n1').evidence.concat(cluster.host('n2').evidence)).toEqual([]);
  });

  it('a timeout after a restart reports the QC of the last vote, so the lock is durable', () => {
    const cluster = new Cluster(4);
    decideOne(cluster);
    const highest = cluster.detail('n1', 'highQcRound');
    for (const id of cluster.ids) cluster.crash(id);
    for (const id of cluster.ids) cluster.restart(id);
    cluster.settle();
    for (const id of cluster.ids)
      expect(Number(cluster.detail(id, 'highQcRound'))).toBeGreaterThanOrEqual(Number(highest) - 1);
    for (const id of cluster.ids) cluster.propose(id, `after ${id}`);
    cluster.settle();
    cluster.advance(LONG);
    for (const id of cluster.ids) expect(cluster.values(id).length).toBe(5);
  });

  it('rejects a corrupt durable image', () => {
    const cluster = new Cluster(4);
    decideOne(cluster);
    for (const key of [
      'safety',
      'high-qc',
      cluster
        .host('n1')
        .image.keys()
        .find((k) => k.startsWith('block/'))!,
    ]) {
      const { image } = cluster.host('n1');
      const kept = image.get(key)!;
      image.set(key, kept.subarray(1));
      expect(() => cluster.restart('n1'), key).toThrow(RangeError);
      image.set(key, kept);
    }
    cluster.restart('n1');
    cluster.settle();
    expect(cluster.detail('n1', 'committedRound')).toBeGreaterThan(0);
  });
});

describe('a member that was unreachable', () => {
  it('fetches the blocks it missed and delivers the same history', () => {
    const cluster = new Cluster(4);
    cluster.crash('n4');
    for (let i = 0; i < 12; i++) {
      cluster.propose('n1', `v${i}`);
      cluster.settle();
      cluster.advance(3 * TIMEOUT);
    }
    cluster.restart('n4');
    cluster.sent.length = 0;
    cluster.advance(LONG);
    expect(cluster.values('n4')).toEqual(cluster.values('n1'));
    expect(cluster.values('n4').length).toBe(12);
    expect(sentOf(cluster.sent, 'fetch').length).toBeLessThan(4);
  });

  it('rate-limits fetch replies', () => {
    const cluster = new Cluster(4);
    for (const text of ['a', 'b', 'c']) cluster.decide('n1', text.padEnd(2 ** 20));
    const { id } = cluster.stored('n1').at(-1)!.block;
    expect(cluster.flood('n4', 'n1', { t: 'fetch', height: 0, id })).toEqual({ made: 4, sent: 3 });
  });

  it('installs a snapshot if the blocks are truncated, and rejoins', () => {
    const cluster = new Cluster(4);
    cluster.crash('n4');
    for (let i = 0; i < 6; i++) {
      cluster.propose('n1', `v${i}`);
      cluster.settle();
      cluster.advance(3 * TIMEOUT);
    }
    for (const id of ['n1', 'n2', 'n3']) cluster.input(id, { t: 'compact', index: 5, state: new Uint8Array([7]) });
    cluster.settle();
    expect(cluster.detail('n1', 'checkpointIndex')).toBe(5);
    cluster.restart('n4');
    cluster.advance(LONG);
    expect(cluster.host('n4').installed).toBe(5);
    expect(cluster.values('n4')).toEqual(['v5']);
    cluster.crash('n1');
    cluster.propose('n4', 'w');
    cluster.settle();
    cluster.advance(LONG);
    expect(cluster.values('n2')).toContain('w');
    cluster.crash('n4');
    cluster.restart('n4', 7);
    cluster.advance(LONG);
    expect(cluster.detail('n4', 'checkpointIndex')).toBe(5);
  });

  it('all members truncate the log with a few messages each, despite a failed collector and a late member', () => {
    const cluster = new Cluster(7);
    for (let i = 0; i < 6; i++) {
      cluster.propose('n1', `v${i}`);
      cluster.settle();
      cluster.advance(3 * TIMEOUT);
    }
    cluster.crash('n6'); // of index 5, a collector
    cluster.sent.length = 0;
    const alive = cluster.ids.filter((id) => id !== 'n6');
    for (const id of alive.slice(1)) cluster.input(id, { t: 'compact', index: 5, state: new Uint8Array([7]) });
    cluster.settle();
    cluster.input('n1', { t: 'compact', index: 5, state: new Uint8Array([7]) });
    cluster.settle();
    for (const id of alive) expect(cluster.detail(id, 'checkpointIndex'), id).toBe(5);
    expect(cluster.host('n1').installed).toBe(0);
    expect(sentOf(cluster.sent, 'compaction').length).toBeLessThanOrEqual(2 * 3 * 6);
    for (const id of alive) expect(Number(cluster.detail(id, 'logBlocks'))).toBeLessThan(6);
  });

  it('all members agree on one snapshot, although they compacted at different heights', () => {
    const cluster = new Cluster(4);
    decideOne(cluster);
    const compact = (...ids: NodeId[]): void => {
      for (const id of ids) cluster.input(id, { t: 'compact', index: 1, state: new Uint8Array([7]) });
      cluster.settle();
    };
    compact('n1', 'n2');
    cluster.read('n1'); // a place in the order, and no decision
    cluster.settle();
    cluster.advance(LONG);
    compact('n3', 'n4');
    for (const id of cluster.ids) expect(cluster.detail(id, 'checkpointIndex')).toBe(1);
  });

  it('keeps the QC of its last commit across a restart', () => {
    const cluster = new Cluster(4);
    decideOne(cluster);
    const before = cluster.detail('n1', 'highQcRound');
    cluster.passes = () => false;
    cluster.crash('n1');
    cluster.restart('n1');
    cluster.settle();
    expect(cluster.detail('n1', 'highQcRound')).toBe(before);
  });

  it('learns of a commit whose QC is not embedded in later blocks', () => {
    const cluster = new Cluster(4);
    const author = leaderOf(cluster, 1);
    const away = leaderOf(cluster, 2);
    // the QC that commits round 1 reaches all members but one
    cluster.passes = ({ to, message }) => !(message.t === 'sync' && to === author);
    cluster.propose(author, 'x');
    cluster.settle();
    expect(cluster.values(away)).toEqual(['x']);
    expect(cluster.values(author)).toEqual([]);
    cluster.passes = () => true;
    cluster.advance(LONG);
    expect(cluster.values(author)).toEqual(['x']);
  });
});

describe('the end of an epoch', () => {
  it('is decided once on every member, and later requests are rejected', () => {
    const cluster = new Cluster(4);
    decideOne(cluster);
    const stop = cluster.stop('n2');
    cluster.stop('n3');
    cluster.settle();
    cluster.advance(LONG);
    expect(cluster.host('n2').outcomes.get(stop)?.kind).toBe('committed');
    for (const id of cluster.ids) {
      expect(cluster.host(id).sealed).toMatchObject({ sign: { nextEpoch: 2 }, position: { index: 1 } });
    }
    const late = cluster.propose('n1', 'late');
    cluster.settle();
    expect(cluster.host('n1').outcomes.get(late)).toMatchObject({ kind: 'rejected', reason: 'sealed' });
    cluster.sent.length = 0;
    cluster.advance(LONG);
    expect(new Set(cluster.sent.map(({ message }) => message.t))).toEqual(new Set(['status']));
  });

  it('needs more than a third of the weight', () => {
    const cluster = new Cluster(4);
    cluster.stop('n2');
    cluster.settle();
    cluster.advance(LONG);
    expect(cluster.host('n1').sealed).toBeNull();
    cluster.stop('n3');
    cluster.settle();
    cluster.advance(LONG);
    for (const id of cluster.ids) expect(cluster.host(id).sealed).not.toBeNull();
  });
});
