import type { NodeId } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { makeNewView } from '../src/views/view-change.ts';
import { extendChain, makeBatch, type Batch } from '../src/wire/batch.ts';
import { isVote, type Message } from '../src/wire/messages.ts';
import type { PrepareCertificate } from '../src/wire/prepare-certificate.ts';
import type { Claim } from '../src/wire/statements.ts';
import { Cluster, TIMEOUT, type Flight } from './cluster.ts';

const FAULTY = ['n1', 'n2'];

function clusterAt(featureVersion: number): Cluster {
  const cluster = new Cluster();
  cluster.featureVersion = featureVersion;
  restart(cluster, ...cluster.ids);
  return cluster;
}

function restart(cluster: Cluster, ...ids: NodeId[]): void {
  for (const id of ids) cluster.crash(id);
  for (const id of ids) cluster.restart(id);
  cluster.settle();
}

function send(cluster: Cluster, from: NodeId, to: NodeId, message: Message): void {
  cluster.inject(from, to, message);
  cluster.settle();
}

function claimOf({ digest, key }: Batch, view: number): Claim {
  return { number: 1, view, digest, key };
}

describe('half of the members, who have let n3 decide a batch', () => {
  /** Sends one honest member the faulty members' votes for a batch at sequence number 1. */
  function vote(cluster: Cluster, to: NodeId, view: number, { digest }: Batch): void {
    for (const t of ['PREPARE', 'COMMIT'] as const)
      for (const id of FAULTY) send(cluster, id, to, cluster.vote(t, id, view, 1, digest));
  }

  /** Returns the cluster, with n3 and n4 cut off from each other, and a second batch. */
  function afterFirstDecision(): { cluster: Cluster; rival: Batch } {
    const cluster = new Cluster();
    for (const id of FAULTY) cluster.crash(id);
    cluster.passes = () => false;
    const first = makeBatch([cluster.request('n1', 1, 'first')]);
    send(cluster, 'n1', 'n3', { t: 'REQUEST', bundles: first.bundles });
    send(cluster, 'n1', 'n3', cluster.prePrepare(0, 1, first.bundles));
    vote(cluster, 'n3', 0, first);
    expect(cluster.values('n3')).toEqual(['first']);
    const rival = makeBatch([cluster.request('n1', 2, 'rival')]);
    send(cluster, 'n1', 'n4', { t: 'REQUEST', bundles: rival.bundles });
    return { cluster, rival };
  }

  /** Sends n4 a NEW-VIEW for view 4, in which both faulty members make the same claims. */
  function offerView(cluster: Cluster, claims: Claim[], certificates: PrepareCertificate[] = []): void {
    const changes = FAULTY.map((id) => cluster.viewChange(id, 4, { prepared: claims, prePrepared: claims }));
    for (const change of changes) send(cluster, change.sender, 'n4', { t: 'VIEW-CHANGE', change });
    const all = [...changes, cluster.sentBy('n4', 'VIEW-CHANGE').at(-1)!.change];
    const { digest } = makeNewView(4, all, undefined, certificates);
    const signature = cluster.signStatement('n1', { t: 'NEW-VIEW', view: 4, digest });
    send(cluster, 'n1', 'n4', { t: 'NEW-VIEW', newView: makeNewView(4, all, signature, certificates) });
  }

  it('cannot start a view with a claim that nobody has voted for', () => {
    const { cluster, rival } = afterFirstDecision();
    offerView(cluster, [claimOf(rival, 3)]);
    expect(cluster.detail('n4', 'active')).toBe(false);
  });

  it.each([
    ['their own votes', FAULTY],
    ['a forged vote', ['n3']],
  ])('cannot start a view with an invented claim and %s', (_what, signers) => {
    const { cluster, rival } = afterFirstDecision();
    const claim = claimOf(rival, 3);
    const votes = signers.map((signer) => ({
      t: 'PREPARE' as const,
      signer,
      signature: cluster.signStatement(FAULTY.includes(signer) ? signer : 'n1', { t: 'PREPARE', ...claim }),
    }));
    offerView(cluster, [claim], [{ claim, votes }]);
    expect(cluster.detail('n4', 'active')).toBe(false);
  });

  it('cannot make n4 execute another batch by reporting that they have', () => {
    const { cluster, rival } = afterFirstDecision();
    const { genesis } = cluster.setup;
    const status = { ...cluster.sentBy('n4', 'STATUS')[0]!, executed: 1, chain: extendChain(genesis, rival.digest) };
    for (const id of FAULTY) send(cluster, id, 'n4', status);
    const proof = cluster.certificate({ t: 'CHECKPOINT', number: 0, digest: genesis }, []);
    send(cluster, 'n1', 'n4', { t: 'META-DATA', proof, first: 1, digests: [rival.digest] });
    const commit = cluster.certificate({ t: 'COMMIT' as const, ...claimOf(rival, 0) }, ['n1', 'n2', 'n3']);
    const signatures = commit.signatures.map((one) => ({ ...one, signature: commit.signatures[0]!.signature }));
    send(cluster, 'n1', 'n4', { t: 'META-DATA', proof, first: 1, digests: [], commits: [{ ...commit, signatures }] });
    send(cluster, 'n1', 'n4', { t: 'DATA', batches: [rival] });
    expect(cluster.values('n4')).toEqual([]);
  });

  it('leave proof of a fork, also after both honest members restart', () => {
    const { cluster, rival } = afterFirstDecision();
    offerView(cluster, []);
    send(cluster, 'n1', 'n4', cluster.prePrepare(4, 1, rival.bundles));
    vote(cluster, 'n4', 4, rival);
    expect(cluster.values('n4')).toEqual(['rival']);
    restart(cluster, 'n3', 'n4');
    cluster.passes = () => true;
    cluster.advance(20 * TIMEOUT);
    for (const id of ['n3', 'n4']) {
      const proven = cluster.host(id).evidence.filter(({ provable }) => provable);
      expect(new Set(proven.map(({ culprit }) => culprit))).toEqual(new Set(FAULTY));
    }
  });
});

describe('a batch that only one surviving replica has prepared', () => {
  /** Passes no COMMIT, PREPAREs only to `holder`, and nothing to `absent`. */
  function onlyTo(holder: NodeId, absent: NodeId): (flight: Flight) => boolean {
    return ({ to, message: { t } }) => to !== absent && t !== 'COMMIT' && (t !== 'PREPARE' || to === holder);
  }

  /** Drops the votes and NEW-VIEWs of earlier views, so that no further replica prepares the batch in those. */
  function nothingBefore(view: number): (flight: Flight) => boolean {
    return ({ message }) =>
      message.t === 'NEW-VIEW' ? message.newView.view >= view : !isVote(message) || message.view >= view;
  }

  /** Lets n3 prepare the batch, which n4 never sees, and crashes the primary. */
  function prepareAtN3(cluster: Cluster, beforeVotes: () => void = () => {}): void {
    cluster.passes = ({ to, message }) => to !== 'n4' && message.t !== 'PREPARE';
    cluster.decide('n2', 'x');
    cluster.crash('n1');
    beforeVotes();
    send(cluster, 'n2', 'n3', cluster.sentBy('n2', 'PREPARE')[0]!);
    expect(cluster.sentBy('n3', 'COMMIT')).not.toEqual([]);
  }

  function expectCarriedOver(cluster: Cluster, view: number): void {
    cluster.passes = nothingBefore(view);
    cluster.until(() => cluster.values('n4').length > 0);
    expect([cluster.detail('n4', 'view'), cluster.detail('n4', 'newViewRequests')]).toEqual([view, 1]);
  }

  it.each(['never', 'before it prepares', 'after it prepares'])('is proven if that replica restarts %s', (when) => {
    const cluster = new Cluster();
    prepareAtN3(cluster, () => when.startsWith('before') && restart(cluster, 'n3'));
    if (when.startsWith('after')) restart(cluster, 'n3');
    expectCarriedOver(cluster, 1);
    const [{ votes }] = cluster.sentBy('n2', 'NEW-VIEW')[0]!.newView.certificates as [PrepareCertificate];
    expect(cluster.sentBy('n3', 'PREPARED')).toHaveLength(1);
    expect(votes).toMatchObject([{ t: 'PRE-PREPARE', signer: 'n1' }]);
  });

  it('is proven although the first request for its certificate is lost', () => {
    const cluster = new Cluster();
    prepareAtN3(cluster);
    cluster.passes = (flight) => nothingBefore(1)(flight) && flight.message.t !== 'PROVE';
    cluster.until(() => cluster.sentBy('n2', 'PROVE').length > 0);
    expectCarriedOver(cluster, 1);
  });

  it('is proven again if it came from a NEW-VIEW', () => {
    const cluster = new Cluster();
    prepareAtN3(cluster);
    cluster.passes = onlyTo('n4', 'n1');
    cluster.until(() => cluster.sentBy('n4', 'COMMIT').length > 0);
    cluster.crash('n2');
    cluster.restart('n1');
    expectCarriedOver(cluster, 2);
    const { certificates } = cluster.sentBy('n3', 'NEW-VIEW').at(-1)!.newView;
    expect(certificates).toMatchObject([{ claim: { view: 1 }, votes: [{ t: 'PREPARE', signer: 'n2' }] }]);
  });

  it('is carried over without new messages at feature version 5', () => {
    const cluster = clusterAt(5);
    prepareAtN3(cluster);
    expectCarriedOver(cluster, 1);
    expect(cluster.sentBy('n2', 'PROVE')).toEqual([]);
    expect(cluster.sentBy('n2', 'PREPARE').filter(({ view }) => view === 1)).toEqual([]);
  });
});

it('an invented claim does not stop a correct primary from starting its view', () => {
  const cluster = new Cluster();
  cluster.crash('n1');
  const batch = makeBatch([cluster.request('n1', 1, 'x')]);
  for (const id of ['n2', 'n3', 'n4']) send(cluster, 'n1', id, { t: 'REQUEST', bundles: batch.bundles });
  send(cluster, 'n1', 'n3', cluster.prePrepare(0, 1, batch.bundles));
  const claims = [claimOf(batch, 0)];
  const change = cluster.viewChange('n1', 1, { prepared: claims, prePrepared: claims });
  send(cluster, 'n1', 'n2', { t: 'VIEW-CHANGE', change });
  expect([cluster.detail('n4', 'view'), cluster.values('n4')]).toEqual([1, ['x']]);
});

it('a primary that also sends a PREPARE counts once', () => {
  const cluster = new Cluster();
  cluster.crash('n1');
  const { bundles, digest } = makeBatch([cluster.request('n1', 1, 'x')]);
  send(cluster, 'n1', 'n3', { t: 'REQUEST', bundles });
  send(cluster, 'n1', 'n3', cluster.vote('PREPARE', 'n1', 0, 1, digest));
  send(cluster, 'n1', 'n3', cluster.prePrepare(0, 1, bundles));
  expect(cluster.sentBy('n3', 'COMMIT')).toEqual([]);
});

it.each([5, 6])(
  'at feature version %i, a replica catches up without votes from peers that have restarted',
  (version) => {
    const cluster = clusterAt(version);
    cluster.crash('n4');
    for (const text of ['a', 'b']) cluster.decide('n1', text);
    cluster.passes = ({ message }) => message.t !== 'COMMIT' && message.t !== 'PRE-PREPARE';
    restart(cluster, ...cluster.ids);
    cluster.until(() => cluster.values('n4').length === 2);
    expect(cluster.detail('n4', 'view')).toBe(0);
  },
);
