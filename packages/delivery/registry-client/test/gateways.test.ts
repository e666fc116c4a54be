import { seededRandom, sha512Hex, toUtf8 } from '@hypersync/base';
import { setTimeout as delay } from 'node:timers/promises';
import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync, zstdCompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { realWait } from '../src/retry.ts';
import { errorOf } from './errors.ts';
import { useManualClock } from './manual-clock.ts';
import { connect, serve, type Handler } from './servers.ts';

const TARBALL = new Uint8Array(gzipSync(seededRandom(7).bytes(50_000)));
const WANTED = { name: '@hypersync/runtime', version: '1.2.3', size: TARBALL.length, sha512: sha512Hex(TARBALL) };
const TIMESTAMP = 'metadata/timestamp.json';
const PAGE = '<!DOCTYPE html><html><title>Corporate gateway</title></html>';
const HTML = { 'content-type': 'text/html' };

/** Supports ranges, but drops every connection after 4,000 bytes. */
const flaky =
  (bytes: Uint8Array, headers: object = {}): Handler =>
  (request, response) => {
    const from = Number(/\d+/.exec(request.headers.range ?? '0')?.[0]);
    const range = from === 0 ? {} : { 'content-range': `bytes ${from}-${bytes.length - 1}/${bytes.length}` };
    response.writeHead(from === 0 ? 200 : 206, { ...headers, ...range, 'content-length': bytes.length - from });
    if (bytes.length - from <= 4000) response.end(bytes.subarray(from));
    else response.write(bytes.subarray(from, from + 4000), () => response.destroy());
  };

test.each([
  ['plain', flaky(TARBALL)],
  ['encoded', flaky(gzipSync(TARBALL), { 'content-encoding': 'gzip' })],
])('attempts that make progress on a %s download do not use up the retries', async (_, handler) => {
  await using server = await serve(handler);
  const registry = await connect(server.address, { network: { retries: 1 } });
  expect(await registry.tarball(WANTED)).toEqual(TARBALL);
  expect(server.seen).toHaveLength(13);
});

test.each([0, 7])('%i retries can be configured', async (retries) => {
  await using server = await serve((_, response) => void response.writeHead(503).end());
  const registry = await connect(server.address, { network: { retries } });
  expect((await errorOf(registry.metadata(TIMESTAMP, 100))).code).toBe('HS-1415');
  expect(server.seen).toHaveLength(retries + 1);
});

test('the idle timeout decides whether a gateway may hold a download while it scans', async () => {
  const advance = useManualClock();
  await using server = await serve((_, response) => {
    advance(400);
    response.end(TARBALL);
  });
  const hasty = await connect(server.address, { network: { idleTimeoutMs: 50, retries: 0 } });
  expect((await errorOf(hasty.tarball(WANTED))).code).toBe('HS-1402');
  const patient = await connect(server.address, { network: { connectTimeoutMs: 200, idleTimeoutMs: 5000 } });
  expect(await patient.tarball(WANTED)).toEqual(TARBALL);
});

test('the wait for the first byte does not count against the minimum rate', async () => {
  const advance = useManualClock();
  await using server = await serve((_, response) => {
    advance(900);
    response.write(TARBALL.subarray(0, 1));
    // Let the client receive the byte, from which it measures the rate.
    void delay(20).then(() => {
      advance(400);
      response.end(TARBALL.subarray(1));
    });
  });
  const patience = { idleMs: 5000, minBytesPerSecond: 1000, graceMs: 700 };
  const registry = await connect(server.address, { patience, network: { retries: 0 } });
  expect(await registry.tarball(WANTED)).toEqual(TARBALL);
});

test.each([
  ['45', 45_000],
  ['Sun, 06 Nov 1994 08:50:07 GMT', 30_000],
  ['Sunday, 06-Nov-94 08:50:07 GMT', 30_000],
  ['Sun Nov  6 08:50:07 1994', 30_000],
  ['Sun, 06 Nov 1994 08:00:00 GMT', 0],
  ['soon', 100],
  ['', 100],
])('Retry-After: %s causes a pause of %i ms', async (value, pause) => {
  const headers = { 'retry-after': value, date: 'Sun, 06 Nov 1994 08:49:37 GMT' };
  await using server = await serve((_, response) => void response.writeHead(429, headers).end());
  const pauses: number[] = [];
  const registry = await connect(server.address, {
    network: { retries: 1 },
    wait: async (milliseconds) => void pauses.push(Math.round(milliseconds)),
    random: { bytes: (length) => new Uint8Array(length).fill(128) },
  });
  await errorOf(registry.metadata(TIMESTAMP, 100));
  expect(pauses).toEqual([pause]);
});

test('a Retry-After beyond the limit ends the attempts and says when to return', async () => {
  await using server = await serve((_, response) => void response.writeHead(503, { 'retry-after': '3600' }).end());
  const error = await errorOf((await connect(server.address)).metadata(TIMESTAMP, 100));
  expect(error).toMatchObject({ code: 'HS-1415', hint: expect.stringContaining('60 minutes') });
  expect(server.seen).toHaveLength(1);
});

test('aborting ends the pause between attempts', async () => {
  await using server = await serve((_, response) => void response.writeHead(503, { 'retry-after': '200' }).end());
  const stop = new AbortController();
  const onRetry = (): void => void setImmediate(() => stop.abort());
  const registry = await connect(server.address, { wait: realWait, signal: stop.signal, onRetry });
  expect((await errorOf(registry.metadata(TIMESTAMP, 100))).code).toBe('HS-1006');
});

test.each([
  ['gzip', gzipSync],
  ['X-Gzip', gzipSync],
  ['deflate', deflateSync],
  ['deflate', deflateRawSync],
  ['br', brotliCompressSync],
  ['zstd', zstdCompressSync],
  ['gzip, br', (bytes: Uint8Array) => brotliCompressSync(gzipSync(bytes))],
  ['UTF-8', (bytes: Uint8Array) => bytes],
])('tarballs and metadata can have the content encoding %s', async (encoding, encode) => {
  await using server = await serve((request, response) => {
    response.setHeader('content-encoding', encoding);
    response.end(encode(request.url?.endsWith('.tgz') === true ? TARBALL : toUtf8('{}')));
  });
  const registry = await connect(server.address);
  expect(await registry.tarball(WANTED)).toEqual(TARBALL);
  expect(await registry.metadata(TIMESTAMP, 2)).toEqual(toUtf8('{}'));
});

test('a tarball that is wrongly labelled as gzip-encoded is not decoded', async () => {
  await using server = await serve((_, response) => void response.setHeader('content-encoding', 'gzip').end(TARBALL));
  expect(await (await connect(server.address)).tarball(WANTED)).toEqual(TARBALL);
});

test('an encoded body cannot expand beyond its limit', async () => {
  const bomb = gzipSync(Buffer.alloc(8_000_000));
  await using server = await serve((_, response) => void response.setHeader('content-encoding', 'gzip').end(bomb));
  const registry = await connect(server.address);
  expect((await errorOf(registry.tarball(WANTED))).code).toBe('HS-1408');
  expect((await errorOf(registry.metadata(TIMESTAMP, 16_000))).code).toBe('HS-1008');
});

test.each([
  [403, HTML, PAGE, /firewall.*Corporate gateway/],
  [403, {}, 'Blocked by policy 7', /firewall.*Blocked by policy 7/],
  [403, HTML, PAGE.padEnd(100_000), /firewall/],
  [511, HTML, PAGE, /login page/],
  [200, HTML, PAGE, /login page.*Corporate gateway/],
  [200, {}, `\uFEFF\n${PAGE.padEnd(100_000)}`, /login page/],
  [200, HTML, 'Please sign in', /login page/],
])("a gateway's answer with status %i (%#) is reported as such", async (status, headers, body, words) => {
  await using server = await serve((_, response) => void response.writeHead(status, headers).end(body));
  const registry = await connect(server.address);
  const calls = [
    () => registry.metadata(TIMESTAMP, 16_000),
    () => registry.tarball(WANTED),
    () => registry.bundle(WANTED),
    () => connect(server.address, { kind: 'auto' }),
  ];
  for (const call of calls) {
    const error = await errorOf(call());
    expect(error).toMatchObject({ code: 'HS-1419', message: expect.stringMatching(words) });
    expect(JSON.stringify(error)).not.toMatch(/license/i);
  }
});

test.each([200, 401])('a redirect to a login portal that answers %i names the portal', async (status) => {
  await using portal = await serve((_, response) => void response.writeHead(status, HTML).end(PAGE));
  const location = `${portal.address}/login?session=Marzipan`;
  await using server = await serve((_, response) => void response.writeHead(302, { location }).end());
  const error = await errorOf((await connect(server.address)).metadata(TIMESTAMP, 100));
  expect(error).toMatchObject({ code: 'HS-1419', message: expect.stringContaining(`${portal.address}/login)`) });
});

test.each([
  [401, PAGE],
  [403, '{"error":"user is not allowed"}'],
  [403, ''],
])("a mirror's %i points to --token-file and not to the license", async (status, body) => {
  await using server = await serve((_, response) => void response.writeHead(status).end(body));
  const error = await errorOf((await connect(server.address)).metadata(TIMESTAMP, 100));
  expect(error.hint).toContain('--token-file');
  expect(JSON.stringify(error)).not.toMatch(/license/i);
});

test('files that a mirror labels as HTML are still accepted', async () => {
  await using server = await serve(
    (request, response) =>
      void response.writeHead(200, HTML).end(request.url?.endsWith('.tgz') === true ? TARBALL : '{}'),
  );
  const registry = await connect(server.address);
  expect(await registry.tarball(WANTED)).toEqual(TARBALL);
  expect(await registry.metadata(TIMESTAMP, 2)).toEqual(toUtf8('{}'));
});
