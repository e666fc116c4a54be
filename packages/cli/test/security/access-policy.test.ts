// @module-tag slow
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sha256Hex, toUtf8 } from '@hypersync/base';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { connectClient, encodeWrite, prefixRange, type KeyRequest, type StoreRequest } from '@hypersync/network';
import { ACTIONS } from '@hypersync/access';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Operation } from '../../../runtime/api/src/contract/operation.ts';
import { OPERATIONS } from '../../../runtime/api/src/contract/operations/index.ts';
import { startRunning, type Running } from '../../../runtime/api/test/running.ts';
import { PolicyFile } from '../../../runtime/server/src/policy/policy-file.ts';
import { serveNode } from '../../src/library/host.ts';
import { program } from '../program.ts';

const POLICY = `version: 1
unlisted: credential-role
principals:
  shop: { tenant: acme, roles: [] }
rules:
  - { name: own, effect: allow, principals: [shop], actions: ["keys:*"], prefixes: ["\${tenant}/"] }
  - { name: drop-box, effect: allow, principals: [shop], actions: ["keys:write", "keys:delete"], prefixes: [in/] }
  - { name: rest, effect: allow, principals: [shop], actions: ["leases:*", "backup:*", "cluster:read"] }
  - { name: secrets, effect: deny, principals: [shop], actions: ["keys:*"], prefixes: [acme/secret/] }
`;
const FROZEN = `${POLICY}  - { name: frozen, effect: deny, actions: ["keys:read"], prefixes: [acme/] }\n`;

const folder = mkdtempSync(join(tmpdir(), 'hypersync access '));
let running: Running;
beforeAll(async () => {
  running = await startRunning({ nodes: 1 });
  const { store } = running.nodes[0]!;
  for (const [lease, key] of [
    [1, 'acme/leased'],
    [2, 'other/leased'],
  ] as const) {
    await store.execute({ type: 'grant', lease, ttlSeconds: 3600 });
    await store.execute({ ...put(key), lease });
  }
});
afterAll(async () => {
  await running[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

/** Serves the node under the policy, and connects as `shop`, whose token would make it an admin. */
async function served() {
  const tokens = [{ name: 'shop', role: 'admin', sha256: sha256Hex(toUtf8('secret')) }] as const;
  const addresses = { clientAddress: '127.0.0.1:0', apiAddress: '127.0.0.1:0' };
  const options = { host: running.host, credentials: null, tokens, policy: POLICY, ...addresses };
  const services = await serveNode(running.nodes[0]!, options);
  const grpc = connectClient({ addresses: [services.clientAddress!], insecure: true, token: 'secret' });
  onTestFinished(() => (grpc.close(), services.close()));
  const rest = (line: string, body?: object) =>
    fetch(`${services.apiUrl}${line.split(' ')[1]}`, {
      method: line.split(' ')[0]!,
      headers: { authorization: 'Bearer secret', ...(body && { 'content-type': 'application/json' }) },
      ...(body && { body: JSON.stringify(body) }),
    });
  return { services, grpc, rest };
}

const value = toUtf8('v');
const put = (key: string) => ({ type: 'put', key: toUtf8(key), value }) as const;
const range = (prefix: string) => ({ type: 'range', ...prefixRange(toUtf8(prefix)) }) as const;
const txn = (parts: object): KeyRequest => ({ type: 'txn', compare: [], success: [], failure: [], ...parts });
const exists = (key: string) => ({ key: toUtf8(key), target: 'version', operator: '>', operand: 0 });
const outcome = (result: Promise<unknown>) => result.then(() => 'ok').catch(({ code }: { code: string }) => code);

describe('a policy on the client port', () => {
  it.each<[string, StoreRequest, StoreRequest]>([
    ['a put', put('acme/a'), put('other/a')],
    ['a range', range('acme/a'), range('acme/')],
    ['a delete', { ...range('in/'), type: 'delete' }, { ...range('i'), type: 'delete' }],
    ['the previous value of a put', put('in/a'), { ...put('in/a'), previous: true }],
    ['deleted values', { ...range('in/'), type: 'delete' }, { ...range('in/'), type: 'delete', previous: true }],
    ['a comparison', txn({ compare: [exists('acme/a')] }), txn({ compare: [exists('in/a')] })],
    ['a branch that would not run', txn({ failure: [put('acme/a')] }), txn({ failure: [put('other/a')] })],
    ['a nested comparison', txn({ success: [txn({})] }), txn({ failure: [txn({ compare: [exists('in/a')] })] })],
    ['the keys of a lease', { type: 'lease', lease: 1, keys: true }, { type: 'lease', lease: 2, keys: true }],
    ['a renewal', { type: 'keep-alive', lease: 1 }, { type: 'keep-alive', lease: 2 }],
    ['the lease of a put', { ...put('acme/b'), lease: 1 }, txn({ success: [{ ...put('acme/b'), lease: 2 }] })],
    ['a revocation', { type: 'revoke', lease: 1 }, { type: 'revoke', lease: 2 }],
    ['a restore', { type: 'leases' }, { type: 'restore-begin', id: 9, exact: false, revision: 0 }],
    ['a compaction', { type: 'leases' }, { type: 'compact', revision: 1 }],
  ])('checks %s', async (_, allowed, denied) => {
    const { grpc } = await served();
    const { revision } = await grpc.execute(allowed, {});
    expect(await outcome(grpc.execute(denied, {}))).toBe('HS-2211');
    expect(running.nodes[0]!.store.status?.revision).toBe(revision);
  });

  it('checks proposals and reads, also a write that is encoded as a plain value', async () => {
    const { grpc } = await served();
    const allowed = [grpc.propose({ key: 'in/a', value }), grpc.read({ key: 'acme/a' })];
    expect(await Promise.all(allowed.map(outcome))).toEqual(['ok', 'ok']);
    const denied = [
      grpc.propose({ key: 'other/a', value }),
      grpc.propose({ key: 'in/a', value, kind: 'compare' }),
      grpc.propose({ key: 'acme/a', value, kind: 'publish' }),
      grpc.propose({ value: encodeWrite({ key: 'other/a', value }) }),
      grpc.read({ key: 'in/a' }),
      grpc.admin('plan', { mechanism: 'raft' }),
      grpc.watch()[Symbol.asyncIterator]().next(),
      grpc.watchKeys(range('acme/'))[Symbol.asyncIterator]().next(),
    ];
    expect(await Promise.all(denied.map(outcome))).toEqual(denied.map(() => 'HS-2211'));
  });
});

describe('a policy on the REST API', () => {
  it('has an action for every operation, which takes the role of the operation by default', () => {
    for (const [id, { role, action }] of Object.entries<Operation>(OPERATIONS))
      expect([id, action === undefined ? null : ACTIONS[action]]).toEqual([id, role]);
  });

  it.each<[number, string, object?]>([
    [200, 'PUT /v1/values/acme/a', { value: 'v' }],
    [403, 'PUT /v1/values/other/a', { value: 'v' }],
    [403, 'PUT /v1/values/in/a', { value: 'v', previous: true }],
    [200, 'GET /v1/values/acme/a'],
    [403, 'GET /v1/values/acme/secret/a'],
    [200, 'GET /v1/values?prefix=acme/a'],
    [403, 'GET /v1/values?prefix=acme/'],
    [403, 'DELETE /v1/values/other/a'],
    [403, 'DELETE /v1/values?all=true'],
    [200, 'POST /v1/proposals', { key: 'in/a', value: 'v' }],
    [403, 'POST /v1/proposals', { key: 'in/a', value: 'v', expected: null }],
    [403, 'POST /v1/proposals', { value: 'v' }],
    [403, 'POST /v1/transactions', { failure: [{ get: { key: 'other/a' } }] }],
    [403, 'GET /v1/leases/2?keys=true'],
    [403, 'DELETE /v1/leases/2'],
    [403, 'GET /v1/watch?prefix=acme/'],
    [403, 'GET /v1/decisions'],
    [403, 'GET /v1/snapshot'],
    [403, 'GET /metrics'],
    [200, 'GET /v1/cluster'],
    [200, 'GET /livez'],
  ])('answers %i to %s %j', async (status, line, body) => {
    const response = await (await served()).rest(line, body);
    expect(response.status, await response.text()).toBe(status);
  });
});

it('ends the open watches that a new policy denies, and keeps the policy if the new one is invalid', async () => {
  const { services, grpc, rest } = await served();
  const watch = grpc.watchKeys(range('acme/w'))[Symbol.asyncIterator]();
  await watch.next();
  const stream = (await rest('GET /v1/watch?prefix=acme/w')).text().catch(() => 'cut off');
  await expect(services.changePolicy('version: 2')).rejects.toMatchObject({ code: 'HS-1007' });
  await services.changePolicy(POLICY);
  await grpc.execute(put('acme/w'), {});
  expect((await watch.next()).value).toMatchObject({ changes: [{ type: 'put' }] });
  await services.changePolicy(FROZEN);
  await expect(watch.next()).rejects.toThrow('the rule "frozen" denies it');
  expect(await stream).toBe('cut off');
});

it('reloads a policy file that has stopped changing, and reports an unusable one once', async () => {
  const [path, events] = [join(folder, 'reloaded.yaml'), [] as string[]];
  writeFileSync(path, POLICY);
  const log = { info: () => {}, error: () => {} };
  const file = await PolicyFile.open(path, { log, audit: { note: ({ event }) => void events.push(event) } });
  onTestFinished(() => file.close());
  const mayRead = async (polls: number): Promise<boolean> => {
    for (let i = 0; i < polls; i++) await file.poll();
    return file.controller.allows(
      { name: 'shop', role: 'read', address: '::1' },
      { action: 'keys:read', keys: 'acme/a' },
    );
  };
  writeFileSync(path, FROZEN);
  expect([await mayRead(1), await mayRead(1)]).toEqual([true, false]);
  writeFileSync(path, 'rules: [');
  expect(await mayRead(4)).toBe(false);
  rmSync(path);
  expect(await mayRead(4)).toBe(false);
  writeFileSync(path, POLICY);
  await file.reload();
  expect(await mayRead(3)).toBe(true);
  expect(events.join().replaceAll('access.policy-', '')).toBe('loaded,loaded,refused,refused,loaded');
});

describe('hypersync access explain', () => {
  const path = join(folder, 'explained.yaml');
  beforeAll(() => writeFileSync(path, POLICY));
  const explain = (...args: string[]) => program(null, 'access', 'explain', 'shop', ...args, '--policy', path);

  it('names the deciding rule and its line', async () => {
    const { code, out } = await explain('keys:watch', '--prefix', 'acme/', '--output', 'json');
    checkOutput(JSON.parse(out));
    expect([code, JSON.parse(out).checks[0]]).toMatchObject([77, { rule: 'secrets', origin: `${path}:9:5` }]);
    expect(await explain('keys:write', '--key', 'in/a')).toMatchObject({
      code: 0,
      out: expect.stringContaining('drop-box'),
    });
  });

  it('agrees with a node about the reserved keys', async () => {
    const ask = (action: string, role: string) =>
      program(
        null,
        'access',
        'explain',
        'any',
        action,
        '--key',
        'hypersync/personal/a',
        '--role',
        role,
        '--policy',
        path,
        '--output',
        'json',
      );
    const { code, out } = await ask('keys:delete', 'admin');
    checkOutput(JSON.parse(out));
    expect([code, (await ask('keys:read', 'write')).code, (await ask('keys:read', 'admin')).code]).toEqual([77, 77, 0]);
  });

  it.each([
    ['keys:list'],
    ['backup:read', '--key', 'a'],
    ['keys:read', '--at', 'noon'],
    ['keys:read', '--address', 'x'],
  ])('refuses %s %s', async (...args) => expect((await explain(...args)).code).toBe(64));
});

it('is checked against the token file by hypersync validate', async () => {
  const path = join(folder, 'node.yaml');
  writeFileSync(join(folder, 'validated.yaml'), POLICY);
  writeFileSync(join(folder, 'tokens'), `write shopp ${sha256Hex(toUtf8('secret'))}\n`);
  const security = { tls_enabled: false, api_tokens_file: 'tokens', access_policy_file: 'validated.yaml' };
  writeFileSync(path, JSON.stringify({ consensus: { node_id: 'n1', bind_address: '127.0.0.1:7000', security } }));
  const { code, err } = await program(null, 'validate', path);
  expect([code, err]).toEqual([65, expect.stringMatching(/"shopp".*all keys.*"shop" matches no token/)]);
});
