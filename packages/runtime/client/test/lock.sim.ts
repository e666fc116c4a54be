import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { clientHandler } from '@hypersync/host';
import { narrowLeaseId } from '@hypersync/kv-model';
import type { ClientHandler } from '@hypersync/network';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import { op, type Client } from '../src/index.ts';
import { delayedContender } from './delayed-contender.ts';
import { clientOf, serve, type ServedCluster } from './served-cluster.ts';
import { simulateEachTest } from './simulated-cluster.ts';

const simulateCluster = simulateEachTest('raft', 'pbft');
let cluster: ServedCluster;
beforeEach(async () => {
  cluster = await simulateCluster('raft', 3);
  onTestFinished(() => cluster[Symbol.asyncDispose]());
});

const real = () => clientHandler(cluster.nodes[0]!) as Required<ClientHandler>;
const queued = async (client: Client, name: string) => (await client.kv.count({ prefix: `${name}/` })).count;

/** Lets each client take the lock three times, and checks that the holders neither overlap nor repeat a token. */
async function contend(clients: readonly Client[]): Promise<void> {
  const tokens: number[] = [];
  let holders = 0;
  const work = async (client: Client): Promise<void> => {
    for (let turn = 0; turn < 3; turn++) {
      await using lock = await client.lock('shared');
      expect(++holders).toBe(1);
      tokens.push(lock.fencingToken);
      await sleep(5);
      holders--;
    }
  };
  await Promise.all(clients.map(work));
  expect(tokens).toEqual([...new Set(tokens)].sort((a, b) => a - b));
  expect(await queued(clients[0]!, 'shared')).toBe(0);
}

it('a lock has one holder at a time, also within one client, and its fencing tokens increase', async () => {
  const clients = cluster.addresses.map((address) => clientOf([address]));
  await contend([...clients, clients[0]!]);
});

it('a lock works for clients that tolerate a Byzantine node', async () => {
  await using byzantine = await simulateCluster('pbft', 4);
  await contend([1, 2, 3].map(() => byzantine.client({ faulty: 1 })));
  const client = byzantine.client({ faulty: 1 });
  const holder = await client.lock('revoked');
  await client.leases.revoke(holder.lease.id);
  const { acquired } = await delayedContender(client, 'revoked');
  await holder.release();
  await (await acquired).release();
});

it('the lock of a dead holder passes on when its lease expires, and its writes are fenced off', async () => {
  const [dead, next] = [cluster.client(), cluster.client()];
  const old = await dead.lock('job', { ttlSeconds: 2 });
  dead.close();
  expect(old.signal.aborted).toBe(true);
  await using lock = await next.lock('job');
  expect(lock.fencingToken).toBeGreaterThan(old.fencingToken);
  const write = next.kv.txn().success(op.put('result', 1));
  expect(await write.if(old.isHeld).commit()).toMatchObject({ succeeded: false });
  expect(await write.if(lock.isHeld).commit()).toMatchObject({ succeeded: true });
});

it('a waiter watches only its predecessor, and an aborted wait leaves the queue without passing the lock on', async () => {
  const watched: string[] = [];
  const watchKeys: ClientHandler['watchKeys'] = (request, who) => {
    watched.push(request.end === undefined ? Buffer.from(request.key).toString() : 'a range');
    return real().watchKeys(request, who);
  };
  const [client, last] = [cluster.client(), clientOf([await serve({ ...real(), watchKeys })])];
  const holder = await client.lock('queue');
  const stop = new AbortController();
  const aborted = client.lock('queue', { signal: stop.signal });
  await eventually(async () => expect(await queued(client, 'queue')).toBe(2));
  const waiting = last.lock('queue');
  await eventually(() => expect(watched.length).toBe(1));
  expect(watched).not.toContain(holder.key);
  stop.abort(new Error('given up'));
  await expect(aborted).rejects.toThrow('given up');
  await eventually(() => expect(watched.at(1)).toBe(holder.key));
  expect(await Promise.race([waiting, sleep(50, 'waits')])).toBe('waits');
  await holder.release();
  await (await waiting).release();
});

it('a waiter whose watch has been compacted still gets the lock', async () => {
  const client = cluster.client();
  const holder = await client.lock('compacted');
  const errors: unknown[] = [];
  const handler: ClientHandler = {
    ...real(),
    async *watchKeys(request, who) {
      if (errors.length === 0) {
        await holder.release();
        await client.kv.put('other', 1);
        await client.kv.compact((await client.kv.put('other', 2)).revision);
      }
      try {
        yield* real().watchKeys(request, who);
      } catch (error) {
        errors.push(error);
        throw error;
      }
    },
  };
  await (await clientOf([await serve(handler)]).lock('compacted')).release();
  expect(errors).toMatchObject([{ code: 'HS-2401' }]);
});

it('a holder and a waiter learn at once that their keys are gone', async () => {
  const client = cluster.client();
  const holder = await client.lock('cleared');
  const waiting = client.lock('cleared').catch((error: unknown) => error);
  await eventually(async () => expect(await queued(client, 'cleared')).toBe(2));
  await Promise.all([once(holder.signal, 'abort'), client.kv.delete({ prefix: 'cleared/' })]);
  expect([holder.signal.reason, await waiting]).toMatchObject([{ code: 'HS-2403' }, { code: 'HS-2403' }]);
  await expect(holder.proclaim('late')).rejects.toMatchObject({ code: 'HS-2403' });
});

it('other keys under the name of a lock do not block it', async () => {
  const client = cluster.client();
  await client.kv.put('jobs/abc', 'data');
  await using inner = await client.lock('jobs/nightly');
  await using outer = await client.lock('jobs');
  expect([inner.signal.aborted, outer.signal.aborted]).toEqual([false, false]);
});

it('of candidates that were created in one revision, the one with the lowest key leads', async () => {
  const client = cluster.client();
  const leases = await Promise.all([1, 2].map(() => client.leases.grant(30)));
  const keys = leases.map(({ id }) => `tie/${id.toString(16)}`);
  await client.kv
    .txn()
    .success(...keys.map((key, i) => op.put(key, key, { lease: leases[i] })))
    .commit();
  expect((await client.election('tie').leader())?.value.text()).toBe(keys.toSorted()[0]);
});

it('an observer follows the leaders of an election and their values', async () => {
  const election = cluster.client().election('primary');
  const observed = election.observe();
  const next = async () => (await observed.next()).value?.value.text();
  expect(await next()).toBeUndefined();
  const first = await election.campaign('a');
  expect(await next()).toBe('a');
  await first.proclaim('a2');
  expect(await next()).toBe('a2');
  const [second] = await Promise.all([election.campaign('b'), first.release()]);
  expect(await next()).toBe('b');
  await second.release();
  expect(await next()).toBeUndefined();
});

it('a leased key whose name is not its own lease ID is no contender', async () => {
  const client = cluster.client();
  await using lease = await client.leases.grant(30);
  for (const name of ['a', '17', (lease.id + 1).toString(16)])
    await client.kv.put(`workers/${name}`, 'idle', { lease });
  expect(await client.election('workers').leader()).toBeUndefined();
  await using lock = await client.tryLock('workers');
  expect(lock).toBeDefined();
});

it.each([0x694d_71dd_acfd_227an, -0x1234n])('the key of etcd lease %i is a contender', async (id) => {
  const client = cluster.client();
  const lease = narrowLeaseId(id);
  await client.execute({ type: 'grant', lease, ttlSeconds: 30 });
  await client.kv.put(`wide${id}/${id.toString(16)}`, 'etcd', { lease });
  expect((await client.election(`wide${id}`).leader())?.value.text()).toBe('etcd');
});

it('a lock that is tried once is not granted while it is held, or while a former holder may be acting', async () => {
  const client = cluster.client();
  const holder = (await client.tryLock('tried'))!;
  expect(await client.tryLock('tried')).toBeUndefined();
  expect(await queued(client, 'tried')).toBe(1);
  await client.kv.delete(holder.key);
  expect(await client.tryLock('tried')).toBeUndefined();
  await holder.release();
  await using next = await client.tryLock('tried');
  expect(next!.fencingToken).toBeGreaterThan(holder.fencingToken);
});

it('a wait that times out leaves the queue', async () => {
  const client = cluster.client();
  await using _holder = await client.lock('timed');
  await expect(client.lock('timed', { timeoutMs: 500 })).rejects.toMatchObject({ code: 'HS-2017' });
  await eventually(async () => expect(await queued(client, 'timed')).toBe(1));
});

it.each(['waits', 'has been aborted'])('closing a client leaves the queue of a campaign that %s', async (state) => {
  const [client, standby] = [cluster.client(), cluster.client()];
  await using _term = await client.election(state).campaign('first');
  const stop = new AbortController();
  const waiting = standby.election(state).campaign('standby', { signal: stop.signal });
  await eventually(async () => expect(await queued(client, state)).toBe(2));
  if (state !== 'waits') stop.abort();
  await Promise.all([standby.close(), expect(waiting).rejects.toThrow()]);
  await eventually(async () => expect(await queued(client, state)).toBe(1));
});
