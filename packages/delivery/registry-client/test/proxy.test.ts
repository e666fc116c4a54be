import { toUtf8 } from '@hypersync/base';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import https from 'node:https';
import net, { type AddressInfo } from 'node:net';
import { inspect } from 'node:util';
import { beforeEach, expect, onTestFinished, test } from 'vitest';
import { parseAddress, type RegistryOptions } from '../src/index.ts';
import { publishPackage } from './publish-package.ts';
import { isExempt } from '../src/http/no-proxy.ts';
import { proxyFor } from '../src/http/proxy.ts';
import { errorOf } from './errors.ts';
import { resolveToLoopback, serveSilence } from './loopback.ts';
import { useManualClock } from './manual-clock.ts';
import { connect, serve, serveProxy, serveTls, testAuthority } from './servers.ts';

const REGISTRY = new URL('https://registry.test');
beforeEach(resolveToLoopback);

async function fetchThrough(proxy: string, options: Partial<RegistryOptions> = {}): Promise<Uint8Array | null> {
  const environment = { HTTPS_PROXY: proxy };
  const registry = await connect(REGISTRY.href, { ca: testAuthority(), environment, ...options });
  onTestFinished(() => registry.close());
  return registry.metadata('metadata/timestamp.json', 100);
}

test.each([
  [{ HTTPS_PROXY: 'proxy.test:3128' }, { host: 'proxy.test', port: 3128, secure: false }],
  [{ HTTPS_PROXY: 'proxy.test' }, { port: 1080 }],
  [{ HTTPS_PROXY: 'proxy.test:80' }, { port: 80 }],
  [{ HTTPS_PROXY: ' HTTP://Proxy.Test/ ' }, { host: 'proxy.test', port: 80 }],
  [{ HTTPS_PROXY: 'https://[::1]' }, { host: '::1', port: 443, secure: true }],
  [{ https_proxy: 'a.test:1', HTTPS_PROXY: 'b.test:2' }, { host: 'a.test' }],
  [{ https_proxy: '', HTTPS_PROXY: 'b.test:2' }, { host: 'b.test' }],
  [{ HTTPS_PROXY: '', ALL_PROXY: 'c.test:3' }, { variable: 'ALL_PROXY' }],
  [{ HTTPS_PROXY: 'b.test:2', ALL_PROXY: 'socks5://c.test' }, { host: 'b.test' }],
])('%j selects the proxy %j', (environment, proxy) => {
  expect(proxyFor(REGISTRY, environment)).toMatchObject(proxy);
});

test.each([
  {},
  { HTTPS_PROXY: '' },
  { HTTP_PROXY: 'proxy.test:1' },
  { HTTPS_PROXY: 'proxy.test:1', no_proxy: '', NO_PROXY: 'test' },
  { ALL_PROXY: 'socks5://proxy.test', NO_PROXY: '*' },
])('%j selects a direct connection', (environment) => {
  expect(proxyFor(REGISTRY, environment)).toBeNull();
});

test.each([
  ['corp.test', 'registry.corp.test', true],
  ['.corp.test', 'corp.test', true],
  ['*.corp.test', 'a.b.corp.test', true],
  ['other.test, CORP.test.', 'registry.corp.test.', true],
  ['other.test corp.test', 'corp.test', true],
  ['other.test,*', 'corp.test', true],
  ['corp.test', 'notcorp.test', false],
  [', .,', 'corp.test', false],
  ['corp.test:443', 'corp.test', true],
  ['corp.test:8443', 'corp.test', false],
  ['10.1.2.3:8443', '10.1.2.3:8443', true],
  ['2.3', '10.1.2.3', false],
  ['10.0.0.0/8', '10.1.2.3', true],
  ['10.0.0.0/16', '10.1.2.3', false],
  ['10.0.0.0/33,10.0.0.0/', '10.1.2.3', false],
  ['10.0.0.0/8', 'corp.test', false],
  ['fd00:0::1', '[fd00::1]', true],
  ['[fd00::1]:8443', '[fd00::1]:8443', true],
  ['fd00::/8', '[fd12::1]', true],
])('NO_PROXY=%s and %s: %s', (list, host, exempt) => {
  expect(isExempt(list, new URL(`https://${host}`))).toBe(exempt);
});

test.each([
  ['ops:a#b/c?d', 'ops:a#b/c?d'],
  ['ops@corp.test:p@ss:w', 'ops@corp.test:p@ss:w'],
  ['CORP%5Cops:100%', 'CORP\\ops:100%'],
  ['ops:gr%C3%BC n€', 'ops:grü n€'],
  ['ops', 'ops:'],
])('the credentials %s reach the proxy as %s', async (written, sent) => {
  await using server = await serveTls((_, response) => void response.end('{}'));
  await using proxy = await serveProxy(server.port);
  expect(await fetchThrough(`${written}@proxy.test:${proxy.port}`)).toEqual(toUtf8('{}'));
  expect(proxy.seen[0]?.authorization).toBe(`Basic ${Buffer.from(sent).toString('base64')}`);
});

test('a proxy can itself be reached over TLS, and its certificate is verified', async () => {
  await using server = await serveTls((_, response) => void response.end('{}'));
  const [key, cert] = ['key', 'pem'].map((end) => readFileSync(new URL(`fixtures/server.${end}`, import.meta.url)));
  const proxy = https.createServer({ key, cert }).on('connect', (_, socket) => {
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    const onward = net.connect(server.port, '127.0.0.1');
    for (const end of [socket, onward]) end.on('error', () => undefined);
    socket.pipe(onward).pipe(socket);
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
  const { port } = proxy.address() as AddressInfo;
  expect(await fetchThrough(`https://127.0.0.1:${port}`)).toEqual(toUtf8('{}'));
  const error = await errorOf(fetchThrough(`https://other.test:${port}`));
  expect(error).toMatchObject({ code: 'HS-1410', message: expect.stringContaining('ALTNAME') });
});

test.each([
  'socks5://ops:Marzipan@127.0.0.1:1080',
  'socks5h://127.0.0.1',
  'http://ops:Marzipan',
  'http://ops:Marzipan@127.0.0.1:99999',
  'http://ops:Marzipan@127.0.0.1/proxy.pac',
  'http://',
])('the proxy %s is refused without a request and without showing its password', async (value) => {
  await using server = await serveTls((_, response) => void response.end('{}'));
  const error = await errorOf(fetchThrough(value, { address: `https://registry.test:${server.port}` }));
  expect(error.code).toBe('HS-1420');
  expect(inspect(error, { depth: 9 })).not.toContain('Marzipan');
  expect(server.seen).toEqual([]);
});

test('a dead, silent or refusing proxy is named, but its password is not', async () => {
  const dead = await serve(() => undefined);
  await dead[Symbol.asyncDispose]();
  const ntlm = 'HTTP/1.1 407 Denied\r\nProxy-Authenticate: NTLM\r\n\r\n';
  const proxies = [
    [dead.port, /ECONNREFUSED/],
    [(await serveSilence()).port, /did not answer within 0.2 s/, 200],
    [(await serveSilence('SSH-2.0-OpenSSH\r\n')).port, /HPE_/],
    [(await serveSilence('HTTP/1.1 407 Denied\r\n\r\n')).port, /rejected the credentials/],
    [(await serveSilence(ntlm)).port, /requires NTLM/],
  ] as const;
  for (const [port, words, connectTimeoutMs = 600_000] of proxies) {
    const network = { connectTimeoutMs, retries: 0 };
    const error = await errorOf(fetchThrough(`http://ops:Marzipan#7@127.0.0.1:${port}`, { network }));
    expect(error).toMatchObject({ code: 'HS-1410', message: expect.stringContaining(`127.0.0.1:${port}`) });
    expect(error.message + error.hint).toMatch(words);
    expect(inspect(error, { depth: 9 })).not.toMatch(/Marzipan|b3BzOk1hcnppcGFu/);
  }
});

test('the TLS handshake has a time limit, inside a tunnel and without one', async () => {
  const advance = useManualClock();
  const network = { connectTimeoutMs: 600_000, retries: 1 };
  const expireHandshakes = async (sockets: readonly net.Socket[]): Promise<void> => {
    for (let attempt = 0; attempt <= network.retries; attempt++) {
      // A CONNECT request is shorter than this, and a ClientHello is longer.
      await expect.poll(() => sockets[attempt]?.bytesRead ?? 0).toBeGreaterThan(200);
      advance(network.connectTimeoutMs);
    }
  };
  const proxy = await serveSilence('HTTP/1.1 200 OK\r\n\r\n');
  const tunnelled = errorOf(fetchThrough(`127.0.0.1:${proxy.port}`, { network }));
  await expireHandshakes(proxy.sockets);
  expect(await tunnelled).toMatchObject({ code: 'HS-1402', message: expect.stringContaining('through the proxy') });
  const server = await serveSilence();
  const direct = errorOf(fetchThrough('', { network, address: `https://registry.test:${server.port}` }));
  await expireHandshakes(server.sockets);
  expect(await direct).toMatchObject({ code: 'HS-1402', message: expect.stringContaining('within 600 s') });
  await expect
    .poll(() => [...proxy.sockets, ...server.sockets].map(({ closed }) => closed))
    .toEqual(Array(4).fill(true));
});

test.each(['', 'HTTP/1.1 200 OK\r\n\r\n'])('aborting closes a tunnel that has only received %j', async (reply) => {
  const proxy = await serveSilence(reply);
  const stop = new AbortController();
  const network = { connectTimeoutMs: 600_000 };
  const failure = errorOf(fetchThrough(`127.0.0.1:${proxy.port}`, { signal: stop.signal, network }));
  await expect.poll(() => proxy.sockets[0]?.bytesRead).toBeGreaterThan(reply === '' ? 0 : 200);
  stop.abort();
  expect((await failure).code).toBe('HS-1006');
  await expect.poll(() => proxy.sockets[0]?.closed).toBe(true);
});

test('the connect timeout does not cut an open tunnel', async () => {
  const advance = useManualClock();
  await using server = await serveTls((_, response) => {
    advance(1200);
    response.end('{}');
  });
  await using proxy = await serveProxy(server.port);
  expect(await fetchThrough(proxy.address, { network: { connectTimeoutMs: 1000, retries: 0 } })).toEqual(toUtf8('{}'));
});

test('publishing uses the proxy too', async () => {
  await using server = await serveTls((request, response) => {
    request.resume().on('end', () => response.writeHead(request.method === 'PUT' ? 201 : 404).end('{}'));
  });
  await using proxy = await serveProxy(server.port);
  const outcome = await publishPackage({
    address: REGISTRY.href,
    token: null,
    ca: testAuthority(),
    environment: { https_proxy: `127.0.0.1:${proxy.port}` },
    manifest: { name: '@hypersync/runtime', version: '1.0.0' },
    tarball: new Uint8Array(1_000_000),
    tag: 'latest',
  });
  expect(outcome).toBe('published');
  expect(proxy.seen).toMatchObject([{ method: 'CONNECT', path: 'registry.test:443' }]);
});

test.each([
  'https://ops:Marzipan#7@registry.test',
  'https://ops:Marzipan/7@registry.test',
  'https://ops:77#Marzipan@registry.test',
  'ops:Marzipan@registry.test',
  'Marzipan:x@registry.test',
  'ftp://ops:Marzipan@registry.test',
  'https://Marzipan@registry.test',
  'https://registry.test/?token=Marzipan',
  'https://registry.test/?user=a@b&token=Marzipan',
])('the rejected address %s is not shown with its secret', async (address) => {
  const error = await errorOf((async () => parseAddress(address))());
  expect(error.code).toBe('HS-1405');
  expect(inspect(error)).not.toMatch(/marzipan/i);
});
