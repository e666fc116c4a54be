import type { NodeId } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { encodeMessage, type StatusReport } from '../src/wire/messages.ts';
import { Cluster, TIMEOUT } from './cluster.ts';

function views(cluster: Cluster): number[] {
  return cluster.ids.filter((id) => cluster.host(id).up).map((id) => Number(cluster.detail(id, 'view')));
}

function isReady(cluster: Cluster, id: NodeId): boolean {
  return cluster.host(id).mechanism.status().ready;
}

/** Cuts a replica off with a pending request until it has timed out. The caller restores the network. */
function timeOutAlone(cluster: Cluster, id: NodeId): void {
  cluster.passes = ({ from, to }) => from !== id && to !== id;
  cluster.propose(id, `pending at ${id}`);
  cluster.advance(3 * TIMEOUT);
}

function reconnect(cluster: Cluster): void {
  cluster.passes = () => true;
  cluster.advance(TIMEOUT / 2);
}

/** Restarts a replica with the record that PBFT 1.0.1 stores when it starts a view change alone. */
function restartInViewChange(cluster: Cluster, id: NodeId): void {
  const view = Number(cluster.detail(id, 'view')) + 1;
  cluster.crash(id);
  cluster.host(id).image.set('view', Uint8Array.of(view, 0, 1));
  cluster.restart(id);
  cluster.settle();
}

function complaint(cluster: Cluster, view: number): StatusReport {
  const progress = { stable: 0, executed: 0, chain: cluster.setup.genesis, changes: [], slots: new Uint8Array(2) };
  return { t: 'STATUS', view, active: true, complains: true, ...progress };
}

describe('a replica that times out alone', () => {
  it.each(['n1', 'n3'])('is unready meanwhile, and then votes again in the same view (%s)', (id) => {
    const cluster = new Cluster();
    timeOutAlone(cluster, id);
    expect(isReady(cluster, id)).toBe(false);
    reconnect(cluster);
    expect(isReady(cluster, id)).toBe(true);
    cluster.crash('n4');
    expect(cluster.decide('n2', 'x')?.kind).toBe('committed');
    expect(views(cluster)).toEqual([0, 0, 0]);
  });

  it('sends no VIEW-CHANGE on the word of a peer whose complaint has expired', () => {
    const cluster = new Cluster();
    cluster.inject('n4', 'n3', complaint(cluster, 0));
    timeOutAlone(cluster, 'n3');
    expect(cluster.sentBy('n3', 'VIEW-CHANGE')).toEqual([]);
  });

  it('sends no VIEW-CHANGE on the word of a peer that has withdrawn its complaint or means another view', () => {
    const cluster = new Cluster();
    cluster.passes = ({ from, to }) => from !== 'n3' && to !== 'n3';
    cluster.propose('n3', 'x');
    cluster.advance(0.9 * TIMEOUT);
    cluster.inject('n4', 'n3', complaint(cluster, 0));
    cluster.inject('n4', 'n3', { ...complaint(cluster, 0), complains: false });
    cluster.inject('n2', 'n3', complaint(cluster, 1));
    cluster.advance(TIMEOUT);
    expect(cluster.detail('n3', 'complaint')).toBe('timeout');
    expect(cluster.sentBy('n3', 'VIEW-CHANGE')).toEqual([]);
  });

  it('enters the view whose NEW-VIEW it missed instead of moving past it', () => {
    const cluster = new Cluster();
    cluster.passes = ({ to, message }) => to !== 'n4' || message.t !== 'NEW-VIEW';
    cluster.input('n1', { t: 'transfer', ticket: 1000, to: null });
    cluster.advance(4 * TIMEOUT);
    expect(isReady(cluster, 'n4')).toBe(false);
    reconnect(cluster);
    expect(isReady(cluster, 'n4')).toBe(true);
    expect(views(cluster)).toEqual([1, 1, 1, 1]);
  });

  it('shows the others a request that the primary ignores, so that they time out too', () => {
    const cluster = new Cluster();
    cluster.crash('n1');
    cluster.inject('n1', 'n3', { t: 'REQUEST', bundles: [cluster.request('n1', 1, 'x')] });
    cluster.advance(3 * TIMEOUT);
    expect(cluster.values('n3')).toEqual(['x']);
  });

  it('follows a peer that left because of its complaint, although it has withdrawn the complaint', () => {
    const cluster = new Cluster();
    timeOutAlone(cluster, 'n3');
    reconnect(cluster);
    restartInViewChange(cluster, 'n4');
    expect(views(cluster)).toEqual([1, 1, 1, 1]);
  });

  it('stops calling the primary slow once the others have long disagreed', () => {
    const cluster = new Cluster();
    timeOutAlone(cluster, 'n3');
    reconnect(cluster);
    expect(cluster.detail('n3', 'complaint')).toBe('slow');
    cluster.advance(8 * TIMEOUT);
    expect(cluster.detail('n3', 'complaint')).toBe('');
  });
});

describe('a replica that has left its view alone', () => {
  it.each([4, 7])('never votes in that view again, and the others follow it to the next (%i members)', (size) => {
    const cluster = new Cluster(size);
    cluster.decide('n2', 'before');
    restartInViewChange(cluster, 'n3');
    cluster.sent = [];
    expect(cluster.decide('n2', 'meanwhile')?.kind).toBe('committed');
    expect(cluster.values('n3')).toEqual(['before', 'meanwhile']);
    expect([...cluster.sentBy('n3', 'PREPARE'), ...cluster.sentBy('n3', 'COMMIT')]).toEqual([]);
    expect(isReady(cluster, 'n3')).toBe(false);
    cluster.advance(3 * TIMEOUT);
    expect(isReady(cluster, 'n3')).toBe(true);
    for (const id of cluster.ids.slice(-(size - 1) / 3)) cluster.crash(id);
    expect(cluster.decide('n2', 'after')?.kind).toBe('committed');
    expect(new Set(views(cluster))).toEqual(new Set([1]));
  });

  it('is followed in an idle cluster that missed its VIEW-CHANGE', () => {
    const cluster = new Cluster();
    cluster.passes = () => false;
    restartInViewChange(cluster, 'n3');
    reconnect(cluster);
    cluster.advance(3 * TIMEOUT);
    expect(isReady(cluster, 'n3')).toBe(true);
  });

  it('is followed a second time after a backoff, which does not delay another member', () => {
    const cluster = new Cluster();
    restartInViewChange(cluster, 'n4');
    cluster.advance(3 * TIMEOUT);
    restartInViewChange(cluster, 'n1');
    cluster.advance(3 * TIMEOUT);
    expect(views(cluster)).toEqual([2, 2, 2, 2]);
    restartInViewChange(cluster, 'n4');
    cluster.advance(30 * TIMEOUT);
    expect(views(cluster)).toEqual([2, 2, 2, 3]);
    cluster.advance(2 * TIMEOUT);
    expect(isReady(cluster, 'n4')).toBe(true);
  });
});

describe('a faulty backup', () => {
  /** Lets n4 ask for the next view once per timeout. The views in which it is the primary end at its first request. */
  function demandViewChanges(cluster: Cluster, timeouts: number, targets: (view: number) => readonly NodeId[]): void {
    for (let i = 0; i < timeouts; i++) {
      const view = Number(cluster.detail('n1', 'view'));
      const change = cluster.viewChange('n4', view + 1);
      for (const to of targets(view)) cluster.inject('n4', to, { t: 'VIEW-CHANGE', change });
      cluster.advance(TIMEOUT, TIMEOUT / 2);
    }
  }

  const HONEST = ['n1', 'n2', 'n3'];

  it.each([
    ['all replicas', () => HONEST],
    ['another replica each time', (view: number) => [HONEST[view % 3]!]],
  ])('that asks %s for view changes gets them with an exponential backoff', (_, targets) => {
    const cluster = new Cluster();
    cluster.crash('n4');
    demandViewChanges(cluster, 32, targets);
    expect(views(cluster)).toEqual([1, 1, 1]);
    demandViewChanges(cluster, 256, targets);
    expect(views(cluster)).toEqual([2, 2, 2]);
  });

  it('does not escape the backoff when the others restart', () => {
    const cluster = new Cluster();
    cluster.crash('n4');
    demandViewChanges(cluster, 4, () => HONEST);
    for (const id of HONEST) {
      cluster.crash(id);
      cluster.restart(id);
    }
    demandViewChanges(cluster, 30, () => HONEST);
    expect(views(cluster)).toEqual([1, 1, 1]);
  });

  it('causes no view change with complaints, or by asking for a distant view', () => {
    const cluster = new Cluster();
    cluster.crash('n4');
    for (let i = 0; i < 20; i++) {
      for (const to of HONEST) {
        cluster.inject('n4', to, complaint(cluster, 0));
        cluster.inject('n4', to, { t: 'VIEW-CHANGE', change: cluster.viewChange('n4', 9) });
      }
      cluster.propose('n2', `v${i}`);
      cluster.advance(TIMEOUT / 2);
    }
    expect(views(cluster)).toEqual([0, 0, 0]);
  });
});

describe('beside PBFT 1.0.1', () => {
  it('a complaint changes only a bit of the STATUS that the older replica ignores', () => {
    const cluster = new Cluster();
    const status = { ...complaint(cluster, 0), slots: Uint8Array.of(7, 1) };
    const plain = encodeMessage({ ...status, complains: false }, cluster.setup.shape);
    expect([...encodeMessage(status, cluster.setup.shape)]).toEqual([...plain.subarray(0, -2), 0x87, 1]);
  });

  it('a VIEW-CHANGE counts as a complaint', () => {
    const cluster = new Cluster();
    timeOutAlone(cluster, 'n3');
    cluster.inject('n4', 'n3', { t: 'VIEW-CHANGE', change: cluster.viewChange('n4', 1) });
    cluster.settle();
    expect(cluster.sentBy('n3', 'VIEW-CHANGE')[0]?.change).toMatchObject({ sender: 'n3', view: 1 });
  });
});
