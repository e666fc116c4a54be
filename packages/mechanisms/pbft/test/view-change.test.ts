// @module-tag slow
import { describe, expect, it } from 'vitest';
import { makeBatch } from '../src/wire/batch.ts';
import type { Claim } from '../src/wire/statements.ts';
import type { NewView } from '../src/views/view-change.ts';
import { Cluster, TIMEOUT, type Flight } from './cluster.ts';

const isPhase = ({ message }: Flight, ...names: string[]): boolean => names.includes(message.t);

describe('a primary that fails', () => {
  it('is replaced by the next one, and pending requests are decided', () => {
    const cluster = new Cluster();
    cluster.crash('n1');
    const ticket = cluster.propose('n3', 'x');
    cluster.settle();
    cluster.advance(TIMEOUT - 10_000);
    expect(cluster.detail('n3', 'active')).toBe(true);
    cluster.advance(20_000);
    for (const id of ['n2', 'n3', 'n4']) {
      expect(cluster.detail(id, 'view')).toBe(1);
      expect(cluster.values(id)).toEqual(['x']);
    }
    expect(cluster.host('n3').outcomes.get(ticket)?.kind).toBe('committed');
    expect(cluster.host('n2').mechanism.status()).toMatchObject({ role: 'primary', leader: 'n2', term: 1 });
  });

  it('doubles the timeout for each successor that also fails, until one decides', () => {
    const cluster = new Cluster(7, { heartbeatMs: 100 });
    for (const id of ['n1', 'n2']) cluster.crash(id);
    const lost = new Set(['n3', 'n4']);
    cluster.passes = ({ from, message }) => !(lost.has(from) && message.t === 'NEW-VIEW');
    cluster.propose('n7', 'x');
    const entered = [0, 1, 2, 3, 4].map((view) => {
      cluster.until(() => Number(cluster.detail('n7', 'view')) >= view);
      return cluster.now;
    });
    const waits = [1, 2, 3].map((view) => entered[view + 1]! - entered[view]!);
    for (const [i, factor] of [2, 4, 8].entries()) {
      expect(waits[i]! / TIMEOUT).toBeGreaterThanOrEqual(factor);
      expect(waits[i]! / TIMEOUT).toBeLessThan(factor * 1.25);
    }
    cluster.until(() => cluster.values('n7').length === 1);
    expect(cluster.detail('n7', 'failedViews')).toBe(0);
  });

  it('preserves prepared requests in the new view, so a commit at one replica is a commit at all', () => {
    const cluster = new Cluster();
    // only n4 sees the commits of the others
    cluster.passes = ({ to, message }) => message.t !== 'COMMIT' || to === 'n4';
    cluster.propose('n1', 'x');
    cluster.settle();
    expect(cluster.ids.map((id) => cluster.values(id).length)).toEqual([0, 0, 0, 1]);
    for (const id of ['n1', 'n4']) cluster.crash(id);
    cluster.restart('n1');
    cluster.passes = ({ message }) => !('view' in message && message.view === 0 && message.t === 'COMMIT');
    cluster.propose('n2', 'y');
    cluster.until(() => cluster.values('n2').length === 2);
    expect(cluster.values('n2')).toEqual(['x', 'y']);
    expect(cluster.values('n3')).toEqual(['x', 'y']);
    expect(cluster.sentBy('n2', 'NEW-VIEW').length).toBeGreaterThan(0);
  });

  it('starts the new view only once the new primary has fetched its batches', () => {
    const cluster = new Cluster();
    // all but n2 have prepared 'x', and n2 has never seen it
    const isBody = ({ to, message }: Flight): boolean => to === 'n2' && ['REQUEST', 'DATA'].includes(message.t);
    cluster.passes = (flight) => flight.message.t !== 'COMMIT' && !isBody(flight);
    cluster.propose('n1', 'x');
    cluster.settle();
    cluster.crash('n1');
    cluster.passes = (flight) => !isBody(flight);
    cluster.advance(1.5 * TIMEOUT);
    expect(cluster.detail('n2', 'view')).toBe(1);
    expect(cluster.sentBy('n2', 'FETCH').length).toBeGreaterThan(0);
    expect(cluster.sentBy('n2', 'NEW-VIEW')).toEqual([]);
    cluster.passes = () => true;
    cluster.until(() => cluster.values('n2').length === 1, TIMEOUT);
    expect(cluster.detail('n2', 'view')).toBe(1);
  });

  it('fills sequence numbers that cannot have committed with null requests', () => {
    const cluster = new Cluster(4, { maxPipeline: 8 });
    // number 1 gets nowhere, number 2 is prepared everywhere
    cluster.passes = ({ message }) =>
      !(isPhase({ message } as Flight, 'PRE-PREPARE', 'PREPARE') && 'number' in message && message.number === 1) &&
      message.t !== 'COMMIT';
    cluster.propose('n1', 'one');
    cluster.settle();
    cluster.propose('n1', 'two');
    cluster.settle();
    cluster.passes = ({ from }) => from !== 'n1';
    cluster.until(() => cluster.values('n3').length === 2);
    expect(cluster.values('n3')).toEqual(['two', 'one']); // number 1 is null, 'one' comes again at number 3
    expect(cluster.detail('n3', 'executed')).toBe(3);
  });

  it('a single suspecting replica causes no view change and keeps executing commits', () => {
    const cluster = new Cluster();
    cluster.passes = ({ to, message }) => !(to === 'n4' && isPhase({ message } as Flight, 'PRE-PREPARE'));
    cluster.propose('n4', 'x');
    cluster.settle();
    cluster.passes = ({ to }) => to !== 'n4';
    cluster.propose('n4', 'y');
    cluster.advance(3 * TIMEOUT);
    expect(cluster.detail('n4', 'complaint')).toBe('timeout');
    cluster.passes = () => true;
    cluster.propose('n2', 'z');
    cluster.advance(TIMEOUT / 2);
    expect(cluster.detail('n1', 'view')).toBe(0);
    expect(cluster.detail('n4', 'view')).toBe(0);
    expect(cluster.values('n4').sort()).toEqual(['x', 'y', 'z']);
  });

  it('replicas join a view change that more than a third request, before their own timeout', () => {
    const cluster = new Cluster();
    cluster.propose('n1', 'x');
    cluster.settle();
    for (const id of ['n3', 'n4']) {
      const change = cluster.viewChange(id, 5);
      for (const to of ['n1', 'n2']) cluster.inject(id, to, { t: 'VIEW-CHANGE', change });
    }
    cluster.settle();
    expect(cluster.detail('n1', 'view')).toBe(5);
    expect(cluster.detail('n1', 'active')).toBe(true); // n2, primary of view 5, has opened it
  });

  it('a slow primary is replaced, though it is never silent for long', () => {
    const cluster = new Cluster(4, { viewChangeTimeoutMs: 400, slowPrimaryFactor: 2, retransmitMs: 200 });
    const late: Flight[] = [];
    let slow = false;
    cluster.passes = (flight) => {
      if (!slow || flight.from !== 'n1' || flight.message.t !== 'PRE-PREPARE') return true;
      late.push(flight);
      return false;
    };
    const run = (rounds: number): void => {
      for (let i = 0; i < rounds && cluster.detail('n2', 'view') === 0; i++) {
        cluster.propose('n2', `v${i}`);
        cluster.advance(slow ? 300_000 : 10_000);
        for (const { to, message } of late.splice(0)) cluster.inject('n1', to, message);
        cluster.settle();
      }
    };
    run(60);
    expect(cluster.detail('n2', 'view')).toBe(0);
    slow = true;
    run(40);
    expect(cluster.detail('n2', 'view')).toBe(1);
    expect(cluster.detail('n3', 'view')).toBe(1);
  });

  it('a primary that starves one member is replaced, however well it serves the others', () => {
    const cluster = new Cluster(4, { retransmitMs: 5 });
    const late: Flight[] = [];
    const isStarved = ({ to, message }: Flight): boolean =>
      to === 'n1' && message.t === 'REQUEST' && message.bundles.some(({ origin }) => origin === 'n2');
    cluster.passes = (flight) => !isStarved(flight) || late.push(flight) === 0;
    for (let i = 0; i < 20 && cluster.detail('n3', 'view') === 0; i++) {
      cluster.propose('n2', `starved ${i}`);
      for (let j = 0; j < 9; j++) {
        cluster.propose('n3', `served ${i} ${j}`);
        cluster.advance(TIMEOUT / 10);
      }
      for (const { from, to, message } of late.splice(0)) cluster.inject(from, to, message);
      cluster.settle();
    }
    expect(cluster.detail('n3', 'view')).toBe(1);
  });

  it('an honest primary is not blamed for requests that a member withholds from it', () => {
    const cluster = new Cluster(4, { maxBatch: 1 });
    for (let i = 0; i < 40; i++) {
      cluster.propose('n3', 'served');
      cluster.advance(TIMEOUT / 20);
    }
    cluster.passes = ({ from, to }) => from !== 'n1' && to !== 'n1'; // a view change: now good service is expected
    cluster.propose('n3', 'served');
    cluster.advance(2 * TIMEOUT);
    cluster.passes = () => true;
    cluster.crash('n4');
    for (let i = 0; i < 200; i++) {
      // Newer ones with lower numbers, so that the first in line is never old.
      for (const to of ['n1', 'n3'])
        cluster.inject('n4', to, { t: 'REQUEST', bundles: [cluster.request('n4', 300 - i, 'withheld')] });
      cluster.advance(TIMEOUT / 20);
    }
    for (const id of ['n2', 'n3']) expect(cluster.detail(id, 'view')).toBe(1);
  });

  it('successive honest primaries are not blamed for bursts that a member withholds from them', () => {
    const cluster = new Cluster(4, { viewChangeTimeoutMs: 2000, retransmitMs: 250 });
    const viewOf = () => Number(cluster.detail('n2', 'view'));
    const serve = (seconds: number, each = () => {}): void => {
      for (const end = cluster.now + seconds * 1_000_000; cluster.now < end; cluster.advance(50_000)) {
        for (const id of ['n1', 'n2', 'n3']) cluster.propose(id, 'served');
        each();
      }
    };
    serve(2);
    cluster.passes = ({ from, to }) => from !== 'n1' && to !== 'n1'; // a view change: now good service is expected
    serve(3);
    cluster.passes = () => true;
    serve(2);
    const view = viewOf();
    expect(view).toBeGreaterThan(0);
    let number = 0;
    serve(8, () => {
      if (cluster.host('n2').delivered.filter(({ proposer }) => proposer === 'n4').length < number) return;
      const bundles = Array.from({ length: 30 }, () => cluster.request('n4', ++number, 'withheld'));
      const primary = cluster.ids[viewOf() % 4];
      for (const to of ['n1', 'n2', 'n3']) if (to !== primary) cluster.inject('n4', to, { t: 'REQUEST', bundles });
    });
    expect(number).toBeGreaterThan(30);
    expect(viewOf()).toBe(view);
  });

  it('an honest primary is kept under steady load with requests always in flight', () => {
    const cluster = new Cluster();
    const late: Flight[] = [];
    cluster.passes = (flight) => late.push(flight) === 0; // every message takes a round
    for (let i = 0; i < 60; i++) {
      cluster.propose('n2', `v${i}`);
      cluster.advance(TIMEOUT / 20);
      for (const { from, to, message } of late.splice(0)) cluster.inject(from, to, message);
    }
    expect(cluster.values('n3').length).toBeGreaterThan(50);
    for (const id of cluster.ids) expect(cluster.detail(id, 'view')).toBe(0);
  });
});

function claim(number: number, view: number, text: string, cluster: Cluster): Claim {
  const { digest, key } = makeBatch([cluster.request('n4', number, text)]);
  return { number, view, digest, key };
}

describe('a NEW-VIEW', () => {
  const enter = (cluster: Cluster, newView: NewView): boolean => {
    cluster.inject('n2', 'n3', { t: 'NEW-VIEW', newView });
    cluster.settle();
    return cluster.detail('n3', 'view') === 1 && cluster.detail('n3', 'active') === true;
  };

  it('is accepted when more than two thirds want the view and its primary signed it', () => {
    const cluster = new Cluster();
    expect(enter(cluster, cluster.newView('n2', 1, ['n1', 'n2', 'n4']))).toBe(true);
  });

  it.each([
    ['too few view changes', (c: Cluster) => c.newView('n2', 1, ['n1', 'n4'])],
    ['the wrong signer', (c: Cluster) => c.newView('n4', 1, ['n1', 'n2', 'n4'])],
    [
      'a view change that its sender did not sign',
      (c: Cluster) => {
        const forged = { ...c.viewChange('n1', 1), signature: new Uint8Array(32) };
        return c.newView('n2', 1, [forged, 'n2', 'n4']);
      },
    ],
    [
      'an uncertified checkpoint',
      (c: Cluster) => {
        const statement = { t: 'CHECKPOINT' as const, number: 4, digest: new Uint8Array(32) };
        const stable = c.certificate(statement, ['n4', 'n4', 'n4']);
        const proof = {
          ...stable,
          signatures: ['n1', 'n2', 'n4'].map((signer) => ({ signer, signature: stable.signatures[0]!.signature })),
        };
        return c.newView('n2', 1, [c.viewChange('n4', 1, { stable: proof }), 'n1', 'n2']);
      },
    ],
  ])('is refused with %s', (_what, make) => {
    const cluster = new Cluster();
    expect(enter(cluster, make(cluster))).toBe(false);
  });

  it('uses no more VIEW-CHANGEs than necessary, which excludes padded Byzantine ones', () => {
    const cluster = new Cluster();
    cluster.crash('n4');
    const prepared = Array.from({ length: 12 }, (_, i) => claim(i + 1, 0, 'invented', cluster));
    const change = cluster.viewChange('n4', 1, { prepared, prePrepared: prepared });
    cluster.inject('n4', 'n2', { t: 'VIEW-CHANGE', change });
    cluster.passes = ({ message }) => message.t !== 'PRE-PREPARE';
    cluster.propose('n3', 'x');
    cluster.until(() => cluster.sentBy('n2', 'NEW-VIEW').length > 0);
    const { changes } = cluster.sentBy('n2', 'NEW-VIEW')[0]!.newView;
    expect(changes.map(({ sender }) => sender).sort()).toEqual(['n1', 'n2', 'n3']);
  });

  it('prevents its primary from reassigning sequence numbers that the view changes determine', () => {
    const cluster = new Cluster();
    const known = claim(1, 0, 'prepared', cluster);
    const claims = { prepared: [known], prePrepared: [known] };
    const changes = ['n1', 'n2', 'n4'].map((id) => cluster.viewChange(id, 1, claims));
    expect(enter(cluster, cluster.newView('n2', 1, changes))).toBe(true);
    const other = cluster.request('n2', 1, 'other');
    cluster.inject('n2', 'n3', { t: 'REQUEST', bundles: [other] });
    cluster.inject('n2', 'n3', cluster.prePrepare(1, 1, [other]));
    cluster.settle();
    expect(cluster.sentBy('n3', 'PREPARE')).toEqual([]);
    const body = makeBatch([cluster.request('n4', 1, 'prepared')]);
    cluster.advance(30_000);
    // From whomever it asked; from the others it takes nothing.
    for (const peer of ['n1', 'n2', 'n4']) cluster.inject(peer, 'n3', { t: 'DATA', batches: [body] });
    cluster.settle();
    const output = cluster.sentBy('n3', 'PREPARE').find(({ number }) => number === 1);
    expect(Buffer.compare(output!.digest, known.digest)).toBe(0);
  });
});
