import { SUSPECT_PHI, type NodeId } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import plugin from '../src/index.ts';
import type { Message } from '../src/wire/messages.ts';
import { Cluster, TIMEOUT } from './cluster.ts';

let nextTicket = 1000;

/** Asks a replica to resign, without advancing time. Returns a function that reads the request's outcome. */
function resign(cluster: Cluster, id: NodeId, to: NodeId | null = null) {
  const ticket = nextTicket++;
  cluster.input(id, { t: 'transfer', ticket, to });
  cluster.settle();
  return () => cluster.host(id).outcomes.get(ticket);
}

function details(cluster: Cluster, key: string) {
  return cluster.ids.filter((id) => cluster.host(id).up).map((id) => cluster.detail(id, key));
}

function suspect(cluster: Cluster, node: NodeId, phi = SUSPECT_PHI): void {
  for (const { id, up } of cluster.hosts.values()) if (up) cluster.input(id, { t: 'suspicion', node, phi });
  cluster.settle();
}

describe('a primary that resigns', () => {
  it.each(['signatures', 'channel'])('is replaced without a timeout or a penalty, with %s', (authentication) => {
    const cluster = new Cluster(4, { authentication });
    cluster.decide('n3', 'x');
    expect(resign(cluster, 'n1')()?.kind).toBe('committed');
    expect(details(cluster, 'view')).toEqual([1, 1, 1, 1]);
    expect(details(cluster, 'failedViews')).toEqual([0, 0, 0, 0]);
    expect(cluster.ids.flatMap((id) => cluster.host(id).evidence)).toEqual([]);
    cluster.crash('n1');
    expect(cluster.decide('n3', 'y')?.kind).toBe('committed');
  });

  it('leaves the requests that it has not proposed to its successor', () => {
    const cluster = new Cluster();
    for (const id of cluster.ids) cluster.propose(id, id);
    expect(resign(cluster, 'n1')()?.kind).toBe('committed');
    expect(cluster.sentBy('n1', 'PRE-PREPARE')).toEqual([]);
    for (const id of cluster.ids) expect(cluster.values(id).toSorted()).toEqual(cluster.ids);
  });

  it('waits an eighth of the timeout for a batch in flight, which the next view then commits', () => {
    const cluster = new Cluster();
    cluster.passes = ({ message }) => message.t !== 'COMMIT' || message.view > 0;
    cluster.decide('n3', 'x');
    const outcome = resign(cluster, 'n1');
    cluster.advance(TIMEOUT / 8 - 1);
    expect(cluster.detail('n1', 'view')).toBe(0);
    cluster.advance(1);
    expect(outcome()?.kind).toBe('committed');
    for (const id of cluster.ids) expect(cluster.values(id)).toEqual(['x']);
  });

  it('keeps its request open until the next view has decided what is pending, for which its vote is needed', () => {
    const cluster = new Cluster();
    cluster.crash('n4');
    cluster.passes = ({ message }) => message.t !== 'PRE-PREPARE';
    cluster.propose('n3', 'x');
    const outcome = resign(cluster, 'n1');
    expect(details(cluster, 'active')).toEqual([true, true, true]);
    expect(outcome()).toBeUndefined();
    cluster.passes = () => true;
    cluster.until(() => outcome() !== undefined, TIMEOUT / 2);
    expect(outcome()?.kind).toBe('committed');
    expect(cluster.values('n3')).toEqual(['x']);
  });

  it('is followed at once by a backup that was verifying the NEW-VIEW when the first PRE-PREPARE arrived', () => {
    const cluster = new Cluster();
    cluster.propose('n3', 'x');
    cluster.input('n1', { t: 'transfer', ticket: nextTicket++, to: null });
    cluster.passes = ({ from, to, message }) =>
      !(to === 'n4' && message.t === 'NEW-VIEW') && !(from === 'n1' && message.t === 'PREPARE');
    cluster.settle();
    cluster.crash('n1');
    expect(cluster.values('n3')).toEqual([]);
    cluster.inject('n2', 'n4', cluster.sentBy('n2', 'NEW-VIEW')[0]!);
    cluster.settle();
    expect(cluster.values('n3')).toEqual(['x']);
  });

  it('reports an unknown outcome if no quorum follows, and is replaced once the others return', () => {
    const cluster = new Cluster();
    for (const id of ['n3', 'n4']) cluster.crash(id);
    const outcome = resign(cluster, 'n1');
    cluster.advance(TIMEOUT);
    expect(outcome()).toEqual({ kind: 'unknown' });
    cluster.restart('n3');
    cluster.settle();
    expect(cluster.decide('n3', 'x')?.kind).toBe('committed');
  });

  it('starts its view first if it is asked during the view change', () => {
    const cluster = new Cluster(7);
    cluster.passes = ({ to, from }) => to !== 'n2' || from === 'n1';
    resign(cluster, 'n1');
    expect(cluster.host('n2').mechanism.status()).toMatchObject({ role: 'primary', ready: false });
    const outcome = resign(cluster, 'n2');
    cluster.passes = () => true;
    cluster.until(() => outcome() !== undefined, TIMEOUT / 2);
    expect(outcome()?.kind).toBe('committed');
    expect(new Set(details(cluster, 'view'))).toEqual(new Set([2]));
  });

  it('is refused on a backup, with a named successor, and while another request is open', () => {
    const cluster = new Cluster();
    expect(resign(cluster, 'n2')()).toMatchObject({ reason: 'not-leader', hint: 'n1' });
    expect(resign(cluster, 'n1', 'n3')()).toMatchObject({ reason: 'unsupported' });
    expect(details(cluster, 'view')).toEqual([0, 0, 0, 0]);
    cluster.passes = () => false;
    resign(cluster, 'n1');
    expect(resign(cluster, 'n1')()).toMatchObject({ reason: 'overloaded' });
  });

  it("does not declare the `transfer` capability, which would make a host postpone the primary's snapshots", () => {
    expect(plugin.descriptor.capabilities).toMatchObject({ resign: true });
    expect(plugin.descriptor.capabilities).not.toHaveProperty('transfer');
  });
});

describe('a next primary that is down', () => {
  function withoutSuccessor(): Cluster {
    const cluster = new Cluster(7);
    cluster.crash('n2');
    cluster.propose('n5', 'x');
    return cluster;
  }

  it.each(['before', 'after'])('is skipped at once if it is suspected %s the handover', (when) => {
    const cluster = withoutSuccessor();
    if (when === 'before')
      for (const id of cluster.ids) cluster.input(id, { t: 'suspicion', node: 'n2', phi: SUSPECT_PHI });
    const outcome = resign(cluster, 'n1');
    if (when === 'after') suspect(cluster, 'n2');
    expect(cluster.values('n5')).toEqual(['x']);
    expect(outcome()?.kind).toBe('committed');
  });

  it('gets the whole timeout, not doubled, once the suspicion is withdrawn', () => {
    const cluster = withoutSuccessor();
    suspect(cluster, 'n2');
    suspect(cluster, 'n2', 0);
    resign(cluster, 'n1');
    cluster.advance(TIMEOUT - 1);
    expect(cluster.detail('n5', 'view')).toBe(1);
    cluster.advance(1);
    expect(cluster.values('n5')).toEqual(['x']);
  });
});

describe('a VIEW-CHANGE', () => {
  function viewsAfter(cluster: Cluster, from: NodeId, message: Message, targets = ['n2', 'n3', 'n4']) {
    for (const to of targets) if (to !== from) cluster.inject(from, to, message);
    cluster.settle();
    return details(cluster, 'view');
  }

  it('of a backup does not start a view change', () => {
    const cluster = new Cluster();
    const change = cluster.viewChange('n2', 1);
    expect(viewsAfter(cluster, 'n2', { t: 'VIEW-CHANGE', change })).toEqual([0, 0, 0, 0]);
  });

  it('forged by a backup in the name of the primary does not start a view change', () => {
    const cluster = new Cluster();
    const genuine = cluster.viewChange('n1', 1);
    const change = { ...genuine, signature: cluster.sign('n2', genuine.payload) };
    expect(viewsAfter(cluster, 'n2', { t: 'VIEW-CHANGE', change })).toEqual([0, 0, 0, 0]);
  });

  it('that is replayed when its sender is the primary again does not start a view change', () => {
    const cluster = new Cluster();
    for (const id of cluster.ids) resign(cluster, id);
    expect(viewsAfter(cluster, 'n2', cluster.sentBy('n1', 'VIEW-CHANGE')[0]!)).toEqual([4, 4, 4, 4]);
  });

  it('of a Byzantine primary can neither choose the successor nor split the backups', () => {
    const cluster = new Cluster();
    cluster.crash('n1');
    const change = cluster.viewChange('n1', 4);
    expect(viewsAfter(cluster, 'n1', { t: 'VIEW-CHANGE', change }, ['n3'])).toEqual([1, 1, 1]);
    expect(cluster.decide('n3', 'x')?.kind).toBe('committed');
  });
});

it('a batch whose PRE-PREPARE is resent after its COMMITs is executed when it arrives', () => {
  const cluster = new Cluster();
  cluster.passes = ({ to, message }) => to !== 'n4' || (message.t !== 'PRE-PREPARE' && message.t !== 'DATA');
  cluster.decide('n3', 'x');
  expect(cluster.values('n4')).toEqual([]);
  cluster.inject('n1', 'n4', cluster.sentBy('n1', 'PRE-PREPARE')[0]!);
  cluster.settle();
  expect(cluster.values('n4')).toEqual(['x']);
});

function permutations(ids: readonly NodeId[]): NodeId[][] {
  if (ids.length === 0) return [[]];
  return ids.flatMap((first) => permutations(ids.filter((id) => id !== first)).map((rest) => [first, ...rest]));
}

it('a rolling restart in any order needs no view-change timeout', () => {
  for (const order of permutations(['n1', 'n2', 'n3', 'n4'])) {
    const cluster = new Cluster();
    for (const id of order) {
      if (cluster.host(id).mechanism.status().leader === id) resign(cluster, id);
      cluster.crash(id);
      const other = order.find((one) => one !== id)!;
      expect(cluster.decide(other, id)?.kind, `${id} in ${order.join()}`).toBe('committed');
      cluster.restart(id);
      cluster.until(() => cluster.values(id).includes(id), TIMEOUT / 2);
    }
    for (const id of order) expect(cluster.values(id)).toEqual(order);
  }
});
