import { describe, expect, it } from 'vitest';
import { makeBlock } from '../src/block.ts';
import { NO_HASH, type Vote } from '../src/vote.ts';
import { Cluster, DELTA } from './cluster.ts';
import { certificate, foreignBundle, leaderOf, LONG, proposal, voteMessage, votes } from './forging.ts';

const PEERS = ['n2', 'n3', 'n4'];

function hasVoted(cluster: Cluster, voter: string, kind: Vote['kind'], height: number): boolean {
  return votes(cluster.sent, voter).some((vote) => vote.kind === kind && vote.height === height);
}

describe.each(['notarize', 'dummy'] as const)('a proposal that overtakes the %s votes of the height before', (kind) => {
  it.each(['a certificate', 'single votes'])('gets a vote once they arrive as %s', (form) => {
    const cluster = new Cluster(4);
    for (const id of PEERS) cluster.crash(id);
    const first = makeBlock(1, cluster.genesis, []);
    const block = makeBlock(2, kind === 'dummy' ? cluster.genesis : first, [foreignBundle(cluster, 'n2', 1, 'x')]);
    cluster.inject(leaderOf(cluster, 2), 'n1', proposal(cluster, block));
    cluster.settle();
    expect(hasVoted(cluster, 'n1', 'notarize', 2)).toBe(false);

    const vote: Vote = { kind, height: 1, hash: kind === 'dummy' ? NO_HASH : first.hash };
    if (form === 'single votes') for (const id of PEERS) cluster.inject(id, 'n1', voteMessage(cluster, id, vote));
    else cluster.inject('n2', 'n1', { t: 'certificates', certificates: [certificate(cluster, vote, PEERS)] });
    cluster.settle();
    expect(hasVoted(cluster, 'n1', 'notarize', 2)).toBe(true);
  });
});

it('gives the leader its whole time in an iteration that a snapshot starts', () => {
  const cluster = new Cluster(4);
  cluster.passes = ({ from, to }) => from !== 'n4' && to !== 'n4';
  cluster.propose('n4', 'pending');
  cluster.propose('n1', 'a');
  cluster.advance(LONG);
  for (const id of ['n1', 'n2', 'n3']) cluster.input(id, { t: 'compact', index: 1, state: Uint8Array.of(1) });
  cluster.settle();
  cluster.passes = ({ from, to, message }) => (from !== 'n4' && to !== 'n4') || message.t === 'compaction';
  cluster.inject('n4', 'n1', { t: 'fetch', finalized: 0, height: 1, hash: new Uint8Array(32) });
  cluster.until(() => cluster.host('n4').installed === 1);
  const iteration = Number(cluster.detail('n4', 'iteration'));
  cluster.advance(3 * DELTA);
  expect(hasVoted(cluster, 'n4', 'dummy', iteration)).toBe(false);
  cluster.advance(2 * DELTA);
  expect(hasVoted(cluster, 'n4', 'dummy', iteration)).toBe(true);
});
