// @module-tag slow
import { KeyedCluster } from '@hypersync/testkit/consensus';
import type { ClusterOptions } from '@hypersync/testkit/log-cluster';
import { describe, expect, it } from 'vitest';
import plugin from '../src/index.ts';
import { SLICE } from '../src/repair/merge.ts';
import { MAX_TOMBSTONES } from '../src/tombstones.ts';

type Cluster = KeyedCluster<'convergent'>;

const SECOND = 1_000_000;
const start = (options: ClusterOptions = {}): Cluster => new KeyedCluster(plugin, ['a', 'b', 'c'], options);
const detail = (cluster: Cluster, id: string) => cluster.site(id).mechanism.status().detail;

function converge(cluster: Cluster): void {
  cluster.heal();
  cluster.run(3 * SECOND);
  for (const id of cluster.sites.keys()) expect(cluster.digest(id)).toBe(cluster.digest('a'));
}

describe('the last writer', () => {
  it.each([3, 4])('wins over a busier member at feature version %i, also with a delete', (featureVersion) => {
    const cluster = start({ featureVersion });
    cluster.partition();
    for (let i = 0; i < 50; i++) for (const key of ['put', 'deleted']) cluster.put('b', key, 'earlier');
    cluster.run(10_000);
    cluster.put('a', 'put', 'later');
    cluster.delete('a', 'deleted');
    converge(cluster);
    cluster.run(20 * SECOND);
    expect([cluster.get('b', 'put'), cluster.get('b', 'deleted')]).toEqual([['later'], []]);
    expect(detail(cluster, 'b')['tombstones']).toBe(0);
  });

  it('still wins after a write from a clock that was far ahead', () => {
    const cluster = start();
    const op = { kind: 'put', key: 'k', value: Uint8Array.of(1) } as const;
    cluster.step('b', [
      { t: 'clock', earliest: 2 ** 52, latest: 2 ** 52 },
      { t: 'propose', ticket: 1e6, op, session: 0, sequence: 0 },
    ]);
    converge(cluster);
    cluster.partition();
    for (let i = 0; i < 10; i++) cluster.put('b', 'k', 'earlier');
    cluster.run(10_000);
    cluster.put('a', 'k', 'later');
    converge(cluster);
    expect(cluster.get('c', 'k')).toEqual(['later']);
  });
});

describe('an absent member', () => {
  it('costs a bounded number of tombstones, and brings back its own writes but no deleted key', () => {
    const cluster = start({ config: { maxStateBytes: 1_048_576 } });
    for (const key of ['deleted', 'contested']) cluster.put('a', key, 'x');
    converge(cluster);
    cluster.partition(['a', 'b']);
    cluster.put('c', 'contested', 'offline');
    cluster.run(SECOND);
    for (const key of ['deleted', 'contested']) cluster.delete('a', key);
    cluster.run(SECOND);
    // "b" sees the offline write lose to the tombstone. "a" erases the tombstone before it sees that write.
    cluster.passes = ({ from, to, text }) => from !== 'a' && to !== 'a' && !(to === 'c' && text.startsWith('answer'));
    cluster.run(3 * SECOND);
    expect(detail(cluster, 'b')['rows']).toBe(3);
    cluster.partition();
    for (let first = 1e6; first < 1e6 + MAX_TOMBSTONES + 1_000; first += 1_000) {
      const tickets = Array.from({ length: 1_000 }, (_, i) => first + i);
      cluster.step(
        'a',
        tickets.map((ticket) => ({
          t: 'propose',
          ticket,
          op: { kind: 'delete', key: `${ticket}` },
          session: 0,
          sequence: 0,
        })),
      );
    }
    expect(detail(cluster, 'a')['rows']).toBeLessThanOrEqual(MAX_TOMBSTONES);
    expect(detail(cluster, 'a')['stateBytes']).toBe(0);
    converge(cluster);
    expect(cluster.keys('c')).toEqual(['contested']);
    expect(cluster.site('c').decisions.findLast(({ key }) => key === 'deleted')?.change).toBe('delete');
  });

  it('merges although every side has filled its quota under the same key', () => {
    const ids = ['a', 'b', 'c', 'd', 'e'];
    const cluster = new KeyedCluster(plugin, ids, {
      config: { maxStateBytes: 1_048_576, maxTransferBytes: 2_097_152 },
    });
    cluster.partition();
    for (const id of ids) cluster.put(id, 'k', id.repeat(1_048_576));
    converge(cluster);
    expect(cluster.delete('a', 'k')).toBe(true);
    expect(detail(cluster, 'a')['stateBytes']).toBe(0);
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
