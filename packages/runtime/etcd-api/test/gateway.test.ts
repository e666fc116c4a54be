// @module-tag slow
import { once } from 'node:events';
import { request as requestHttp, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { connect } from 'node:http2';
import { request as requestHttps, type RequestOptions } from 'node:https';
import { createConnection } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { status } from '@grpc/grpc-js';
import { codes, sha256Hex } from '@hypersync/base';
import { issueCertificates, parseAddress, type ClientToken } from '@hypersync/network';
import { HealthCheckRequestSchema, HealthCheckResponseSchema, ServingStatus } from '@hypersync/network/server';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { startRunning, type Running } from '../../api/test/running.ts';
import { ROUTES } from '../src/http/routes.ts';
import { openEtcdApi, type EtcdApi, type EtcdApiOptions } from '../src/index.ts';
import { bytes, TestClient } from './client.ts';

let running: Running;
beforeAll(async () => void (running = await startRunning({ nodes: 1 })));
afterAll(() => running[Symbol.asyncDispose]());

const TOKENS: ClientToken[] = [{ name: 'viewer', role: 'read', sha256: sha256Hex(bytes('secret')) }];
const base64 = (value: string): string => btoa(value);
const KEY = JSON.stringify({ key: base64('k') });
const WATCH = `{"create_request":${KEY}}`;

async function open(options: Partial<EtcdApiOptions> = {}): Promise<EtcdApi> {
  const node = running.nodes[0]!;
  const api = await openEtcdApi({ node, listen: '127.0.0.1:0', insecure: true, tokens: null, ...options });
  onTestFinished(() => api.close({ drainMs: 0 }));
  return api;
}

/** Sends a request in HTTP/1.1, which is a GET if it has no body, and resolves when the response has begun. */
async function begin(
  api: EtcdApi,
  path: string,
  body?: string,
  options: RequestOptions = {},
): Promise<IncomingMessage> {
  const send = options.ca === undefined ? requestHttp : requestHttps;
  const method = body === undefined ? 'GET' : 'POST';
  const request = send({ ...parseAddress(api.address), path, method, agent: false, ...options }).end(body);
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  return response;
}

async function ask(...args: Parameters<typeof begin>): Promise<string> {
  const response = await begin(...args);
  return `${response.statusCode} ${await readText(response)}`;
}

const openWatches = (): number | undefined => running.nodes[0]!.store.status?.watches;

describe('the JSON gateway', () => {
  it('has a route for every method that is served', async () => {
    const served = (await open()).metrics().matchAll(/open_calls\{method="(\w+)"/g);
    const routed = [...ROUTES.values()].map(({ method }) => method.split('/')[2]);
    expect(routed).toEqual(expect.arrayContaining([...served].map(([, name]) => name)));
  });

  it('applies tokens, roles and revocations, and counts its calls', async () => {
    const api = await open({ tokens: TOKENS });
    const asViewer = { headers: { authorization: 'secret' } };
    expect(await ask(api, '/v3/kv/range', KEY)).toMatch(/^400 .*user name is empty/);
    expect(await ask(api, '/v3/auth/authenticate', '{"name":"viewer","password":"secret"}')).toContain('"secret"');
    expect(await ask(api, '/v3/kv/range', KEY, asViewer)).toMatch(/^200/);
    expect(await ask(api, '/v3/auth/status', '', { headers: { 'grpc-metadata-token': 'secret' } })).toContain(':true');
    expect(await ask(api, '/v3/kv/put', KEY, asViewer)).toMatch(/^403 .*permission denied/);
    expect(api.metrics()).toContain('{method="Put",code="PERMISSION_DENIED"} 1');
    const watch = await begin(api, '/v3/watch', WATCH, asViewer);
    api.changeTokens([]);
    expect(JSON.parse((await readText(watch)).split('\n')[1]!)).toEqual({
      error: { grpc_code: 16, http_code: 401, message: 'etcdserver: invalid auth token', http_status: 'Unauthorized' },
    });
  });

  it('gives a certificate its role in HTTP/1.1 and HTTP/2, and tells anyone the version', async () => {
    const clients = [{ name: 'app', role: 'read' } as const];
    const issued = issueCertificates({ nodes: [{ id: 'n1', hosts: ['127.0.0.1'] }], clients });
    const ca = issued.authority.certificate;
    const { certificate: cert, key } = issued.clients.get('app')!;
    const api = await open({ credentials: { ...issued.nodes.get('n1')!, ca } });
    expect(await ask(api, '/version', undefined, { ca })).toBe('200 {"etcdserver":"3.5.24","etcdcluster":"3.5.0"}');
    expect(await ask(api, '/v3/kv/range', KEY, { ca })).toMatch(/^400 .*user name is empty/);
    expect(await ask(api, '/v3beta/kv/range', KEY, { ca, cert, key })).toMatch(/^200/);
    const session = connect(`https://${api.address}`, { ca, cert, key });
    onTestFinished(() => session.destroy());
    const post = (path: string) => readText(session.request({ ':method': 'POST', ':path': path }).end(KEY));
    expect(await post('/v3/kv/range')).toContain('"header"');
    expect(await post('/v3/kv/put')).toContain('permission denied');
  });

  it.each<OutgoingHttpHeaders>([
    { origin: 'https://page.example' },
    { origin: 'null' },
    { host: 'rebound.example', origin: 'http://rebound.example' },
  ])('refuses a web page that sends %j', async (headers) => {
    const api = await open();
    const put = JSON.stringify({ key: base64('from a page') });
    expect(await ask(api, '/v3/kv/put', put, { headers })).toMatch(/^403 .*HS-2314/);
    expect(await ask(api, '/v3/kv/range', put)).not.toContain('kvs');
    expect(api.refusals().get(codes.originNotAllowed)?.count).toBe(1);
  });

  it('answers each request of a stream while the body is open, and ends the call when the client leaves', async () => {
    const api = await open();
    const session = connect(`http://${api.address}`);
    onTestFinished(() => session.destroy());
    const inHttp1 = requestHttp({ ...parseAddress(api.address), path: '/v3/watch', method: 'POST' });
    const inHttp2 = session.request({ ':method': 'POST', ':path': '/v3/watch' });
    for (const request of [inHttp1, inHttp2]) request.write(WATCH + WATCH.slice(0, 9));
    const [response] = (await once(inHttp1, 'response')) as [IncomingMessage];
    expect(response.headers['x-accel-buffering']).toBe('no');
    await expect.poll(openWatches).toBe(2);
    for (const request of [inHttp1, inHttp2]) request.write(WATCH.slice(9));
    await expect.poll(openWatches).toBe(4);
    response.destroy();
    inHttp2.destroy();
    await expect.poll(openWatches).toBe(0);
  });

  it('refuses a request that is too large, and serves the next one on its connection', async () => {
    const api = await open();
    const post = (body: string) =>
      `POST /v3/kv/put HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
    const put = (length: number) => post(JSON.stringify({ key: base64('large'), value: 'A'.repeat(length) }));
    const socket = createConnection(parseAddress(api.address));
    onTestFinished(() => void socket.destroy());
    let received = '';
    socket.on('data', (chunk) => (received += String(chunk)));
    socket.write(put(2_200_000) + put(8_000_000) + put(1_000_000));
    await expect
      .poll(() => received.match(/(?<=HTTP\/1.1 )\d+/g))
      .toEqual([expect.stringMatching(/^(400|429)$/), '429', '200']);
  });

  it('sends a large range in pieces, and the large events of a revision in one chunk', async () => {
    const api = await open();
    const { store } = running.nodes[0]!;
    const value = new Uint8Array(400_000);
    for (let index = 0; index < 20; index++) await store.execute({ type: 'put', key: bytes(`big/${index}`), value });
    const range = { key: base64('big/'), range_end: base64('big0') };
    /** Returns the sizes of the HTTP chunks of a response, once they amount to all the values. */
    const chunkSizes = async (path: string, body: object): Promise<number[]> => {
      const json = JSON.stringify(body);
      const socket = createConnection(parseAddress(api.address));
      socket.write(`POST ${path} HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${json.length}\r\n\r\n${json}`);
      let received = '';
      for await (const data of socket) if ((received += String(data)).length > 20 * 533_336) break;
      return [...received.matchAll(/\r\n([0-9a-f]+)\r\n/g)].map(([, size = '']) => Number.parseInt(size, 16));
    };
    expect((await chunkSizes('/v3/kv/range', range)).length).toBeGreaterThan(4);
    const { kvs } = JSON.parse((await ask(api, '/v3/kv/range', JSON.stringify(range))).slice(4));
    expect(kvs.map((kv: { value: string }) => kv.value.length)).toEqual(Array.from({ length: 20 }, () => 533_336));
    const { revision } = await store.execute({ type: 'delete', key: bytes('big/'), end: bytes('big0') });
    const watch = { create_request: { ...range, start_revision: revision, prev_kv: true } };
    expect(await chunkSizes('/v3/watch', watch)).toHaveLength(2);
  });

  it('serves pipelined requests one at a time, and closes a connection with too many', async () => {
    const api = await open();
    const socket = createConnection(parseAddress(api.address));
    const watch = `POST /v3/watch HTTP/1.1\r\nhost: localhost\r\ncontent-length: ${WATCH.length}\r\n\r\n${WATCH}`;
    socket.on('error', () => {}).write(watch.repeat(3));
    await once(socket, 'data');
    expect(api.metrics()).toContain('open_calls{method="Watch"} 1');
    socket.write(watch.repeat(40));
    await expect.poll(() => api.metrics()).toContain('open_calls{method="Watch"} 0');
  });

  it('ends a call at its deadline, and names a method that is not implemented', async () => {
    const api = await open();
    const headers = { 'grpc-timeout': '50m' };
    expect(await ask(api, '/v3/election/observe', '{"name":"YQ=="}', { headers })).toMatch(/^504 /);
    expect(await ask(api, '/v3/auth/user/list', '{}')).toMatch(/^501 .*"code":12/);
  });
});

describe('health', () => {
  const HEALTH = '/grpc.health.v1.Health';

  it('needs no credentials, and tells a lost quorum from a dead node', async () => {
    await using cluster = await startRunning({ nodes: 2 });
    const [node, other] = cluster.nodes;
    await node!.readBarrier();
    const api = await open({ node: node!, tokens: TOKENS });
    using client = new TestClient(api.address);
    const check = client.method(`${HEALTH}/Check`, HealthCheckRequestSchema, HealthCheckResponseSchema);
    const watch = client.stream(`${HEALTH}/Watch`, HealthCheckRequestSchema, HealthCheckResponseSchema);
    const watched = () => watch.received.at(-1)?.status;
    watch.call.end({});
    await expect.poll(watched).toBe(ServingStatus.SERVING);
    // A pause of this process can start an election, during which the node is rightly reported as not serving.
    await expect.poll(() => check({ service: 'etcdserverpb.KV' })).toMatchObject({ status: ServingStatus.SERVING });
    await expect(check({ service: 'other' })).rejects.toMatchObject({ code: status.NOT_FOUND });
    await expect.poll(() => ask(api, '/health')).toBe('200 {"health":"true","reason":""}');
    await expect.poll(() => ask(api, '/readyz/linearizable_read?verbose')).toBe('200 [+]linearizable_read ok\nok\n');

    await other!.stop({ drainMs: 0 });
    await expect.poll(watched).toBe(ServingStatus.NOT_SERVING);
    await expect.poll(() => ask(api, '/health')).toBe('503 {"health":"false","reason":"RAFT NO LEADER"}');
    expect(await ask(api, '/readyz')).toMatch(/^503 .*\[-\]linearizable_read failed/s);
    expect(await ask(api, '/health?serializable=true')).toMatch(/^200/);
    expect(await ask(api, '/livez')).toBe('200 ok\n');
    await node!.stop({ drainMs: 0 });
    expect(await ask(api, '/livez')).toMatch(/^503/);
  });
});
