import { setTimeout as sleep } from 'node:timers/promises';
import { clientHandler } from '@hypersync/host';
import type { ClientHandler } from '@hypersync/network';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import { replace } from '../../../../test/world/virtual-clock.ts';
import type { Client, Lock } from '../src/index.ts';
import { delayedContender } from './delayed-contender.ts';
import { clientOf, serve, type ServedCluster } from './served-cluster.ts';
import { simulateEachTest } from './simulated-cluster.ts';

const simulateCluster = simulateEachTest('raft');
const LONG = { ttlSeconds: 600 };

const REMOVALS: Record<string, (client: Client, holder: Lock) => Promise<unknown>> = {
  'its lease is revoked': (client, { lease }) => client.leases.revoke(lease.id),
  'all leases are revoked': revokeAll,
  'its key is deleted': (client, { key }) => client.kv.delete(key),
  'its key is overwritten': (client, { key }) => client.kv.put(key, 'without a lease'),
  'all keys are deleted and compacted': async ({ kv }) => kv.compact((await kv.delete({ all: true })).revision),
};

async function revokeAll({ leases }: Client): Promise<void> {
  for (const { lease } of await leases.list()) await leases.revoke(lease);
}

let cluster: ServedCluster;
beforeEach(async () => {
  cluster = await simulateCluster('raft', 1);
  onTestFinished(() => cluster[Symbol.asyncDispose]());
});

const untilQueued = ({ kv }: Client, name: string, count: number) =>
  eventually(async () => expect(await kv.count({ prefix: `${name}/` })).toMatchObject({ count }));

it.each(Object.entries(REMOVALS))("a new contender waits for the holder's release after %s", async (name, remove) => {
  const client = cluster.client();
  const holder = await cluster.client().lock(name, LONG);
  await remove(client, holder);
  const { delayMs, acquired } = await delayedContender(client, name);
  expect(delayMs).toBeGreaterThan(500_000);
  expect(await Promise.race([acquired, sleep(50, 'waits')])).toBe('waits');
  await holder.release();
  await using next = await acquired;
  expect(next.fencingToken).toBeGreaterThan(holder.fencingToken);
});

it('the third contender waits too if the second gives up, until an operator states that the holder has stopped', async () => {
  const client = cluster.client();
  const holder = await client.lock('third', LONG);
  const giveUp = new AbortController();
  const second = client.lock('third', { signal: giveUp.signal, onDelay: () => giveUp.abort() }).catch(() => 'left');
  await untilQueued(client, 'third', 2);
  const third = delayedContender(client, 'third');
  await untilQueued(client, 'third', 3);
  await client.leases.revoke(holder.lease.id);
  const { blockingLease, acquired } = await third;
  expect(await second).toBe('left');
  await client.leases.revoke(blockingLease, { holderStopped: true });
  await (await acquired).release();
});

it('a first acquisition and a handover do not wait, and leave nothing behind', async () => {
  const client = cluster.client();
  const onDelay = vi.fn();
  const first = await client.lock('handover', { ...LONG, onDelay });
  const second = client.lock('handover', { ...LONG, onDelay });
  await untilQueued(client, 'handover', 2);
  await first.release();
  await (await second).lease.revoke();
  await (await client.lock('handover', { onDelay })).release();
  expect(onDelay).not.toHaveBeenCalled();
  expect(await client.leases.list()).toEqual([]);
});

it('a holder that misses the deletion of its key stops within its TTL, and its late release has no effect', async () => {
  const real = clientHandler(cluster.nodes[0]!) as Required<ClientHandler>;
  const watchKeys: ClientHandler['watchKeys'] = (_, who) => real.watchKeys({ key: Uint8Array.of(0) }, who);
  const holder = await clientOf([await serve({ ...real, watchKeys })]).lock('missed', { ttlSeconds: 3 });
  const client = cluster.client();
  await client.kv.delete(holder.key);
  await sleep(1000 * holder.lease.ttlSeconds);
  expect(holder.remainingMs).toBe(0);
  const next = await client.lock('missed', LONG);

  await holder.release();
  await client.kv.delete(next.key);
  const { acquired } = await delayedContender(client, 'missed');
  await next.release();
  await (await acquired).release();
});

it('the signal of a lock aborts when the wall clock shows that its time is over', async () => {
  await using lock = await cluster.client().lock('suspended');
  const later = Date.now() + 60_000;
  const restore = replace(Date, 'now', () => later);
  const { aborted } = lock.signal;
  restore();
  expect(aborted).toBe(true);
  expect(lock.remainingMs).toBe(0);
});
