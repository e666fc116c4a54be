// @module-tag slow
import { KeyedCluster } from '@hypersync/testkit/consensus';
import { describe, expect, it } from 'vitest';
import plugin from '../src/index.ts';
import { SLICE } from '../src/snapshots/merge.ts';
import { decodeMessage, encodeMessage } from '../src/wire.ts';

/** Returns a cluster in which the others no longer retain the events that "c" lacks. */
function afterAbsence(authentication: string): KeyedCluster<'causal'> {
  const config = { maxUnstableEvents: 16, maxBatchBytes: 4_096, authentication };
  const cluster = new KeyedCluster(plugin, ['a', 'b', 'c'], { config });
  cluster.put('a', 'deleted', 'x');
  cluster.run(100_000);
  cluster.partition(['a', 'b']);
  cluster.delete('a', 'deleted');
  for (let i = 0; i < 100; i++) cluster.put('a', `k${i}`, 'x'.repeat(500));
  cluster.run(1_000_000);
  return cluster;
}

describe.each(['channel', 'signatures'])('an absent member, with %s authentication,', (authentication) => {
  it('does not make the storage of the others grow with deleted keys', () => {
    const cluster = afterAbsence(authentication);
    for (let i = 0; i < 200; i++) {
      cluster.put('a', `temporary ${i}`, 'x');
      cluster.delete('a', `temporary ${i}`);
      cluster.run(2_000);
    }
    for (const id of ['a', 'b']) expect(cluster.site(id).disk.size).toBeLessThan(125);
  });

  it('catches up under continuous writes, reports deletes and keeps its own writes', () => {
    const cluster = afterAbsence(authentication);
    for (let i = 0; i < 30; i++) cluster.put('c', 'k0', 'offline');
    cluster.heal();
    for (let i = 0; i < 400; i++) {
      cluster.put('a', 'busy', `${i}`);
      cluster.run(2_000);
    }
    expect(cluster.site('c').decisions).toContainEqual(expect.objectContaining({ key: 'deleted', change: 'delete' }));
    expect(cluster.get('a', 'k0')).toEqual(['x'.repeat(500), 'offline']);
    expect(cluster.digest('c')).toBe(cluster.digest('a'));
    expect(Math.max(...cluster.log.map(({ bytes }) => bytes.length))).toBeLessThan(6_000);
  });
});

describe('a snapshot', () => {
  it('is not merged if a relay has altered a signed value', () => {
    const cluster = afterAbsence('signatures');
    cluster.crash('a');
    const held = cluster.holdBulk('b', 'c');
    for (let i = 0; i < 200; i++) {
      cluster.run(5_000);
      for (const message of held.splice(0)) {
        const chunk = decodeMessage(message.bytes, 1, 3);
        if (chunk?.type !== 'chunk') continue;
        const items = chunk.items.map(({ key, sibling }) => ({
          key,
          sibling: { ...sibling, value: Uint8Array.of(1) },
        }));
        cluster.deliver({ ...message, bytes: encodeMessage(1, { ...chunk, items }) });
      }
    }
    expect(cluster.keys('c')).toEqual(['deleted']);
    expect(cluster.site('c').mechanism.status().detail['forged']).toBeGreaterThan(0);
  });
});

describe('a large merge', () => {
  it('takes several steps, answers requests afterwards, and leaves nothing behind in a crash', () => {
    const entries = Array.from({ length: SLICE + 100 }, (_, i) => ({ key: `k${i}`, values: [Uint8Array.of(120)] }));
    const cluster = new KeyedCluster(plugin, ['a'], { inheritance: { kind: 'keyed', entries } });
    cluster.continueEpoch(['a', 'b']);
    const runIntoMerge = (): void => {
      const held = cluster.holdBulk('a', 'b');
      cluster.until(() => {
        for (const message of held.splice(0)) cluster.deliver(message);
        return cluster.site('b').mechanism.nextDeadline() === cluster.now + 1;
      });
    };
    runIntoMerge();
    expect(cluster.outcome('b', cluster.startGet('b', 'k0'))).toBeUndefined();
    cluster.crash('b');
    expect(cluster.site('b').disk.size).toBe(0);
    cluster.start('b');
    runIntoMerge();
    const ticket = cluster.request('b', { type: 'digest' });
    cluster.site('b').mechanism = cluster.site('b').mechanism.clone();
    expect(cluster.wait('b', ticket)).toMatchObject({ result: { digest: cluster.digest('a') } });
    cluster.crash('b');
    cluster.start('b');
    expect(cluster.digest('b')).toBe(cluster.digest('a'));
  });
});
