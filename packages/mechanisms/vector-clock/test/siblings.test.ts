import type { CallRequest } from '@hypersync/interface';
import { KeyedCluster } from '@hypersync/testkit/consensus';
import type { ClusterOptions } from '@hypersync/testkit/log-cluster';
import { describe, expect, it } from 'vitest';
import plugin from '../src/index.ts';

const key = 'cart';
const start = (options: ClusterOptions = {}) => new KeyedCluster(plugin, ['a', 'b'], options);
const contextAt = (cluster: KeyedCluster<'causal'>, id: string) =>
  cluster.call(id, 'siblings.get', { key })['context']!;
const tryPut = (cluster: KeyedCluster<'causal'>, input: CallRequest['input']) =>
  cluster.outcome(
    'a',
    cluster.request('a', { type: 'call', name: 'siblings.put', input: { key, value: 'x', ...input } }),
  );

describe('a context', () => {
  it('replaces only the values that were read, also at another member in a later epoch', () => {
    const cluster = start();
    cluster.put('a', key, 'milk');
    const context = contextAt(cluster, 'a');
    cluster.call('a', 'siblings.put', { key, value: { base64: '/w==' } });
    expect(cluster.site('a').decisions.at(-1)).toMatchObject({ key, change: 'update' });
    cluster.continueEpoch(['a', 'b', 'c']);
    cluster.call('b', 'siblings.put', { key, value: 'cream', context });
    expect(cluster.call('b', 'siblings.get', { key })['values']).toEqual([{ base64: '/w==' }, 'cream']);
    expect(cluster.call('b', 'siblings.delete', { key, context })).toEqual({ deleted: false });
    expect(cluster.call('b', 'siblings.delete', { key, context: contextAt(cluster, 'b') })).toEqual({ deleted: true });
    expect(cluster.site('b').mechanism.status().detail).toMatchObject({ keys: 0, stateBytes: 0 });
  });

  it('drops nothing if it comes from another cluster with the same counters', () => {
    const [ours, theirs] = [start(), start()];
    ours.put('a', key, 'milk');
    theirs.put('a', key, 'nails');
    ours.call('a', 'siblings.put', { key, value: 'eggs', context: contextAt(theirs, 'a') });
    expect(ours.get('a', key)).toEqual(['milk', 'eggs']);
  });

  it('is refused if it is damaged or belongs to another key or lineage', () => {
    const cluster = start();
    const foreign = [
      cluster.call('a', 'siblings.get', { key: 'other' })['context']!,
      contextAt(start({ epoch: 2 }), 'a'),
    ];
    for (const context of ['', '?', 'AAAA', ...foreign])
      expect(tryPut(cluster, { context })).toMatchObject({ reason: 'invalid' });
  });

  it('is needed to replace an inherited value', () => {
    const cluster = start({ inheritance: { kind: 'keyed', entries: [{ key, values: [Buffer.from('old')] }] } });
    const context = contextAt(cluster, 'a');
    cluster.call('a', 'siblings.put', { key, value: 'new' });
    cluster.run(100_000);
    expect(cluster.get('b', key)).toEqual(['old', 'new']);
    cluster.call('b', 'siblings.delete', { key, context });
    expect(cluster.get('b', key)).toEqual(['new']);
  });
});

describe('a refusal', () => {
  it('names maxSiblings and is not retryable', () => {
    const cluster = start({ config: { maxSiblings: 1 } });
    cluster.put('a', key, 'milk');
    expect(tryPut(cluster, {})).toMatchObject({ retryable: false, detail: expect.stringContaining('maxSiblings') });
  });

  it('asks to raise the feature version for a delete or a full backlog, and the member is then not ready', () => {
    const cluster = start({ featureVersion: 3, config: { maxUnstableEvents: 16 } });
    const refusal = { detail: expect.stringContaining('hypersync feature-version raise') };
    for (let i = 0; i < 16; i++) cluster.put('a', key, 'milk');
    expect(cluster.outcome('a', cluster.request('a', { type: 'delete', key }))).toMatchObject(refusal);
    expect(tryPut(cluster, {})).toMatchObject(refusal);
    expect(cluster.site('a').mechanism.status().ready).toBe(false);
    expect(cluster.site('a').mechanism.status().detail['refusal']).toContain('feature-version raise');
  });
});
