// @module-tag slow
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toUtf8 } from '@hypersync/base';
import { startBackup } from '@hypersync/host';
import type { StoreRequest } from '@hypersync/kv-model';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { startRunning } from '../../../runtime/api/test/running.ts';
import * as pb from '../../../runtime/etcd-api/src/generated/rpc_pb.ts';
import { GRPC_STATUS, openListeners, outcome } from './listeners.ts';

const POLICY = `version: 1
unlisted: credential-role
roles: { app: {} }
principals:
  shop: { tenant: acme, roles: [app] }
  till: { tenant: acme, roles: [app] }
  rival: { tenant: other, roles: [app] }
  careless: { tenant: third }
  job: { roles: [] }
rules:
  - { name: own, effect: allow, roles: [app], actions: ["keys:*"], prefixes: ["\${tenant}/", shared/] }
  - { name: jobs, effect: allow, principals: [job], actions: ["keys:*"], prefixes: [shared/] }
  - { name: leases, effect: allow, roles: [app], principals: [job], actions: ["leases:*"] }
  - { name: sealed, effect: deny, principals: [till], actions: ["keys:delete"], prefixes: [acme/invoices/] }
  - { name: blind, effect: deny, principals: [till], actions: ["keys:read"], prefixes: [acme/inbox/] }
`;
const ROLES = { root: 'admin', shop: 'write', till: 'write', rival: 'write', careless: 'write', job: 'write' } as const;
const NOT_FOUND = 'HS-2403';

const folder = mkdtempSync(join(tmpdir(), 'hypersync lease owners '));
afterAll(() => rmSync(folder, { recursive: true }));

const put = (key: string, lease: number) => ({ type: 'put', key: toUtf8(key), value: toUtf8('v'), lease }) as const;
const grant = (lease: number) => ({ type: 'grant', lease, ttlSeconds: 600 }) as const;

async function start() {
  const running = await startRunning({ nodes: 1 });
  const served = await openListeners(running, ROLES, POLICY);
  const run = (name: string, request: StoreRequest) => outcome(served.as(name).grpc.execute(request, {}));
  const listed = async (name: string): Promise<number[]> => {
    const { leases } = (await served.as(name).rest('GET /v1/leases')).body as { leases: { lease: number }[] };
    return leases.map(({ lease }) => lease);
  };
  const stop = () => served.close().then(() => running[Symbol.asyncDispose]());
  return { ...served, run, listed, stop };
}

let cluster: Awaited<ReturnType<typeof start>>;
beforeAll(async () => void (cluster = await start()));
afterAll(() => cluster.stop());

describe('a lease under a policy', () => {
  const uses = (lease: number): readonly StoreRequest[] => [
    { type: 'lease', lease },
    { type: 'lease', lease, keys: true },
    { type: 'keep-alive', lease },
    put('shared/a', lease),
    { type: 'txn', compare: [], success: [put('shared/b', lease)], failure: [] },
    { type: 'revoke', lease },
  ];

  it.each(['rival', 'careless', 'job'])('does not exist for %s, with or without keys', async (name) => {
    await cluster.run('shop', grant(1));
    await cluster.run('shop', grant(2));
    await cluster.run('shop', put('acme/a', 2));
    for (const request of [...uses(1), ...uses(2)]) expect(await cluster.run(name, request)).toBe(NOT_FOUND);
    expect(await cluster.listed(name)).toEqual([]);
  });

  it('is hidden from another tenant over REST and the etcd API too', async () => {
    await cluster.as('shop').etcd.grant({ id: 3n, ttl: 600n });
    const { rest, etcd } = cluster.as('rival');
    for (const line of ['GET /v1/leases/3', 'POST /v1/leases/3/keep-alive', 'DELETE /v1/leases/3'])
      expect((await rest(line)).body['code']).toBe(NOT_FOUND);
    expect((await rest('PUT /v1/values/other/a', { value: 'v', lease: 3 })).body['code']).toBe(NOT_FOUND);
    const revoke = etcd.method('/etcdserverpb.Lease/LeaseRevoke', pb.LeaseIdSchema, pb.HeaderResponseSchema);
    expect(await outcome(revoke({ id: 3n }))).toBe(GRPC_STATUS.notFound);
    await expect(etcd.lock({ name: toUtf8('other/lock'), lease: 3n })).rejects.toThrow('lease not found');
    await cluster.as('till').etcd.lock({ name: toUtf8('acme/lock'), lease: 3n });
  });

  it.each([
    ['shop', 'till'],
    ['shop', 'root'],
    ['job', 'job'],
  ])('that %s granted can be used by %s', async (owner, user) => {
    expect(await cluster.run(owner, grant(4))).toBe('ok');
    expect(await cluster.listed(user)).toContain(4);
    for (const request of uses(4)) expect(await cluster.run(user, request)).toBe('ok');
  });

  it('of an operator or a backup is out of reach for tenants', async () => {
    await cluster.run('root', grant(5));
    const { hold } = (await startBackup(cluster.node, 'now')).head;
    for (const lease of [5, hold!]) expect(await cluster.run('shop', { type: 'revoke', lease })).toBe(NOT_FOUND);
  });

  it('takes no key that its client may not delete, and a put tells nothing to a client that may not read', async () => {
    await cluster.run('till', grant(6));
    expect(await cluster.run('till', put('acme/invoices/1', 0))).toBe('ok');
    for (const request of [
      put('acme/invoices/1', 6),
      { ...put('acme/invoices/1', 6), value: undefined },
      { ...put('acme/inbox/1', 0), value: undefined },
      { ...put('acme/inbox/1', 0), lease: 'keep' } as const,
    ])
      expect(await cluster.run('till', request)).toBe('HS-2211');
    const locked = cluster.as('till').etcd.lock({ name: toUtf8('acme/invoices'), lease: 6n });
    expect(await outcome(locked)).toBe(GRPC_STATUS.permissionDenied);
  });

  it('takes no key from a client that may not delete its other keys', async () => {
    await cluster.run('shop', grant(8));
    await cluster.run('shop', put('acme/invoices/3', 8));
    expect(await cluster.run('till', put('acme/b', 8))).toBe('HS-2211');
  });

  it('is not revoked if it gains a key that the client may not delete after it was looked up', async () => {
    const { store } = cluster.node;
    await cluster.run('till', grant(7));
    const execute = store.execute.bind(store);
    const spy = vi.spyOn(store, 'execute').mockImplementation(async (request, options) => {
      if (request.type === 'revoke') await execute(put('acme/invoices/2', 7));
      return execute(request, options);
    });
    onTestFinished(() => spy.mockRestore());
    expect((await cluster.as('till').rest('DELETE /v1/leases/7')).body).toMatchObject({ code: 'HS-2302' });
    expect((await store.execute({ type: 'lease', lease: 7, keys: true })).keys).toHaveLength(1);
  });
});

it('GET /v1/prefixes names prefixes that the caller may list, also beside a deny rule', async () => {
  await cluster.run('shop', put('acme/a', 0));
  await cluster.run('shop', put('acme/invoices/0', 0));
  const expected = { root: [''], rival: ['other/', 'shared/'], till: ['acme/a', 'acme/inv', 'shared/'] };
  for (const [name, prefixes] of Object.entries(expected)) {
    const { rest } = cluster.as(name);
    expect((await rest('GET /v1/prefixes')).body).toEqual({ prefixes });
    for (const prefix of prefixes) expect((await rest(`GET /v1/values?prefix=${prefix}`)).status).toBe(200);
  }
});

it.for([
  { flags: ['--exact'], shop: [11, 12, 13], rival: [13] },
  { flags: [], shop: [11], rival: [] },
])('a restore $flags shows a rival the leases $rival', async (expected) => {
  await cluster.run('shop', grant(11));
  await cluster.run('shop', put('acme/kept', 11));
  await cluster.run('shop', grant(12));
  await cluster.node.store.execute(grant(13)).catch(() => {});
  const file = join(folder, `backup ${expected.flags.length}`);
  await cluster.as('root').command(folder, 'snapshot', 'save', file);
  const target = await start();
  onTestFinished(target.stop);
  const { code, err } = await target.as('root').command(folder, 'snapshot', 'restore', file, ...expected.flags);
  expect(code, err).toBe(0);
  for (const name of ['shop', 'rival'] as const)
    expect((await target.listed(name)).filter((id) => id >= 11 && id <= 13)).toEqual(expected[name]);
  expect(await target.run('rival', { type: 'revoke', lease: 11 })).toBe(NOT_FOUND);
  expect(await target.run('rival', grant(14))).toBe('ok');
});

it("a merging restore gives a saved lease another ID if another tenant's lease has taken its own", async () => {
  const { run, listed, as, stop } = await start();
  onTestFinished(stop);
  const file = join(folder, 'collision');
  for (const request of [grant(7001), put('acme/k', 7001), grant(7002), put('acme/l', 7002)])
    await run('shop', request);
  await as('root').command(folder, 'snapshot', 'save', file);
  await run('shop', { type: 'revoke', lease: 7001 });
  for (const request of [grant(7001), put('other/k', 7001)]) await run('rival', request);
  const restore = () => as('root').command(folder, 'snapshot', 'restore', file, '--output', 'json');
  const { out, err } = await restore();
  expect(await run('rival', { type: 'keep-alive', lease: 7001 })).toBe('ok');
  const [kept, to = 0] = await listed('shop');
  expect(kept).toBe(7002);
  checkOutput(JSON.parse(out));
  expect(JSON.parse(out).movedLeases).toEqual([{ from: 7001, to, owner: 'tenant:acme' }]);
  expect(err).toContain(`Lease 7001 of tenant:acme is now lease ${to}`);
  expect((await restore()).out).toBe(out);
  expect([await listed('shop'), await listed('rival')]).toEqual([[7002, to], [7001]]);
  expect(await run('rival', { type: 'revoke', lease: 7001 })).toBe('ok');
  expect(await run('shop', { type: 'keep-alive', lease: to })).toBe('ok');
  expect((await as('shop').rest('GET /v1/values/acme/k')).body).toMatchObject({ lease: to });
});
