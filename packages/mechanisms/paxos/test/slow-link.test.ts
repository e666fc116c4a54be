import { describe, expect, test } from 'vitest';
import type { NodeId } from '@hypersync/interface';
import { writeBeside, type ClusterMessage } from '@hypersync/testkit/log-cluster';
import { decodeMessage } from '../src/messages.ts';
import { elected, isType, THREE, values, type PaxosCluster } from './elected.ts';

const STATE = new Uint8Array(950);
const append = (value: string) => ({ kind: 'append', value: new TextEncoder().encode(value) }) as const;

function entriesIn(letters: readonly ClusterMessage[]): string[] {
  return letters.flatMap(({ bytes }) => {
    const message = decodeMessage(1, bytes);
    return message?.type === 'accept' ? message.entries.map(({ value }) => new TextDecoder().decode(value)) : [];
  });
}

function started(limits: Readonly<Record<string, number>> = {}): {
  cluster: PaxosCluster;
  leader: NodeId;
  slow: NodeId;
} {
  const config = { retainedBytes: 0, snapshotChunkBytes: 100, ...limits };
  const { cluster, leader, rest } = elected(THREE, { config });
  cluster.run(150_000);
  return { cluster, leader, slow: rest[0]! };
}

describe('data in transit over a slow link is not resent', () => {
  test('entries', () => {
    const { cluster, leader, slow } = started();
    const held = cluster.holdBulk(leader, slow);
    for (const value of ['1', '2', '3']) cluster.propose(leader, append(value));
    cluster.run(350_000); // three ticks
    for (const letter of held) cluster.deliver(letter);
    cluster.run(50_000);
    expect(entriesIn(held)).toEqual(['1', '2', '3']);
    expect(values(cluster, slow)).toEqual(['1', '2', '3']);
  });

  test('a large proposal in transit to the leader, unless it is lost', () => {
    const { cluster, leader, slow } = started();
    const held = cluster.holdBulk(slow, leader);
    const ticket = cluster.propose(slow, append('x'.repeat(2000)));
    cluster.run(450_000);
    expect(held).toHaveLength(1);
    cluster.heal();
    cluster.run(200_000);
    expect(cluster.outcome(slow, ticket)?.kind).toBe('committed');
  });

  test('a snapshot chunk', () => {
    const { cluster, leader, slow } = started();
    cluster.passes = ({ to }) => to !== slow;
    cluster.propose(leader, append('1'));
    cluster.run(50_000);
    cluster.step(leader, [{ t: 'compact', index: 1, state: STATE }]);
    cluster.heal();
    cluster.until(() => cluster.log.some(isType('snapshot')));
    const held = cluster.holdBulk(leader, slow);
    cluster.run(450_000);
    expect(held.filter(isType('snapshot'))).toHaveLength(1);
    for (const letter of held) cluster.deliver(letter);
    cluster.heal();
    cluster.run(100_000);
    expect(cluster.site(slow).installed).toHaveLength(1);
  });
});

test('entries that are lost twice are sent a third time', () => {
  const { cluster, leader, slow } = started();
  let losses = 2;
  cluster.passes = (letter) => !(letter.to === slow && entriesIn([letter]).length > 0 && losses-- > 0);
  cluster.propose(leader, append('1'));
  cluster.run(1_000_000);
  expect(losses).toBeLessThan(0);
  expect(values(cluster, slow)).toEqual(['1']);
});

test('a slow acceptor receives one snapshot and then the entries written meanwhile', () => {
  const { cluster, leader, slow } = started({ snapshotChunkBytes: 1000, maxAcceptBytes: 1024, maxInflightBytes: 1024 });
  writeBeside(cluster, leader, slow);
  expect(cluster.site(slow).installed).toHaveLength(1);
  expect(cluster.site(slow).applied).toBeGreaterThan(cluster.site(leader).applied - 5);
});

test('the log that is kept for an acceptor doubles with each snapshot that it installs, up to the limit', () => {
  const { cluster, leader, slow } = started({ snapshotChunkBytes: 1000, maxSnapshotBytes: 32_000 });
  const status = () => cluster.site(leader).mechanism.status().detail;
  /** Returns the most entries that outlast a compaction. Each takes 1,000 bytes of memory. */
  function writeAndCompact(): number {
    const kept = Array.from({ length: 40 }, () => {
      cluster.propose(leader, append('x'.repeat(670)));
      cluster.run(5000);
      cluster.step(leader, [{ t: 'compact', index: cluster.site(leader).applied, state: new Uint8Array(10) }]);
      return Number(status()['length']) - Number(status()['base']);
    });
    return Math.max(...kept);
  }
  cluster.passes = ({ to }) => to !== slow;
  writeAndCompact();
  cluster.heal();

  // The acceptor is slow to make each snapshot durable, as when its host fetches a checkpoint.
  cluster.site(slow).slowDisk = true;
  const kept = [1, 2, 3, 4, 5, 6].map((installs) => {
    cluster.sync(slow);
    cluster.until(() => cluster.site(slow).installed.length === installs);
    return writeAndCompact();
  });
  expect(kept).toEqual([0, 4, 8, 16, 32, 32]);
});
