// @module-tag slow
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { GossipPage } from '@hypersync/client';
import { afterAll, expect, it } from 'vitest';
import { startKeyed } from './keyed-cluster.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync-gossip-'));
afterAll(() => rmSync(folder, { recursive: true }));

it('a backup gives back the events and the inherited keys once, in the same cluster and a new one', async () => {
  await using same = await startKeyed(['raft', 'gossip']);
  await using other = await startKeyed(['gossip']);
  await same.client().kv.put('door', 'open');
  await same.node.migration.start({ mechanism: 'gossip' }, { allowWeaker: true });
  const events = ['ping', 'ping', 'pong'].map((value) => ({ value }));
  for (const { value } of events) await same.json(`call events.publish value=${value}`);
  const file = join(folder, 'events');
  await same.json(`snapshot save ${file}`);
  for (const cluster of [same, other, other]) {
    await cluster.json(`snapshot restore ${file}`);
    const { body } = await cluster.rest('/v1/operations/events.read', { body: {} });
    expect(body).toMatchObject({ output: { events, gaps: [] } });
    expect((await cluster.client().read('door')).value?.text()).toBe('open');
  }
});

it('a subscription outlasts a continued epoch, and reports a seal as a gap', async () => {
  await using cluster = await startKeyed(['gossip'], { featureVersion: 3 });
  const { gossip } = cluster.client();
  const { migration } = cluster.node;
  const pages = gossip.subscribe();
  await pages.next();
  const [sealed] = await Promise.all([pages.next(), migration.start({ mechanism: 'gossip', featureVersion: 4 })]);
  expect(sealed.value).toMatchObject({ events: [], gaps: [{ origin: null, count: null }] });

  const waiting = pages.next();
  await migration.start({ mechanism: 'gossip', config: { history: 8 } });
  await cluster.node.propose(new Uint8Array(2 ** 20));
  const { events, gaps } = (await waiting).value as GossipPage;
  expect([events.map(({ value }) => value.bytes.length), gaps]).toEqual([[2 ** 20], []]);
});

it('reading events needs the right to watch, as the decision stream does', async () => {
  await using cluster = await startKeyed(['gossip']);
  const statusOf = async (name: string, body = {}) => (await cluster.rest(`/v1/operations/${name}`, { body })).status;
  cluster.deny(({ action }) => action === 'keys:watch' || action === 'keys:write');
  expect(await statusOf('events.read')).toBe(403);
  expect(await statusOf('events.publish', { value: 'x' })).toBe(403);
  expect(await statusOf('members.list')).toBe(200);
});
