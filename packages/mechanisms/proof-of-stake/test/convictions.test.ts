import { type Evidence } from '@hypersync/governance';
import { convictedBy, endEpoch } from '@hypersync/testkit/consensus';
import type { NodeId } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { attestationStatement, makeCheckpoint, proposalStatement } from '../src/chain/attestation.ts';
import { makeBlock } from '../src/chain/block.ts';
import { makeEvidence, type SignedStatement } from '../src/slashing/offences.ts';
import { Cluster, EPOCH, SLOT } from './cluster.ts';

const FINAL = 5 * EPOCH;

function run(cluster: Cluster, id: NodeId, text: string): void {
  cluster.propose(id, text);
  cluster.settle();
  cluster.advance(FINAL);
}

/** Votes of one member for two checkpoints of the present epoch, signed by whomever. */
function twoVotes(cluster: Cluster, signer: NodeId) {
  const epoch = Math.floor(cluster.slot / 4);
  const source = makeCheckpoint(Number(cluster.detail('n1', 'justifiedEpoch')), cluster.genesis);
  return [1, 2].map((fill) => {
    const root = new Uint8Array(32).fill(fill);
    const data = { slot: epoch * 4, head: root, source, target: makeCheckpoint(epoch, root) };
    const payload = attestationStatement(data);
    return { data, payload, signature: cluster.sign(signer, payload) };
  });
}

/** The culprit votes twice, and all nodes see both votes. */
function voteTwice(cluster: Cluster, culprit: NodeId): void {
  for (const { data, signature } of twoVotes(cluster, culprit)) {
    const attestations = [{ data, validator: culprit, signature }];
    for (const id of cluster.ids) if (id !== culprit) cluster.inject(culprit, id, { t: 'attestations', attestations });
  }
  cluster.settle();
}

function evidence(cluster: Cluster, culprit: NodeId, signer: NodeId): Evidence {
  const [first, second] = twoVotes(cluster, signer) as SignedStatement[];
  return makeEvidence(culprit, first!, second!)!;
}

const proofsIn = (cluster: Cluster, id: NodeId): Evidence[] => cluster.blocks(id).flatMap((block) => block.evidence);

describe('convictions at the end of the epoch', () => {
  it('match the on-chain evidence on every node, across restarts and snapshots', () => {
    const cluster = new Cluster(5);
    run(cluster, 'n1', 'a');
    cluster.crash('n4');
    voteTwice(cluster, 'n5');
    for (const text of ['b', 'c']) run(cluster, 'n1', text);
    expect(proofsIn(cluster, 'n1').length).toBe(1);
    for (const id of ['n1', 'n2', 'n3', 'n5'])
      cluster.input(id, { t: 'compact', index: 3, state: new Uint8Array([7]) });
    cluster.settle();
    expect(cluster.detail('n1', 'checkpointIndex')).toBe(3);
    cluster.crash('n2');
    cluster.restart('n2');
    cluster.restart('n4');
    cluster.advance(FINAL);
    expect(cluster.host('n4').installed).toBe(3);
    endEpoch(cluster, FINAL);
    for (const id of cluster.ids) expect(convictedBy(cluster, id), id).toEqual(['n5 double-vote']);
  });

  it('do not follow from evidence after the stop sign, even if it is finalized', () => {
    const cluster = new Cluster(5);
    run(cluster, 'n1', 'x');
    for (const id of ['n2', 'n3']) cluster.stop(id);
    cluster.settle();
    cluster.advance(2 * SLOT);
    voteTwice(cluster, 'n5');
    cluster.advance(FINAL);
    expect(proofsIn(cluster, 'n1').length).toBe(1);
    for (const id of cluster.ids) expect(convictedBy(cluster, id), id).toEqual([]);
  });

  it('do not follow from false accusations, because a block that contains one is rejected', () => {
    const cluster = new Cluster(4);
    run(cluster, 'n1', 'x');
    const parentRoot = new Uint8Array(Buffer.from(cluster.detail('n1', 'headRoot') as string, 'hex'));
    const { slot } = cluster;
    const unfinalized = (): number => Number(cluster.detail('n1', 'unfinalizedBlocks'));
    /** In the name of each member, since it is the turn of one. */
    const offer = (accusation: Evidence): void => {
      for (const proposer of cluster.ids) {
        const body = {
          slot,
          proposer,
          parentRoot,
          bundles: [],
          attestations: [],
          evidence: [accusation],
          requests: [],
        };
        const block = makeBlock(body, cluster.shape.table);
        const signature = cluster.sign(proposer, proposalStatement(slot, block.root));
        cluster.inject('n4', 'n1', { t: 'block', signed: { block, signature } });
      }
      cluster.settle();
    };
    const before = unfinalized();
    offer(evidence(cluster, 'n2', 'n4'));
    expect(unfinalized()).toBe(before);
    offer(evidence(cluster, 'n4', 'n4'));
    expect(unfinalized()).toBe(before + 1); // the same with true signatures
  });
});
