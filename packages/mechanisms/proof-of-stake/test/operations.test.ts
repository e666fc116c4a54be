// @module-tag slow
import { describe, expect, it } from 'vitest';
import { Cluster, EPOCH } from './cluster.ts';

/** Long enough for finality from any slot. */
const FINAL = 5 * EPOCH;

describe('client operations', () => {
  it('a burst of client operations loses none', () => {
    const cluster = new Cluster(4);
    const values = Array.from({ length: 12 }, (_, i) => `${i} `.padEnd(2 ** 20, 'x'));
    const tickets = values.map((value) => cluster.propose('n1', value));
    cluster.settle();
    cluster.advance(6 * FINAL);
    for (const ticket of tickets) expect(cluster.host('n1').outcomes.get(ticket)?.kind).toBe('committed');
    expect(new Set(cluster.values('n3'))).toEqual(new Set(values));
    expect(cluster.detail('n1', 'pending')).toBe(0);
  });

  it('a proposer that corrupts the signature of a known bundle cannot block nodes that sync later', () => {
    const cluster = new Cluster(4);
    const adversary = 'n4';
    let corrupted = 0;
    cluster.passes = ({ from, to, message }) => {
      if (from !== adversary || message.t !== 'block' || message.signed.block.bundles.length === 0) return true;
      const { block, signature } = message.signed;
      const bundles = block.bundles.map((bundle) => ({ ...bundle, signature: new Uint8Array(32) }));
      cluster.inject(adversary, to, { t: 'block', signed: { block: { ...block, bundles }, signature } });
      corrupted++;
      return false;
    };
    const texts = Array.from({ length: 16 }, (_, i) => `op ${i}`);
    for (const text of texts) {
      cluster.propose('n1', text);
      cluster.settle();
      cluster.advanceTo(cluster.slot + 1);
    }
    cluster.advance(FINAL);
    expect(corrupted).toBeGreaterThan(0);
    expect(cluster.values('n1')).toEqual(texts);
    cluster.crash(adversary);
    cluster.wipe('n3');
    cluster.restart('n3', 0);
    cluster.advance(2 * EPOCH);
    expect(cluster.values('n3')).toEqual(texts);
    expect(cluster.detail('n3', 'quarantined')).toBe('');
  });

  it('a request to transfer leadership is rejected as unsupported', () => {
    const cluster = new Cluster(4);
    const ticket = 1000;
    cluster.input('n1', { t: 'transfer', ticket, to: null });
    cluster.settle();
    expect(cluster.host('n1').outcomes.get(ticket)).toMatchObject({ kind: 'rejected', reason: 'unsupported' });
  });

  it('rate-limits fetch replies', () => {
    const cluster = new Cluster(4);
    for (const text of ['a', 'b', 'c']) cluster.propose('n1', text.padEnd(2 ** 20));
    cluster.advance(3 * FINAL);
    const { root } = cluster.blocks('n1').at(-1)!;
    expect(cluster.flood('n4', 'n1', { t: 'fetch', after: 0, root })).toEqual({ made: 4, sent: 3 });
  });
});
