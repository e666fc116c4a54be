import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { GossipPage } from '@hypersync/client';
import { afterAll, expect, it } from 'vitest';
import { inKeyed, type KeyedCluster } from './keyed-cluster.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync-gossip-'));
afterAll(() => rmSync(folder, { recursive: true }));

it('a backup gives back the events and the inherited keys once, in the same cluster and a new one', async () => {
  const file = join(folder, 'events');
  const events = ['ping', 'ping', 'pong'].map((value) => ({ value }));
  const restore = async (cluster: KeyedCluster): Promise<void> => {
    await cluster.json(`snapshot restore ${file}`);
    const { body } = await cluster.rest('/v1/operations/events.read', { body: {} });
    expect(body).toMatchObject({ output: { events, gaps: [] } });
    expect((await cluster.client().read('door')).value?.text()).toBe('open');
  };
  await inKeyed({ mechanisms: ['raft', 'gossip'] }, async (same) => {
    await same.client().kv.put('door', 'open');
    await same.node.migration.start({ mechanism: 'gossip' }, { allowWeaker: true });
    for (const { value } of events) await same.json(`call events.publish value=${value}`);
    await same.json(`snapshot save ${file}`);
    await restore(same);
  });
  await inKeyed({ mechanisms: ['gossip'] }, async (other) => {
    for (let i = 0; i < 2; i++) await restore(other);
  });
});

it('a subscription outlasts a continued epoch', () =>
  inKeyed({ mechanisms: ['gossip'] }, async (cluster) => {
    const { gossip } = cluster.client();
    const { migration } = cluster.node;
    const pages = gossip.subscribe();
    await pages.next();
    const waiting = pages.next();
    await migration.start({ mechanism: 'gossip', config: { history: 8 } });
    await cluster.node.propose(new Uint8Array(2 ** 20));
    const { events, gaps } = (await waiting).value as GossipPage;
    expect([events.map(({ value }) => value.bytes.length), gaps]).toEqual([[2 ** 20], []]);
  }));

it('reading events needs the right to watch, as the decision stream does', () =>
  inKeyed({ mechanisms: ['gossip'] }, async (cluster) => {
    const statusOf = async (name: string, body = {}) => (await cluster.rest(`/v1/operations/${name}`, { body })).status;
    cluster.deny(({ action }) => action === 'keys:watch' || action === 'keys:write');
    expect(await statusOf('events.read')).toBe(403);
    expect(await statusOf('events.publish', { value: 'x' })).toBe(403);
    expect(await statusOf('members.list')).toBe(200);
  }));
