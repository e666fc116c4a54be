// @module-tag slow
import { prefixRange } from '@hypersync/network';
import { expect, it } from 'vitest';
import { inWorld } from '../../../../../test/world/world.ts';

const bytes = (text: string) => new Uint8Array(Buffer.from(text));
const nodes = ['n1', 'n2', 'n3'];

it.each(['quorum', 'crdt', 'merkle-tree', 'vector-clock'])(
  '%s lists keys without the store, and refuses the rest with the reason',
  async (mechanism) => {
    await inWorld({ mechanisms: [mechanism], nodes }, async (world) => {
      const { store } = world.node('n1');
      for (const key of ['svc/b', 'other', 'svc/a'])
        await store.execute({ type: 'put', key: bytes(key), value: bytes(key) });
      const page = await store.execute({ type: 'range', ...prefixRange(bytes('svc/')), limit: 1, count: true });
      expect(page).toMatchObject({ more: true, count: 2, revision: 0 });
      expect(page.entries.map(({ key, value }) => Buffer.concat([key, value]).toString())).toEqual(['svc/asvc/a']);
      const reason = /total order/;
      await expect(store.execute({ type: 'grant', lease: 1, ttlSeconds: 5 })).rejects.toThrow(reason);
      await expect(store.watch({ key: bytes('a') }).next()).rejects.toThrow(reason);
    });
  },
);

it('gossip has no keys to list', async () => {
  await inWorld({ mechanisms: ['gossip'], nodes }, async (world) => {
    await expect(world.node('n1').store.execute({ type: 'range', key: bytes('a') })).rejects.toThrow('no keys');
  });
});

const MIB = 1024 * 1024;

it.each([
  ['quorum', { maxBytes: 2 * MIB }, 2 * MIB],
  ['crdt', { maxStateBytes: 2 * MIB }, 2 * MIB],
  ['merkle-tree', { maxStateBytes: 2 * MIB }, 2 * MIB],
  ['vector-clock', {}, 128 * MIB],
])('%s refuses a write to a full state at once, and reports its size', async (mechanism, config, quotaBytes) => {
  await inWorld({ mechanisms: [mechanism], nodes: ['n1'], config }, async (world) => {
    const node = world.node('n1');
    const fill = async () => {
      for (let i = 0; i < 200; i++) await node.propose({ key: `k${i}`, value: new Uint8Array(900_000) });
    };
    await expect(fill()).rejects.toMatchObject({ code: 'HS-2060' });
    const usage = await node.stateUsage();
    expect(usage?.quotaBytes).toBe(quotaBytes);
    expect(usage?.bytes).toBeGreaterThan(quotaBytes - MIB);
    // A mechanism without deletes frees space when a value shrinks.
    await node.propose({ key: 'k0', value: mechanism === 'merkle-tree' ? null : '' });
    await node.propose({ key: 'small', value: '1' });
  });
});
