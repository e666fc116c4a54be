import { sha512Hex, toUtf8 } from '@hypersync/base';
import { once } from 'node:events';
import { ClientRequest, createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { networkInterfaces } from 'node:os';
import { brotliCompressSync, deflateSync, gzipSync } from 'node:zlib';
import { expect, onTestFinished, test, vi } from 'vitest';
import { createConnection, type ConnectionOptions } from '../src/connection.ts';
import { milliseconds } from '../src/http/transfer-watch.ts';
import { secretOf } from '../src/index.ts';
import { publishPackage } from './publish-package.ts';
import { fetchPackument } from '../src/packument.ts';
import { errorOf } from './errors.ts';
import { serveSilence } from './loopback.ts';
import { useManualClock } from './manual-clock.ts';
import { serve, serveProxy, serveTls, testAuthority, type Handler } from './servers.ts';

const NAME = '@hypersync/mechanism-raft';
const PACKUMENT = JSON.stringify({ name: NAME });
const COMMON = { token: secretOf('ops:secret'), environment: {}, wait: async () => undefined };
const BASIC = `Basic ${btoa('ops:secret')}`;
const ONCE = { network: { retries: 0 } };

const answering =
  (status: number, headers: Record<string, string> = {}, body: string | Uint8Array = ''): Handler =>
  (_, response) =>
    void response.writeHead(status, headers).end(body);
const packument = answering(200, {}, PACKUMENT);

function read(address: string, options: Partial<ConnectionOptions> = {}): Promise<unknown> {
  const connection = createConnection({ ...COMMON, address, ...options });
  onTestFinished(() => connection.transport.close());
  return fetchPackument(connection, NAME, 'application/json');
}

function publish(address: string, tarball: Uint8Array, options: Partial<ConnectionOptions> = {}): Promise<string> {
  const manifest = { name: NAME, version: '1.0.0' };
  return publishPackage({ ...COMMON, address, manifest, tarball, tag: 'latest', ...options });
}

/** A registry without packages, whose uploads go to `put`. */
const empty =
  (put: (...exchange: Parameters<Handler>) => unknown): Handler =>
  (request, response) =>
    (request.method === 'PUT' ? put : answering(404))(request, response);

test('npm-registry-fetch sends packument reads and uploads', async () => {
  const logged: string[] = [];
  const listen = (_level: string, _topic: string, line: string): void => void logged.push(line);
  process.on('log', listen);
  onTestFinished(() => void process.off('log', listen));
  await using server = await serve(empty(answering(201)));
  await publish(server.address, toUtf8('raft'));
  expect(logged.join('\n')).toMatch(/^GET 404 .*raft.*\nPUT 201 .*raft/);
});

test('only the configured proxy is used, whatever the variables of the process say', async () => {
  await using server = await serveTls(packument);
  await using proxy = await serveProxy(server.port);
  await using other = await serveProxy({ refuse: 403 });
  vi.stubEnv('https_proxy', other.address);
  onTestFinished(() => void vi.unstubAllEnvs());
  const ca = testAuthority();
  expect(await read(server.address, { ca })).toEqual({ name: NAME });
  const environment = { HTTPS_PROXY: proxy.address };
  expect(await read('https://registry.test', { ca, environment })).toEqual({ name: NAME });
  expect(proxy.seen).toMatchObject([{ path: 'registry.test:443' }]);
  expect(other.seen).toEqual([]);
});

test('proxy and certificate failures keep their codes', async () => {
  await using proxy = await serveProxy({ refuse: 407 });
  const through = (HTTPS_PROXY: string) => errorOf(read('https://registry.test', { environment: { HTTPS_PROXY } }));
  expect(await through(proxy.address)).toMatchObject({ code: 'HS-1410', details: { status: 407 } });
  expect((await through(`socks5://127.0.0.1:${proxy.port}`)).code).toBe('HS-1420');
  await using untrusted = await serveTls(packument);
  expect((await errorOf(read(untrusted.address))).code).toBe('HS-1403');
});

test.each([
  ['a firewall', answering(403, {}, '<title>Blocked</title>'), 'HS-1419', 1],
  ['a login page', answering(200, { 'content-type': 'text/html' }, '<html>Sign in</html>'), 'HS-1419', 1],
  ['a redirect without a target', answering(302), 'HS-1417', 1],
  ['a redirect to a data URL', answering(302, { location: `data:,${PACKUMENT}` }), 'HS-1406', 1],
  ['a redirect loop', answering(302, { location: '/again' }), 'HS-1406', 21],
  ['a damaged encoding', answering(200, { 'content-encoding': 'gzip' }, PACKUMENT), 'HS-1407', 1],
  ['an overloaded server', answering(503), 'HS-1415', 1],
])('%s is reported without retries by the library', async (_, handler, code, requests) => {
  await using server = await serve(handler);
  expect((await errorOf(read(server.address, ONCE))).code).toBe(code);
  expect(server.seen).toHaveLength(requests);
});

test('Retry-After is honoured, and a truncated packument is fetched again', async () => {
  const truncated: Handler = (_, response) =>
    void response.writeHead(200, { 'content-length': 99 }).write('{', () => response.destroy());
  const handlers = [answering(429, { 'retry-after': '7' }), truncated, packument];
  await using server = await serve((request, response) => handlers.shift()?.(request, response));
  const onRetry = vi.fn();
  expect(await read(server.address, { onRetry })).toEqual({ name: NAME });
  expect(onRetry.mock.calls).toMatchObject([
    [{ code: 'HS-1415' }, 7000],
    [{ code: 'HS-1407' }, expect.any(Number)],
  ]);
});

test.each([
  ['gzip', gzipSync],
  ['deflate', deflateSync],
  ['br', brotliCompressSync],
])('a packument can be encoded with %s', async (coding, encode) => {
  await using server = await serve(answering(200, { 'content-encoding': coding }, encode(PACKUMENT)));
  expect(await read(server.address)).toEqual({ name: NAME });
});

test.each([
  ['headers', ''],
  ['body', 'HTTP/1.1 200 OK\r\ncontent-length: 99\r\n\r\n{'],
  ['error page', 'HTTP/1.1 500 Error\r\ncontent-length: 99\r\n\r\n{'],
])('waiting for the %s ends at the idle limit or on the signal', async (_, reply) => {
  const { port, sockets } = await serveSilence(reply);
  const address = `http://127.0.0.1:${port}`;
  const idle = await errorOf(read(address, { network: { retries: 0, idleTimeoutMs: 100 } }));
  expect(idle.message).toContain('no data arrived for 100 ms');
  expect((await errorOf(read(address, { signal: AbortSignal.timeout(100) }))).code).toBe('HS-1006');
  expect((await errorOf(read(address, { signal: AbortSignal.abort() }))).code).toBe('HS-1006');
  await expect.poll(() => sockets.filter((socket) => !socket.destroyed)).toEqual([]);
});

test('a redirected upload is sent again in full, with the credential', async () => {
  const tarball = new Uint8Array(300_000).fill(7);
  let stored = '';
  await using server = await serve(
    empty(async (request, response) => {
      const body = Buffer.concat(await request.toArray()).toString();
      if (request.url === '/moved') stored = body;
      response.writeHead(request.url === '/moved' ? 201 : 307, { location: '/moved' }).end();
    }),
  );
  expect(await publish(server.address, tarball)).toBe('published');
  const { data } = JSON.parse(stored)._attachments[`${NAME}-1.0.0.tgz`];
  expect(sha512Hex(Buffer.from(data, 'base64'))).toBe(sha512Hex(tarball));
  expect(server.seen.at(-1)).toMatchObject({ method: 'PUT', path: '/moved', authorization: BASIC });
});

test('an upload is not redirected to another origin or turned into a GET', async () => {
  await using other = await serve(answering(201));
  for (const redirect of [answering(307, { location: other.address }), answering(303, { location: '/done' })]) {
    await using server = await serve(empty(redirect));
    expect((await errorOf(publish(server.address, toUtf8('raft')))).code).toBe('HS-1406');
    expect(server.seen).toHaveLength(2);
  }
  expect(other.seen).toEqual([]);
});

test('a slow upload that makes progress outlasts the idle limit', async () => {
  // A server that reads slowly cannot set the pace, because socket buffers hide megabytes of progress from the sender.
  const advance = useManualClock();
  const bytesPerMs = 100;
  const { write } = ClientRequest.prototype;
  const slowWrite = vi.spyOn(ClientRequest.prototype, 'write');
  onTestFinished(() => slowWrite.mockRestore());
  slowWrite.mockImplementation(function (
    this: ClientRequest,
    chunk: Uint8Array,
    written: (error?: Error | null) => void,
  ) {
    return write.call(this, chunk, 'utf8', (error) => {
      advance(chunk.length / bytesPerMs);
      written(error);
    });
  } as never);
  await using server = await serve(empty((request, response) => request.resume().on('end', () => response.end())));
  const network = { retries: 0, idleTimeoutMs: 1000 };
  expect(await publish(server.address, new Uint8Array(1_000_000), { network })).toBe('published');
  expect(milliseconds()).toBeGreaterThan(10 * network.idleTimeoutMs);
});

const hasIpv6 = Object.values(networkInterfaces()).some((list) => list?.some(({ address }) => address === '::1'));

test('a registry can have an IPv6 address', async ({ skip }) => {
  skip(!hasIpv6, 'the machine has no IPv6');
  const server = createServer(packument);
  await once(server.listen(0, '::1'), 'listening');
  onTestFinished(() => void server.close());
  expect(await read(`http://[::1]:${(server.address() as AddressInfo).port}`)).toEqual({ name: NAME });
});
