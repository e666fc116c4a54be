import { SUSPECT_PHI, type NodeId } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { Cluster, TIMEOUT } from './cluster.ts';

function suspect(cluster: Cluster, node: NodeId, by: readonly NodeId[], phi = SUSPECT_PHI): void {
  for (const id of by) cluster.input(id, { t: 'suspicion', node, phi });
  cluster.settle();
}

function killPrimary(cluster: Cluster): void {
  cluster.crash('n1');
  cluster.sent = [];
  suspect(cluster, 'n1', ['n2', 'n3', 'n4']);
}

describe('an unreachable primary', () => {
  it('is replaced before a request arrives, without doubling the timeout', () => {
    const cluster = new Cluster();
    killPrimary(cluster);
    expect(cluster.host('n3').mechanism.status()).toMatchObject({ leader: 'n2', detail: { failedViews: 0 } });
    expect(cluster.decide('n3', 'x')?.kind).toBe('committed');
  });

  it('keeps its view if a Byzantine backup joins the complaint of one that has lost its connection', () => {
    const cluster = new Cluster();
    cluster.crash('n4');
    suspect(cluster, 'n1', ['n3']);
    const complaint = cluster.sentBy('n3', 'STATUS').at(-1)!;
    expect(complaint.complains).toBe(true);
    for (const to of ['n1', 'n2', 'n3']) {
      cluster.inject('n4', to, complaint);
      cluster.inject('n4', to, { t: 'VIEW-CHANGE', change: cluster.viewChange('n4', 1) });
    }
    cluster.advance(TIMEOUT);
    suspect(cluster, 'n1', ['n3'], 0);
    expect(cluster.decide('n3', 'x')?.kind).toBe('committed');
    expect(['n1', 'n2', 'n3'].map((id) => cluster.detail(id, 'view'))).toEqual([0, 0, 0]);
  });
});

describe('a new view', () => {
  const prepared = (cluster: Cluster, id: NodeId) => new Set(cluster.sentBy(id, 'PREPARE').map(({ number }) => number));

  it('does not repeat the votes on batches that every replica has executed', () => {
    const cluster = new Cluster();
    for (const text of ['x', 'y', 'z']) cluster.decide('n3', text);
    killPrimary(cluster);
    cluster.decide('n3', 'next');
    expect(cluster.detail('n3', 'newViewRequests')).toBe(3);
    expect(prepared(cluster, 'n3')).toEqual(new Set([4]));
  });

  it.each(['n2', 'n4'])('repeats at once the votes that %s missed', (lagging) => {
    const cluster = new Cluster();
    cluster.decide('n3', 'x');
    cluster.passes = ({ to, message }) => {
      const helpsToCatchUp = message.t === 'META-DATA' || (message.t === 'COMMIT' && message.view === 0);
      return to !== lagging || !helpsToCatchUp;
    };
    for (const text of ['y', 'z']) cluster.decide('n3', text);
    expect(cluster.values(lagging)).toEqual(['x']);
    killPrimary(cluster);
    expect(cluster.values(lagging)).toEqual(['x', 'y', 'z']);
    expect(prepared(cluster, 'n3')).toEqual(new Set([2, 3]));
  });
});
