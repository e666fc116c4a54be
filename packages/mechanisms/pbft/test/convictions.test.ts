import { describe, expect, it } from 'vitest';
import { decodeProvenFaults, encodeEvidence, makeEvidence } from '@hypersync/governance';
import { convictedBy, endEpoch } from '@hypersync/testkit/consensus';
import { digestOfIds } from '../src/wire/batch.ts';
import { conflictRule } from '../src/wire/conflicts.ts';
import { encodeStatement, type Statement } from '../src/wire/statements.ts';
import { Cluster } from './cluster.ts';

const digest = (fill: number): Uint8Array => new Uint8Array(32).fill(fill);
const commit = (fill: number): Statement => ({ t: 'COMMIT', view: 0, number: 9, digest: digest(fill) });

/** The culprit signs two conflicting COMMITs, and one replica sees both. */
function equivocate(cluster: Cluster, culprit: string, victim: string): void {
  for (const fill of [1, 2]) cluster.inject(culprit, victim, cluster.vote('COMMIT', culprit, 0, 9, digest(fill)));
  cluster.settle();
}

/** Evidence as its submitter has it: in the culprit's name, signed by whomever. */
function evidence(cluster: Cluster, culprit: string, signer = culprit): Uint8Array {
  const output = [commit(1), commit(2)].map((statement) => {
    const payload = encodeStatement(statement);
    return { payload, signature: cluster.sign(signer, payload) };
  });
  return encodeEvidence(makeEvidence(conflictRule, culprit, output[0]!, output[1]!)!);
}

/** A faulty member commits this to the log. Its own clients' requests are no longer applied after that. */
function accuse(cluster: Cluster, submitter: string, bytes: Uint8Array, number = 1): void {
  const bundle = cluster.bundle(submitter, number, 'accuse', bytes);
  for (const id of cluster.ids)
    if (id !== submitter) cluster.inject(submitter, id, { t: 'REQUEST', bundles: [bundle] });
  cluster.settle();
  cluster.advance(20_000);
}

describe('convictions', () => {
  it('require signatures, so unverified votes under channel authentication are no evidence', () => {
    const cluster = new Cluster(5, { authentication: 'channel' });
    for (const fill of [1, 2]) {
      const ids = [digest(fill)];
      const signature = new Uint8Array(64).fill(fill);
      cluster.inject('n1', 'n3', { t: 'PRE-PREPARE', view: 0, number: 9, digest: digestOfIds(ids), ids, signature });
    }
    cluster.settle();
    expect(cluster.host('n3').evidence).toEqual([]);
    endEpoch(cluster, 50_000);
    for (const id of cluster.ids) expect(convictedBy(cluster, id)).toEqual([]);
  });

  it('follow from committed evidence at the end of the epoch, even on replicas that did not see the offence', () => {
    const cluster = new Cluster(5);
    equivocate(cluster, 'n5', 'n3');
    cluster.advance(20_000);
    for (const id of ['n1', 'n2', 'n3', 'n4']) expect(cluster.detail(id, 'proven')).toBe(1);
    expect(cluster.detail('n3', 'convicted')).toBe(0); // accused, and no more
    endEpoch(cluster, 50_000);
    for (const id of ['n1', 'n2', 'n3', 'n4']) expect(convictedBy(cluster, id)).toEqual(['n5 double-commit']);
  });

  it('remove no vote before the epoch ends, and the next epoch excludes the convicted', () => {
    const cluster = new Cluster(5, { viewChangeTimeoutMs: 5000, retransmitMs: 200 });
    equivocate(cluster, 'n5', 'n3');
    cluster.crash('n4');
    const ticket = cluster.propose('n1', 'x'); // four are left, and all four are needed
    cluster.until(() => cluster.host('n1').outcomes.has(ticket));
    expect(cluster.host('n1').outcomes.get(ticket)?.kind).toBe('committed');
    cluster.restart('n4');
    endEpoch(cluster, 50_000);
    cluster.until(() => cluster.host('n1').sealed !== null);
    const out = new Set(decodeProvenFaults(cluster.host('n1').sealed!.state)!.map(({ member }) => member));
    const next = new Cluster(Object.fromEntries(cluster.ids.filter((id) => !out.has(id)).map((id) => [id, 1])));
    next.crash('n4');
    expect(next.decide('n1', 'y')?.kind).toBe('committed'); // three of four suffice without n5
  });

  it('do not follow from false accusations by f members, which penalize only the accusers', () => {
    const cluster = new Cluster(7, { maxPending: 100 });
    for (const [i, adversary] of ['n6', 'n7'].entries()) {
      accuse(cluster, adversary, evidence(cluster, 'n2', adversary)); // not n2's signatures
      accuse(cluster, adversary, new Uint8Array(40 + i), 2); // no evidence at all
      accuse(cluster, adversary, evidence(cluster, 'n9'), 3); // nobody
    }
    expect(cluster.detail('n1', 'executed')).toBeGreaterThan(5);
    endEpoch(cluster, 50_000);
    for (const id of ['n1', 'n2', 'n3', 'n4', 'n5']) {
      expect(convictedBy(cluster, id)).toEqual([]);
      expect(cluster.host(id).sealed!.state.length).toBe(0);
      expect(cluster.host(id).evidence).toEqual([]);
      expect(cluster.detail(id, 'quarantined')).toBe(0);
    }
  });

  it('are verified by each replica before it ends the epoch', () => {
    const cluster = new Cluster(5);
    const output = Buffer.from(encodeStatement(commit(1)));
    cluster.answers = (id, message) => !(id === 'n4' && Buffer.from(message).includes(output));
    accuse(cluster, 'n3', evidence(cluster, 'n5'));
    endEpoch(cluster, 50_000);
    expect(cluster.detail('n4', 'sealed')).toBe(true);
    expect([convictedBy(cluster, 'n3'), convictedBy(cluster, 'n4')]).toEqual([['n5 double-commit'], null]);
    cluster.answer('n4');
    expect(convictedBy(cluster, 'n4')).toEqual(['n5 double-commit']);
  });

  it('survive restarts and snapshots', () => {
    const cluster = new Cluster(7);
    cluster.crash('n5');
    cluster.passes = ({ from, to }) => from !== 'n4' && to !== 'n4';
    accuse(cluster, 'n7', evidence(cluster, 'n5'));
    for (let i = 0; i < 12; i++) cluster.decide('n1', `${i}`);
    cluster.compact(8);
    for (let i = 0; i < 3; i++) cluster.decide('n1', `more ${i}`);
    cluster.compact(12); // made from the one before, which has the accusation already
    expect(cluster.detail('n1', 'snapshotIndex')).toBe(12);
    cluster.crash('n2');
    cluster.restart('n2');
    cluster.passes = () => true;
    cluster.until(() => cluster.host('n4').installed === 12 && cluster.values('n4').length === 3);
    endEpoch(cluster, 50_000);
    cluster.until(() => cluster.ids.every((id) => id === 'n5' || cluster.host(id).sealed !== null));
    for (const id of ['n1', 'n2', 'n3', 'n4', 'n6']) expect(convictedBy(cluster, id)).toEqual(['n5 double-commit']);
  });

  it('are reported in a self-contained encoding that rejects other bytes', () => {
    const cluster = new Cluster(5);
    accuse(cluster, 'n3', evidence(cluster, 'n5'));
    endEpoch(cluster, 50_000);
    const { state } = cluster.host('n1').sealed!;
    expect(decodeProvenFaults(state)).toMatchObject([{ member: 'n5', offence: 'double-commit', epoch: 1 }]);
    for (let i = 1; i < state.length; i++) expect(decodeProvenFaults(state.slice(0, i))).toBeNull();
  });
});
