import { describe, expect, it } from 'vitest';
import { Cluster, TIMEOUT } from './cluster.ts';

describe('a restart', () => {
  it('restores the log, the view and the P and Q sets', () => {
    const cluster = new Cluster();
    for (let i = 0; i < 6; i++) cluster.decide('n2', `v${i}`);
    cluster.crash('n3');
    cluster.restart('n3', 2);
    cluster.settle();
    expect(cluster.values('n3').slice(6)).toEqual(['v2', 'v3', 'v4', 'v5']); // what the application had not kept
    expect(cluster.detail('n3', 'stable')).toBe(4);
    cluster.decide('n3', 'after');
    expect(cluster.values('n3').at(-1)).toBe('after');
  });

  it('of all replicas at once loses nothing that was acknowledged', () => {
    const cluster = new Cluster();
    for (let i = 0; i < 6; i++) cluster.decide('n2', `v${i}`);
    for (const id of cluster.ids) cluster.crash(id);
    for (const id of cluster.ids) cluster.restart(id, 0);
    cluster.settle();
    cluster.advance(TIMEOUT);
    const expected = ['v0', 'v1', 'v2', 'v3', 'v4', 'v5'];
    for (const id of cluster.ids) expect(cluster.values(id).slice(6)).toEqual(expected);
    expect(cluster.decide('n4', 'x')?.kind).toBe('committed');
  });

  it('of the primary repeats its statements and assigns no sequence number twice', () => {
    const cluster = new Cluster();
    cluster.passes = ({ message }) => message.t !== 'PREPARE';
    cluster.propose('n1', 'x');
    cluster.settle();
    const first = cluster.sentBy('n1', 'PRE-PREPARE')[0]!;
    cluster.crash('n1');
    cluster.passes = () => true;
    cluster.restart('n1');
    cluster.settle();
    cluster.propose('n1', 'y');
    cluster.settle();
    cluster.advance(TIMEOUT / 2);
    const digests = cluster.sentBy('n1', 'PRE-PREPARE').filter(({ number }) => number === 1);
    for (const { digest } of digests) expect(Buffer.compare(digest, first.digest)).toBe(0);
    expect(cluster.values('n1')).toEqual(['x', 'y']);
    expect(cluster.detail('n1', 'view')).toBe(0);
  });

  it('a statement that was not fsynced was never sent', () => {
    const cluster = new Cluster();
    cluster.flushes = (id) => id !== 'n2';
    cluster.propose('n1', 'x');
    cluster.settle();
    cluster.crash('n2');
    expect([...cluster.sentBy('n2', 'PREPARE'), ...cluster.sentBy('n2', 'COMMIT')]).toEqual([]);
    cluster.flushes = () => true;
    cluster.restart('n2');
    cluster.settle();
    cluster.advance(1_200_000);
    expect(cluster.values('n2')).toEqual(['x']);
  });

  it('during a view change resumes it', () => {
    const cluster = new Cluster();
    cluster.decide('n1', 'x');
    cluster.crash('n1');
    cluster.passes = ({ message }) => message.t !== 'VIEW-CHANGE' && message.t !== 'NEW-VIEW';
    cluster.propose('n3', 'y');
    cluster.advance(TIMEOUT + 10_000);
    expect(cluster.detail('n2', 'active')).toBe(false);
    for (const id of ['n2', 'n3']) cluster.crash(id);
    for (const id of ['n2', 'n3']) cluster.restart(id);
    cluster.settle();
    expect(cluster.detail('n2', 'view')).toBe(1);
    expect(cluster.detail('n2', 'active')).toBe(false);
    cluster.passes = () => true;
    cluster.propose('n4', 'z');
    cluster.until(() => cluster.values('n4').includes('z'));
    expect(cluster.detail('n4', 'view')).toBe(1);
  });

  it('of the new primary repeats its NEW-VIEW instead of making another', () => {
    const cluster = new Cluster();
    cluster.crash('n1');
    cluster.passes = ({ message }) => message.t !== 'NEW-VIEW';
    cluster.propose('n3', 'x');
    cluster.advance(TIMEOUT + 10_000);
    expect(cluster.detail('n2', 'active')).toBe(true);
    cluster.crash('n2');
    cluster.restart('n2');
    cluster.settle();
    cluster.passes = () => true;
    cluster.until(() => cluster.values('n3').length === 1);
    const views = cluster.sentBy('n2', 'NEW-VIEW').map(({ newView }) => Buffer.from(newView.digest).toString('hex'));
    expect(new Set(views).size).toBe(1);
    expect(cluster.detail('n3', 'view')).toBe(1);
  });

  it('of the new primary never loses a NEW-VIEW that a peer received, even one that asked while it was being built', () => {
    const cluster = new Cluster();
    cluster.crash('n1');
    let asked = 0;
    // Its disk stalls once it starts the view, and n3 sends it a STATUS for that view after every step.
    cluster.flushes = (id) => {
      if (id !== 'n2') return true;
      const { genesis: chain } = cluster.setup;
      const where = { view: 1, active: false, stable: 0, executed: 0, chain, changes: [], slots: new Uint8Array(0) };
      if (cluster.detail('n2', 'view') === 1 && asked++ < 20)
        cluster.inject('n3', 'n2', { t: 'STATUS', complains: false, ...where });
      return cluster.detail('n2', 'view') === 0 || cluster.detail('n2', 'active') === false;
    };
    cluster.propose('n3', 'x');
    cluster.advance(TIMEOUT + 10_000);
    expect(cluster.detail('n2', 'active')).toBe(true);
    expect(cluster.sentBy('n2', 'NEW-VIEW')).toEqual([]);
  });

  it('rejects a corrupt durable image', () => {
    const cluster = new Cluster();
    cluster.decide('n1', 'x');
    cluster.crash('n2');
    const { image } = cluster.host('n2');
    const key = [...image.keys()].find((name) => name.startsWith('slot/'))!;
    image.set(key, image.get(key)!.slice(1));
    cluster.restart('n2');
    expect(() => cluster.settle()).toThrow(/slot.*damaged/);
  });
});

it('a restarted replica reports its earlier COMMITs to a reader', () => {
  const cluster = new Cluster();
  cluster.passes = ({ message }) => message.t !== 'COMMIT';
  cluster.decide('n2', 'x');
  cluster.crash('n2');
  cluster.restart('n2');
  cluster.read('n4');
  cluster.settle();
  expect(cluster.sentBy('n2', 'READ').map(({ message }) => message)).toMatchObject([{ t: 'reply', voted: 1 }]);
});
