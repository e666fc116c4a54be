/** @file The tests of `capabilities.keyed`. */
import assert from 'node:assert/strict';
import type { Descriptor, Guarantee } from '@hypersync/interface';
import { KeyedCluster } from '../clusters/keyed-cluster.ts';
import { it } from '../test-runner.ts';
import { smallestSize } from './campaign.ts';
import type { ComplianceOptions } from './options.ts';

/** Keys in the order of their UTF-8 bytes. The last two would sort the other way round in UTF-16. */
const KEYS = ['a', 'a/1', 'a/2', 'b', 'é', '\uff5e', '\u{1f600}'];
const SETTLE = 10_000_000;

/** Returns the names of the members with which a scripted cluster starts. */
export function foundersOf(options: ComplianceOptions): string[] {
  return Array.from({ length: Math.max(3, smallestSize(options)) }, (_, i) => `n${i + 1}`);
}

function clusterWith<G extends Guarantee>(options: ComplianceOptions<G>, keys: readonly string[]): KeyedCluster<G> {
  const cluster = new KeyedCluster(options.plugin, foundersOf(options), { config: options.config ?? {} });
  cluster.run(SETTLE);
  for (const key of keys.toReversed()) cluster.put('n1', key, `value of ${key}`);
  cluster.run(SETTLE);
  return cluster;
}

/** Registers the conformance tests of scans, deletes, imports and watches. */
export function keyedTests<G extends Guarantee>(options: ComplianceOptions<G>): void {
  it('scans a half-open range in the order of UTF-8 bytes, in pages of at least one key', () => {
    const cluster = clusterWith(options, KEYS);
    assert.deepEqual(cluster.keys('n2'), KEYS);
    assert.deepEqual(cluster.keys('n2', { from: 'a/1', to: 'b' }), ['a/1', 'a/2']);
    assert.deepEqual(cluster.keys('n2', { from: 'a\0', limit: 2 }), ['a/1', 'a/2']);
    assert.deepEqual(cluster.keys('n2', { maxBytes: 1 }), ['a']);
    assert.deepEqual(cluster.scan('n2', { form: 'keys', limit: 1 }).entries, [{ key: 'a', values: [] }]);
    assert.equal(cluster.scan('n2', { limit: 2 }).more, true);
    assert.equal(cluster.scan('n2').more, false);
  });

  it('tells a deleted key from an empty value, also after a restart', () => {
    const cluster = clusterWith(options, ['a', 'b']);
    cluster.put('n2', 'b', '');
    assert.deepEqual([cluster.delete('n2', 'a'), cluster.delete('n2', 'a')], [true, false]);
    cluster.run(SETTLE);
    for (const id of cluster.sites.keys()) {
      cluster.crash(id);
      cluster.start(id);
      assert.deepEqual([cluster.get(id, 'a'), cluster.get(id, 'b'), cluster.keys(id)], [[], [''], ['b']]);
    }
  });

  it('imports a scan into another cluster with all siblings, in place of existing values', () => {
    const source = clusterWith(options, KEYS);
    for (const id of ['n1', 'n2']) source.startPut(id, 'b', `from ${id}`);
    source.run(SETTLE);
    const target = clusterWith(options, ['b']);
    target.ask('n2', { type: 'import', entries: source.scan('n1', { form: 'saved' }).entries });
    target.run(SETTLE);
    assert.deepEqual(target.keys('n3'), KEYS);
    for (const key of KEYS) assert.deepEqual(target.get('n3', key), source.get('n1', key));
  });

  it('changes nothing when it rejects an import', () => {
    const cluster = clusterWith(options, []);
    const entries = ['fine', 'x'.repeat(65_536)].map((key) => ({ key, values: [{ value: Uint8Array.of(1) }] }));
    assert.equal(cluster.wait('n1', cluster.request('n1', { type: 'import', entries })).kind, 'rejected');
    assert.deepEqual(cluster.keys('n1'), []);
  });

  const { capabilities, operations }: Descriptor = options.plugin.descriptor;
  if (capabilities.keyed?.watch !== true) return;
  it('reports writes and deletes on every member, also those that arrive by repair', () => {
    const cluster = clusterWith(options, ['a']);
    cluster.passes = ({ to }) => to !== 'n3';
    cluster.delete('n1', 'a');
    cluster.put('n1', 'b', 'new');
    cluster.heal();
    cluster.run(SETTLE);
    for (const { id, decisions } of cluster.sites.values()) {
      const last = new Map(decisions.map((decision) => [decision.key, decision]));
      assert.equal(last.get('a')?.change, 'delete', `Node "${id}" did not report the delete.`);
      const put = last.get('b');
      const text = new TextDecoder().decode(put?.value);
      // A mechanism with `mutate` delivers a value in the encoding of its reads, which starts with the type.
      const isPlain =
        put?.change === undefined && (operations.includes('mutate') ? text.endsWith('new') : text === 'new');
      assert.ok(isPlain || put?.change === 'update', `Node "${id}" did not report the write.`);
    }
  });
}
