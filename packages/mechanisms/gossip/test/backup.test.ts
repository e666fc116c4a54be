// @module-tag slow
import { LIMITS } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { bytes, EventCluster, numbered } from './event-cluster.ts';

const config = { maxUnstableRumours: 16, history: 4 };

function source(): EventCluster {
  const entries = ['cart', 'zone'].map((key) => ({ key, values: [bytes('milk'), bytes('eggs')] }));
  const cluster = new EventCluster('ab', { config, inheritance: { kind: 'keyed', entries } });
  for (const id of 'ab') cluster.publish(id, 'same', 'same', ...numbered(id, 14));
  cluster.settle();
  return cluster;
}

describe('a restore', () => {
  it('adds nothing to a cluster that still has the data', () => {
    const cluster = source();
    const before = cluster.digest('b');
    cluster.restore('b', cluster.save('a'));
    expect(cluster.digest('b')).toBe(before);
  });

  it('gives back exactly the evicted events, however often it is repeated', () => {
    const cluster = source();
    const saved = cluster.save('a');
    for (const evicted of [['same'], ['same', 'a0']]) {
      cluster.publish('a', ...numbered('later', evicted.length));
      const { cursor } = cluster.drain('a');
      for (let i = 0; i < 2; i++) cluster.restore('a', saved);
      expect(cluster.drain('a', cursor).values).toEqual(evicted);
    }
  });

  it('gives a new cluster the keys, events and origins once, even through two members at a time', () => {
    const saved = source().save('a');
    expect(saved.map(({ key, values }) => `${key} ${values.length}`)).toEqual(['cart 2', 'value 32', 'zone 2']);
    const cluster = new EventCluster('xyz', { config });
    for (const id of 'xy') cluster.restore(id, saved);
    cluster.settle();
    cluster.restart('z');
    for (const id of 'xyz') expect(cluster.save(id)).toEqual(saved);
    expect(cluster.drain('z').events).toHaveLength(32);
    const { mechanism } = cluster.site('z');
    expect(mechanism.clone().fingerprint()).toEqual(mechanism.fingerprint());
  });

  it('matches an inherited event without an origin with one saved event of its value', () => {
    const saved = source().save('a');
    const entries = [{ key: 'value', values: [bytes('same')] }];
    const cluster = new EventCluster('x', { config, inheritance: { kind: 'keyed', entries } });
    for (let i = 0; i < 2; i++) cluster.restore('x', saved);
    const copies = cluster.drain('x').events.filter(({ value }) => value === 'same');
    expect(copies.map(({ origin }) => origin).sort()).toEqual(['', 'a', 'a', 'b']);
  });

  it('replicates the largest value under the longest key', () => {
    const cluster = new EventCluster('ab');
    cluster.restore('a', [{ key: 'k'.repeat(LIMITS.keyBytes), values: [{ value: new Uint8Array(2 ** 20) }] }]);
    cluster.settle();
    expect(cluster.save('b')[0]!.values[0]!.value.length).toBe(2 ** 20);
  });

  it('changes nothing if it exceeds the limit', () => {
    const cluster = new EventCluster('a');
    const values = [{ value: new Uint8Array(2 ** 20) }];
    expect(() =>
      cluster.restore(
        'a',
        numbered('k', 96).map((key) => ({ key, values })),
      ),
    ).toThrow('96 MiB');
    const events = Array.from({ length: 150_001 }, () => ({ value: bytes('') }));
    expect(() => cluster.restore('a', [{ key: 'value', values: events }])).toThrow('150000 events');
    expect(cluster.save('a')).toEqual([]);
  });

  it('at feature version 3 publishes the missing events, and refuses keys', () => {
    const saved = source().save('a');
    const cluster = new EventCluster('xy', { featureVersion: 3 });
    expect(() => cluster.restore('x', saved)).toThrow('feature-version raise');
    for (let i = 0; i < 2; i++) cluster.restore('x', saved.slice(1, 2));
    cluster.settle();
    expect(cluster.drain('y').events).toHaveLength(32);
  });
});
