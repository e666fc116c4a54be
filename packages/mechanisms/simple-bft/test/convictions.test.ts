import { batchStatement, makeSignedBatch, type Operation } from '@hypersync/consensus-kit';
import { encodeEvidence, makeEvidence } from '@hypersync/governance';
import { convictedBy, endEpoch } from '@hypersync/testkit/consensus';
import type { NodeId } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { offenceOf } from '../src/evidence.ts';
import { voteStatement, type Vote } from '../src/vote.ts';
import { Cluster } from './cluster.ts';
import { LONG, sign, voteMessage } from './forging.ts';

const HEIGHT = 3;
const vote = (fill: number): Vote => ({ kind: 'notarize', height: HEIGHT, hash: new Uint8Array(32).fill(fill) });

/** The culprit votes for several blocks at one height, and one member gets to see it. */
function equivocate(cluster: Cluster, culprit: NodeId, witness: NodeId, fills = [1, 2]): void {
  for (const fill of fills) cluster.inject(culprit, witness, voteMessage(cluster, culprit, vote(fill)));
  cluster.settle();
}

/** Evidence in the culprit's name, signed by whomever, as an operation. */
function accusation(cluster: Cluster, culprit: NodeId, signer = culprit, fills = [1, 2]): Operation {
  const [first, second] = fills.map((fill) => {
    const payload = voteStatement(vote(fill));
    return { payload, signature: sign(cluster, signer, payload) };
  });
  const value = encodeEvidence(makeEvidence(offenceOf, culprit, first!, second!)!);
  return { kind: 'accuse', session: 0, sequence: 0, value };
}

/** A faulty member has these operations decided. */
function submit(cluster: Cluster, origin: NodeId, number: number, operations: readonly Operation[]): void {
  const bundle = makeSignedBatch(origin, 9, number, operations);
  const signature = sign(cluster, origin, batchStatement(bundle.id));
  for (const id of cluster.ids)
    if (id !== origin) cluster.inject(origin, id, { t: 'bundles', bundles: [{ ...bundle, signature }] });
  cluster.settle();
  cluster.advance(LONG);
}

describe('convictions', () => {
  it('follow from committed evidence at the end of the epoch, even on nodes that did not see the offence', () => {
    const cluster = new Cluster(5);
    equivocate(cluster, 'n5', 'n3');
    cluster.advance(2 * LONG);
    expect(cluster.detail('n3', 'convicted')).toBe(''); // accused, and no more
    endEpoch(cluster, 2 * LONG);
    for (const id of cluster.ids) expect(convictedBy(cluster, id)).toEqual(['n5 double-notarize']);
  });

  it('do not follow from false accusations by f members, with any signatures', () => {
    const cluster = new Cluster(7);
    for (const adversary of ['n6', 'n7']) {
      submit(cluster, adversary, 1, [accusation(cluster, 'n2', adversary)]);
      submit(cluster, adversary, 2, [{ kind: 'accuse', session: 0, sequence: 0, value: new Uint8Array(40) }]);
      submit(cluster, adversary, 3, [accusation(cluster, 'n9')]);
    }
    endEpoch(cluster, 2 * LONG);
    for (const id of ['n1', 'n2', 'n3', 'n4', 'n5']) {
      expect(cluster.host(id).sealed!.state.length).toBe(0);
      expect(cluster.host(id).evidence.filter(({ provable }) => provable)).toEqual([]);
    }
  });

  it('include all evidence in one decision, even if it also contains the stop sign', () => {
    const cluster = new Cluster(7);
    equivocate(cluster, 'n6', 'n1', [1, 2, 3]); // n1 has checked all of these signatures
    const stop = { kind: 'stop' as const, session: 0, sequence: 0, value: new Uint8Array([2, 0]) };
    for (const id of ['n2', 'n3']) submit(cluster, id, 1, [stop]); // one request fewer than needed
    submit(cluster, 'n7', 1, [accusation(cluster, 'n6', 'n6', [2, 3]), accusation(cluster, 'n7'), stop]);
    cluster.advance(LONG);
    for (const id of cluster.ids)
      expect(convictedBy(cluster, id), id).toEqual(['n6 double-notarize', 'n7 double-notarize']);
  });

  it('survive restarts and snapshots', () => {
    const cluster = new Cluster(7);
    cluster.crash('n5');
    cluster.crash('n6');
    equivocate(cluster, 'n5', 'n3');
    cluster.advance(LONG);
    for (const text of ['a', 'b', 'c']) {
      cluster.propose('n1', text);
      cluster.settle();
      cluster.advance(LONG);
    }
    for (const id of ['n1', 'n2', 'n3', 'n4', 'n7'])
      cluster.input(id, { t: 'compact', index: 3, state: new Uint8Array([7]) });
    cluster.settle();
    expect(cluster.detail('n1', 'checkpointIndex')).toBe(3);
    cluster.crash('n2');
    cluster.restart('n2');
    cluster.restart('n6');
    cluster.advance(2 * LONG);
    expect(cluster.host('n6').installed).toBe(3);
    endEpoch(cluster, 2 * LONG);
    for (const id of ['n1', 'n2', 'n3', 'n4', 'n6', 'n7'])
      expect(convictedBy(cluster, id), id).toEqual(['n5 double-notarize']);
  });
});
