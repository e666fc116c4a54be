import { describe, expect, it } from 'vitest';
import type { Message } from '../src/messages.ts';
import { SafetyRules } from '../src/safety.ts';
import { Cluster, TIMEOUT } from './cluster.ts';

const OTHERS = ['n1', 'n3', 'n4'];

/** Gives n2 a snapshot without any QC, and returns the proposal that extends the snapshot's block. */
function installSnapshot(cluster: Cluster): Extract<Message, { t: 'proposal' }> {
  cluster.passes = ({ from, to }) => from !== 'n2' && to !== 'n2';
  cluster.propose('n1', 'a');
  cluster.until(() => OTHERS.every((id) => cluster.values(id).length === 1));
  for (const id of OTHERS) cluster.input(id, { t: 'compact', index: 1, state: Uint8Array.of(1) });
  cluster.settle();
  cluster.passes = ({ to, message }) => to !== 'n2' || message.t === 'compaction';
  cluster.inject('n2', 'n1', { t: 'fetch', height: 0, id: new Uint8Array(32) });
  cluster.until(() => cluster.host('n2').installed === 1);
  const proposals = cluster.sent.flatMap(({ message }) => (message.t === 'proposal' ? [message] : []));
  return proposals.find(({ block }) => block.qc.key === cluster.detail('n2', 'committedId'))!;
}

function restart(cluster: Cluster): void {
  cluster.crash('n2');
  cluster.restart('n2', 1);
  cluster.settle();
}

/** Lets n2 time out, and returns the rounds of the QCs that it reports. */
function reportedQcs(cluster: Cluster): Set<number> {
  cluster.sent.length = 0;
  cluster.propose('n2', 'b');
  cluster.advance(2 * TIMEOUT);
  const own = cluster.sent.filter(({ from }) => from === 'n2');
  return new Set(own.flatMap(({ message }) => (message.t === 'timeout' ? [message.highQc.round] : [])));
}

it('keeps the QC that it has reported in a timeout across a restart', () => {
  const cluster = new Cluster(4);
  const { qc } = installSnapshot(cluster).block;
  cluster.inject('n1', 'n2', { t: 'sync', highQc: qc, tc: null });
  cluster.settle();
  expect(reportedQcs(cluster)).toEqual(new Set([qc.round]));
  restart(cluster);
  expect(reportedQcs(cluster)).toEqual(new Set([qc.round]));
});

describe.each([2, 3] as const)('after a snapshot, a member of a %i-chain', (chainLength) => {
  it.each([
    ['keeps running', () => {}],
    ['restarts', restart],
  ])('that %s votes for the next block, and reports its QC in a timeout', (_what, meanwhile) => {
    const cluster = new Cluster(4, { chainLength });
    const proposal = installSnapshot(cluster);
    meanwhile(cluster);
    cluster.inject('n1', 'n2', proposal);
    cluster.settle();
    expect(cluster.detail('n2', 'lastVotedRound')).toBe(proposal.block.round);
    expect(reportedQcs(cluster)).toEqual(new Set([proposal.block.qc.round]));
    expect(OTHERS.flatMap((id) => cluster.host(id).evidence.filter(({ provable }) => provable))).toEqual([]);
  });

  it('reports the QC of a vote that an older release stored without it', () => {
    const cluster = new Cluster(4, { chainLength });
    const proposal = installSnapshot(cluster);
    cluster.inject('n1', 'n2', proposal);
    cluster.settle();
    cluster.host('n2').image.delete('high-qc');
    restart(cluster);
    expect(reportedQcs(cluster)).toEqual(new Set([proposal.block.qc.round]));
  });

  it('stops rather than sign a timeout that hides the QC of its vote', () => {
    const { block } = installSnapshot(new Cluster(4, { chainLength }));
    const rules = new SafetyRules(chainLength);
    rules.vote(block, null);
    expect(() => rules.timeOut(block.round, block.qc.round - 1)).toThrow('a timeout reports the QC of the last vote');
  });
});
