import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import type { StoreRequest } from '@hypersync/kv-model';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import type { SimulatedMember } from '../../../../test/world/served-cluster.ts';
import { shareCluster } from '../../../runtime/api/test/simulated.ts';
import { delayedContender } from '../../../runtime/client/test/delayed-contender.ts';
import { clientOf } from '../../../runtime/client/test/served-cluster.ts';
import { lease, put, snapshotOf } from '../../../runtime/etcd-api/test/etcd-database.ts';
import { program } from '../program.ts';
import { targetOf } from './snapshot-files.ts';

const LONG = { ttlSeconds: 600 };
afterEach(() => void vi.restoreAllMocks());

let member: SimulatedMember;
let file: string;
let client: Client;
shareCluster({ mechanisms: ['raft'], nodes: ['n1'] }, ({ members, folder }) => {
  [member] = members;
  file = join(folder, 'backup');
});
beforeEach(async () => {
  client = clientOf([member.clientAddress]);
  await client.kv.delete({ all: true });
});

const run = (...argv: string[]) => program(null, ...argv, '--clients', member.clientAddress);
const snapshot = async (action: string, ...flags: string[]): Promise<void> =>
  expect(
    await program(
      null,
      'snapshot',
      action,
      file,
      '--force',
      ...flags,
      ...targetOf(action, member.api, member.clientAddress),
    ),
  ).toMatchObject({ code: 0 });
const entries = async () => (await client.kv.list({ prefix: '' })).entries;

function refuse(type: StoreRequest['type'], error: HyperSyncError): void {
  const { store } = member.node;
  const execute = store.execute.bind(store);
  vi.spyOn(store, 'execute').mockImplementation((request: StoreRequest, options) =>
    request.type === type ? Promise.reject(error) : execute(request, options),
  );
}

it.each(['backup', 'etcd snapshot'])('a successor waits after a resumed exact restore of an older %s', async (kind) => {
  if (kind === 'backup') await snapshot('save');
  else writeFileSync(file, await snapshotOf({ key: [] }));
  const holder = await client.lock(kind, LONG);
  refuse('restore-commit', new HyperSyncError(codes.clientForbidden, 'The restore was interrupted.'));
  expect((await run('snapshot', 'restore', file, '--exact', '--force', '--api', member.api)).err).toContain(
    'interrupted',
  );
  vi.restoreAllMocks();
  await snapshot('restore', '--exact');
  expect(await entries()).toEqual([]);
  const { blockingLease, acquired } = await delayedContender(client, kind);
  expect(await run('lease', 'revoke', String(blockingLease), '--holder-stopped')).toMatchObject({ code: 0 });
  await using next = await acquired;
  expect(next.fencingToken).toBeGreaterThan(holder.fencingToken);
});

it('a holder loses the lock to a restored earlier one, and its successor waits for both', async () => {
  const earlier = await client.lock('earlier', LONG);
  const waiting = client.lock('earlier', LONG);
  await eventually(async () => expect(await entries()).toHaveLength(2));
  await snapshot('save');
  await earlier.release();
  const holder = await waiting;
  await snapshot('restore', '--exact');
  await eventually(() => expect(holder.signal.reason).toMatchObject({ details: { reason: 'displaced' } }));
  await client.kv.delete({ prefix: 'earlier/' });
  const { acquired } = await delayedContender(client, 'earlier');
  await holder.release();
  await (await acquired).release();
});

it('an exact restore keeps the holder and the waiter in the backup, and renews its token', async () => {
  const holder = await client.lock('same', LONG);
  const waiting = client.lock('same', LONG);
  await eventually(async () => expect(await entries()).toHaveLength(2));
  await snapshot('save');
  const { revision } = await client.kv.put('later', 1);
  await snapshot('restore', '--exact');
  await holder.proclaim('still the holder');
  await holder.release();
  await using next = await waiting;
  expect(next.fencingToken).toBeGreaterThan(revision);
});

it.each(['atomic', 'key by key'])('a merge that is %s leaves locks and leased keys in use alone', async (name) => {
  const dead = await client.lock(name, LONG);
  const waiting = client.lock(name, LONG);
  for (const key of ['candidate', 'unused']) await client.kv.put(key, 'saved', { lease: dead.lease });
  await eventually(async () => expect(await entries()).toHaveLength(4));
  await snapshot('save');
  await dead.release();
  await using holder = await waiting;
  await client.kv.put('candidate', 'live', { lease: holder.lease });
  const before = await entries();
  if (name !== 'atomic') refuse('restore-begin', new HyperSyncError(codes.clientForbidden, 'It is no admin.'));
  if (name !== 'atomic') expect((await run('snapshot', 'restore', file)).err).toMatch(/HS-2947.*never expire/s);
  await snapshot('restore', ...(name === 'atomic' ? [] : ['--allow-weaker']));
  expect(await client.kv.delete('unused')).toMatchObject({ deleted: 1 });
  expect(await entries()).toEqual(before);
  expect(holder.signal.aborted).toBe(false);
});

it('a merge of an etcd snapshot leaves a lock in use alone', async () => {
  await using holder = await client.lock('imported', LONG);
  const ids = [7n, BigInt(holder.lease.id)];
  const key = ids.map((id, i) => put(2 + i, `imported/${id.toString(16)}`, '', { lease: id }));
  writeFileSync(file, await snapshotOf({ key, lease: ids.map((id) => lease(id, 600)) }));
  const before = await entries();
  await snapshot('restore');
  expect(await entries()).toEqual(before);
});
