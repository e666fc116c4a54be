import { LIMITS } from '@hypersync/base';
import { narrowLeaseId } from '@hypersync/kv-model';
import { expect, it } from 'vitest';
import { ORDERED } from '../../../../../test/world/mechanisms.ts';
import { bytes, NODES, PATIENCE_MS } from '../../../../../test/world/store-cluster.ts';
import { inWorld } from '../../../../../test/world/world.ts';

const OPTIONS = { timeoutMs: PATIENCE_MS };
const WIDE = 2n ** 63n - 1n;
const LEASE = { lease: narrowLeaseId(WIDE), wideLease: String(WIDE) };
const VALUE = new Uint8Array(Buffer.alloc(LIMITS.defaultStoreRequestBytes - 64, 'abcdefg'));
const PUTS = Array.from({ length: 128 }, (_, i) => ({ type: 'put', key: bytes(`k${i}`), value: bytes('v') }) as const);

it.each(ORDERED)(
  '%s takes the largest requests of a default etcd, and keeps them across a restart',
  async (mechanism) => {
    await inWorld({ mechanisms: [mechanism], nodes: NODES }, async (world) => {
      const { store } = world.node('b');
      await store.execute({ type: 'grant', ...LEASE, ttlSeconds: LIMITS.leaseSeconds }, OPTIONS);
      await store.execute({ type: 'put', key: bytes('large'), value: VALUE, lease: LEASE.lease }, OPTIONS);
      const { results } = await store.execute({ type: 'txn', compare: [], success: PUTS, failure: PUTS }, OPTIONS);
      expect(results).toHaveLength(PUTS.length);
      world.kill('d');
      await world.restart('d');
      const [entry] = (await world.node('d').store.execute({ type: 'range', key: bytes('large') }, OPTIONS)).entries;
      expect(entry).toMatchObject({ ...LEASE, version: 1 });
      expect(Buffer.compare(entry!.value, VALUE)).toBe(0);
    });
  },
);

it('a large write takes effect once if the mechanism changes between its parts and their joining', () =>
  inWorld({ mechanisms: ['raft', 'pbft'], nodes: NODES }, async (world) => {
    const node = world.node('b');
    const propose = node.propose.bind(node);
    const epochs: number[] = [];
    node.propose = async (proposal, options) => {
      if (epochs.length === 2) await world.migrate({ mechanism: 'pbft' }, OPTIONS);
      const committed = await propose(proposal, options);
      epochs.push(committed.position.epoch);
      return committed;
    };
    await node.store.execute({ type: 'put', key: bytes('large'), value: VALUE }, { timeoutMs: 4 * PATIENCE_MS });
    const { entries } = await world.node('d').store.execute({ type: 'range', key: bytes('large') }, OPTIONS);
    expect([epochs, entries[0]?.version, entries[0]?.value.length]).toEqual([[1, 1, 2], 1, VALUE.length]);
  }));
