// @module-tag slow
import { prefixRange } from '@hypersync/network';
import { expect, it } from 'vitest';
import { inWorld, type World } from '../../../../../test/world/world.ts';

const bytes = (text: string) => new Uint8Array(Buffer.from(text));
const text = (value: Uint8Array) => Buffer.from(value).toString();
const put = (key: string, value: string, lease = 0) =>
  ({ type: 'put', key: bytes(key), value: bytes(value), lease }) as const;

const NODES = ['n1', 'n2', 'n3', 'n4'];
const SMALL = { nodes: NODES, geometry: { bytes: 2048, records: 16 } };

async function listed(world: World, id: string): Promise<string[]> {
  const { entries } = await world
    .node(id)
    .store.execute({ type: 'range', ...prefixRange(new Uint8Array()) }, { timeoutMs: 60_000 });
  return entries.map(({ key, value, modRevision }) => `${text(key)}=${text(value)}@${modRevision}`);
}

it.each(['raft', 'pbft'])(
  '%s: a member that missed many checkpoints fetches the state, and its watch has no gap',
  async (mechanism) => {
    await inWorld(
      {
        ...SMALL,
        mechanisms: [mechanism],
        config: mechanism === 'raft' ? { retainedBytes: 0 } : { checkpointInterval: 8, checkpointRetention: 1 },
      },
      async (world) => {
        const events: string[] = [];
        world.onEvent = (event) => {
          if (event.type === 'state-transfer') events.push(`${event.node} ${event.isFinished}`);
        };
        const watch = world.node('n4').store.watch(prefixRange(bytes('k')));
        await watch.next();
        world.separate(['n4']);
        for (let i = 0; i < 200; i++) await world.node('n1').store.execute(put(`k${i % 50}`, `${i}`));
        world.heal();
        expect(await listed(world, 'n4')).toEqual(await listed(world, 'n1'));
        expect(events).toEqual(['n4 false', 'n4 true']);
        const seen: string[] = [];
        while (seen.length < 200)
          for (const { entry } of (await watch.next()).value.changes) seen.push(text(entry.value));
        expect(seen).toEqual(Array.from({ length: 200 }, (_, i) => `${i}`));
        await world.restart('n4');
        expect(await listed(world, 'n4')).toEqual(await listed(world, 'n1'));
      },
    );
  },
);

it('raising the feature version keeps the keys, and a lease survives a migration and then expires', () =>
  inWorld({ ...SMALL, featureVersion: 1, mechanisms: ['raft', 'pbft'] }, async (world) => {
    const { store } = world.node('n1');
    await world.node('n1').propose({ key: 'old', value: '1' });
    await world.migrate({ mechanism: 'raft', featureVersion: 5 }, {});
    await store.execute({ type: 'grant', lease: 7, ttlSeconds: 5 });
    await store.execute(put('leased', '2', 7));
    await world.migrate({ mechanism: 'pbft' }, {});
    expect(await listed(world, 'n2')).toEqual(['leased=2@2', 'old=1@1']);
    await world.waitFor(() => store.status?.leases === 0, 7000, 'the lease did not expire');
    expect(await listed(world, 'n3')).toEqual(['old=1@1']);
  }));
