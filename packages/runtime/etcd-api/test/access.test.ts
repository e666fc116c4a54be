import { connect } from 'node:tls';
import { once } from 'node:events';
import { credentials, status } from '@grpc/grpc-js';
import { codes, LIMITS, sha256Hex } from '@hypersync/base';
import type { AuditedAct, AuditLog } from '@hypersync/host';
import { issueCertificates, parseAddress, type ClientToken } from '@hypersync/network';
import type { DecisionPoint, Permission } from '@hypersync/access';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { startRunning, type Running } from '../../api/test/running.ts';
import { systemTime } from '../../network/src/primitives/time.ts';
import * as etcd from '../src/generated/rpc_pb.ts';
import { openEtcdApi, type EtcdApiOptions } from '../src/index.ts';
import { encode } from '../src/methods.ts';
import { bytes, TestClient, text, under } from './client.ts';
import { connectRaw, frameOf, RawCall } from './raw-client.ts';

let running: Running;
beforeAll(async () => void (running = await startRunning({ nodes: 1 })));
afterAll(() => running[Symbol.asyncDispose]());

const TOKENS = (['read', 'write', 'admin'] as const).map((role): ClientToken => ({
  name: role,
  role,
  sha256: sha256Hex(bytes(`${role}-token`)),
}));
const DENIED = { code: status.PERMISSION_DENIED, details: 'etcdserver: permission denied' };
const TOO_MANY = { code: status.RESOURCE_EXHAUSTED, details: 'etcdserver: too many requests' };
const KEY = { key: bytes('k') };

async function open(options: Partial<EtcdApiOptions> = {}) {
  const api = await openEtcdApi({
    node: running.nodes[0]!,
    listen: '127.0.0.1:0',
    insecure: true,
    tokens: TOKENS,
    ...options,
  });
  onTestFinished(() => api.close());
  const connectWith = (...args: [Record<string, string>, ReturnType<typeof credentials.createSsl>?]): TestClient => {
    const client = new TestClient(api.address, ...args);
    onTestFinished(() => client[Symbol.dispose]());
    return client;
  };
  return { api, connectWith, as: (role: string) => connectWith({ token: `${role}-token` }) };
}

describe('authentication', () => {
  it('takes a token from either header, and refuses a missing or unknown one', async () => {
    const { api, as, connectWith } = await open();
    await as('write').put(KEY);
    expect((await connectWith({ authorization: 'Bearer read-token' }).range(KEY)).count).toBe(1n);
    await expect(connectWith({}).range(KEY)).rejects.toMatchObject({ details: 'etcdserver: user name is empty' });
    await expect(as('other').range(KEY)).rejects.toMatchObject({ code: status.UNAUTHENTICATED });
    expect(api.refusals().get(codes.clientUnauthenticated)?.count).toBe(2);
  });

  it('gives each call of one connection the current role of its own token', async () => {
    const { api } = await open();
    const session = connectRaw(api.address);
    const putAs = async (role: string): Promise<number> => {
      const call = new RawCall(session, 'KV/Put', { token: `${role}-token` });
      call.stream.end(frameOf(encode(etcd.PutRequestSchema, KEY)));
      return (await call.finish(etcd.PutResponseSchema)).code;
    };
    expect(await putAs('admin')).toBe(status.OK);
    expect(await putAs('read')).toBe(DENIED.code);
    expect(await putAs('write')).toBe(status.OK);
    api.changeTokens(TOKENS.map((token) => ({ ...token, role: 'read' })));
    expect(await putAs('write')).toBe(DENIED.code);
  });

  it('accepts a token as the password of its own client only', async () => {
    const authenticate = (await open())
      .connectWith({})
      .method('/etcdserverpb.Auth/Authenticate', etcd.AuthenticateRequestSchema, etcd.AuthenticateResponseSchema);
    expect((await authenticate({ name: 'read', password: 'read-token' })).token).toBe('read-token');
    await expect(authenticate({ name: 'admin', password: 'read-token' })).rejects.toThrow('authentication failed');
  });

  it.each(['pässwörd', '密码', ' padded ', 'a\tb', 'Bearer x'])(
    'serves a client with the password %j',
    async (password) => {
      const { api, connectWith } = await open({
        tokens: [{ name: 'app', role: 'read', sha256: sha256Hex(bytes(password)) }],
      });
      const authenticate = connectWith({}).method(
        '/etcdserverpb.Auth/Authenticate',
        etcd.AuthenticateRequestSchema,
        etcd.AuthenticateResponseSchema,
      );
      const { token } = await authenticate({ name: 'app', password });
      const client = connectWith({ token });
      expect((await client.range({ key: bytes('absent') })).count).toBe(0n);
      api.changeTokens([]);
      await expect(client.range(KEY)).rejects.toMatchObject({ code: status.UNAUTHENTICATED });
    },
  );

  it('ends the watches of a revoked token', async () => {
    const { api, as } = await open();
    const { failure } = await as('read').watch(KEY);
    api.changeTokens([]);
    expect(await failure).toMatchObject({ code: status.UNAUTHENTICATED });
  });

  it('gives a certificate its role, and offers TLS 1.2', async () => {
    const issued = issueCertificates({
      nodes: [{ id: 'n1', hosts: ['localhost'] }],
      clients: [{ name: 'app', role: 'read' }],
    });
    const [ca, app] = [issued.authority.certificate, issued.clients.get('app')!];
    const { api } = await open({ credentials: { ca, ...issued.nodes.get('n1')! }, tokens: null });
    const { port } = parseAddress(api.address);
    const tls = credentials.createSsl(Buffer.from(ca), Buffer.from(app.key), Buffer.from(app.certificate));
    using client = new TestClient(`localhost:${port}`, {}, tls);
    using anonymous = new TestClient(`localhost:${port}`, {}, credentials.createSsl(Buffer.from(ca)));
    expect((await client.range({ key: bytes('absent') })).count).toBe(0n);
    await expect(client.put(KEY)).rejects.toMatchObject(DENIED);
    await expect(anonymous.range(KEY)).rejects.toThrow('user name is empty');
    const socket = connect({ host: '127.0.0.1', port, servername: 'localhost', ca, maxVersion: 'TLSv1.2' });
    await once(socket, 'secureConnect');
    expect(socket.getProtocol()).toBe('TLSv1.2');
    socket.destroy();
  });

  it('refuses plaintext beyond loopback', async () => {
    await expect(open({ listen: '0.0.0.0:0' })).rejects.toMatchObject({ code: codes.plaintextRejected });
  });
});

describe('the access policy', () => {
  it('lets a reader run a transaction unless some branch writes', async () => {
    const client = (await open()).as('read');
    const success = [{ request: { case: 'requestRange', value: KEY } } as const];
    expect((await client.txn({ success })).responses).toHaveLength(1);
    const value = { failure: [{ request: { case: 'requestDeleteRange', value: KEY } } as const] };
    await expect(client.txn({ success, failure: [{ request: { case: 'requestTxn', value } }] })).rejects.toMatchObject(
      DENIED,
    );
  });

  it.each([
    ['keys:read', 'fulfilled'],
    ['cluster:read', 'fulfilled'],
    ['leases:read', 'rejected'],
  ])('with only %s, requests for the status and the alarms are %s', async (granted, outcome) => {
    const policy: DecisionPoint = {
      allows: (_, { action }) => action === granted,
      decide: (_, all) => (all.every(({ action }) => action === granted) ? null : { message: 'Denied.' }),
      onChange: () => () => {},
    };
    const client = (await open({ policy })).as('read');
    const alarm = client.method('/etcdserverpb.Maintenance/Alarm', etcd.AlarmRequestSchema, etcd.AlarmResponseSchema);
    expect(await Promise.allSettled([client.status({}), alarm({})])).toMatchObject([
      { status: outcome },
      { status: outcome },
    ]);
    await expect(alarm({ action: etcd.AlarmRequest_AlarmAction.DEACTIVATE })).rejects.toMatchObject(DENIED);
  });

  it('lets only an administrator compact, and audits it', async () => {
    const acts: AuditedAct[] = [];
    const note = (act: AuditedAct): void => void acts.push(act);
    const { as } = await open({ audit: { note, record: async (act: AuditedAct) => note(act) } as unknown as AuditLog });
    const { revision } = (await as('write').put(KEY)).header!;
    await expect(as('write').compact({ revision })).rejects.toMatchObject(DENIED);
    await as('admin').compact({ revision });
    expect(acts.map(({ by, event }) => `${by} ${event}`)).toEqual(['admin compaction.asked', 'admin compaction.done']);
  });

  it('applies to both branches of a transaction, to locks and to open watches', async () => {
    const listeners = new Set<() => void>();
    let hidden = 'secret/';
    const allows = (_: unknown, { keys }: Permission): boolean =>
      typeof keys !== 'object' || !text(keys.key).startsWith(hidden);
    const policy: DecisionPoint = {
      allows,
      decide: (requester, all) => (all.every((one) => allows(requester, one)) ? null : { message: 'Denied.' }),
      onChange: (listener) => (listeners.add(listener), () => void listeners.delete(listener)),
    };
    const client = (await open({ policy })).as('admin');
    const failure = [{ request: { case: 'requestRange', value: under('secret') } } as const];
    await expect(client.txn({ failure })).rejects.toMatchObject(DENIED);
    await expect(client.lock({ name: bytes('secret') })).rejects.toMatchObject(DENIED);
    const { received } = await client.watch(under('secret'), under('open'));
    expect(received.map(({ canceled }) => canceled)).toEqual([true, false]);
    hidden = 'open/';
    for (const listener of listeners) listener();
    await expect
      .poll(() => received[2])
      .toMatchObject({ canceled: true, cancelReason: expect.stringContaining(DENIED.details) });
    expect(listeners.size).toBe(0);
  });
});

it('only an administrator may move the leader', async () => {
  const { as } = await open();
  const moveAs = (role: 'write' | 'admin') =>
    as(role).method(
      '/etcdserverpb.Maintenance/MoveLeader',
      etcd.MoveLeaderRequestSchema,
      etcd.HeaderResponseSchema,
    )({});
  await expect(moveAs('write')).rejects.toMatchObject(DENIED);
  await expect(moveAs('admin')).rejects.toThrow('etcdserver: bad leader transferee');
});

describe('limits', () => {
  it('refuses the watch beyond the limit, and goes on serving the other watches and calls', async () => {
    const { as } = await open({ clientWatches: 3, clientRequests: 1 });
    const client = as('write');
    const { call, received, keys } = await client.watch(KEY, KEY, KEY);
    expect(received.map(({ cancelReason }) => cancelReason)).toEqual(['', '', TOO_MANY.details]);
    expect(await (await client.watch()).failure).toMatchObject(TOO_MANY);
    await client.put(KEY);
    await expect.poll(keys).toEqual(['k', 'k']);
    call.write({ requestUnion: { case: 'cancelRequest', value: { watchId: 0n } } });
    call.write({ requestUnion: { case: 'createRequest', value: KEY } });
    await expect.poll(() => received.at(-1)).toMatchObject({ created: true, canceled: false, watchId: 2n });
  });

  it("refuses the call beyond a client's limit, and no call of another client", async () => {
    const { as } = await open({ clientRequests: 1 });
    const client = as('read');
    const { call } = client.stream('/etcdserverpb.KV/Range', etcd.RangeRequestSchema, etcd.RangeResponseSchema);
    await expect.poll(() => client.range(KEY).catch((error: unknown) => error)).toMatchObject(TOO_MANY);
    await as('write').range(KEY);
    call.cancel();
    await expect.poll(() => client.range(KEY)).toBeDefined();
  });

  it('limits the rate of writes, but not of reads', async () => {
    const time = { ...systemTime, monotonic: () => 0 };
    const client = (await open({ limits: { proposalsPerSecond: 1 }, time })).as('write');
    await client.put(KEY);
    await expect(client.put(KEY)).rejects.toMatchObject(TOO_MANY);
    expect((await client.range(KEY)).count).toBe(1n);
  });

  it('refuses large requests and other methods', async () => {
    const client = (await open()).as('admin');
    const size = LIMITS.defaultStoreRequestBytes;
    await expect(client.put({ ...KEY, value: new Uint8Array(size) })).rejects.toThrow(
      'etcdserver: request is too large',
    );
    await expect(client.put({ ...KEY, lease: 2n ** 60n })).rejects.toMatchObject({ code: status.NOT_FOUND });
    const downgrade = client.method(
      '/etcdserverpb.Maintenance/Downgrade',
      etcd.EmptyRequestSchema,
      etcd.HeaderResponseSchema,
    );
    await expect(downgrade({})).rejects.toMatchObject({ code: status.UNIMPLEMENTED });
  });
});
