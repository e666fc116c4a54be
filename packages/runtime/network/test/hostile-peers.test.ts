// @module-tag slow
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { ErrorCode } from '@hypersync/base';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { memberTlsOptions, tlsOptions } from '../src/tls/credentials.ts';
import { encodeFrame, PART_OVERHEAD, readFrame, type Part } from '../src/peer/frame.ts';
import { dial, type Dialled } from '../src/grpc/dialer.ts';
import { listen } from '../src/grpc/listener.ts';
import { issueCertificates } from '../src/index.ts';
import { FRAME_PAYLOAD } from '../src/grpc/frame-writer.ts';
import { allConnected, credentialsOf, eventually, openMember, testAuthority, type Member } from './members.ts';

const LIMITS = { queueBytes: 200_000, messageBytes: 100_000, connections: 20 };

// An attacker with the certificate of n1 targets n3, while n2 stays a correct peer.
let n2: Member;
let n3: Member;
const dialled: Dialled[] = [];
const sockets: Socket[] = [];

beforeEach(async () => {
  [n2, n3] = [await openMember('n2'), await openMember('n3', { limits: LIMITS, heartbeatInterval: 5000 })];
  n2.transport.connect([{ id: 'n3', address: n3.transport.address }]);
  n3.transport.connect([
    { id: 'n2', address: n2.transport.address },
    { id: 'n1', address: '127.0.0.1:1' },
  ]);
  await eventually(() => expect(allConnected(n2)).toBe(true));
});

afterEach(async () => {
  vi.useRealTimers();
  for (const { close } of dialled.splice(0)) close();
  for (const socket of sockets.splice(0)) socket.destroy();
  await Promise.all([n2, n3].map(({ transport }) => transport.close({ drainMs: 0 })));
});

const METHOD = '/hypersync.network.v1.Peers/Exchange';

const introduction = (from: string, to: Member) => ({
  'hypersync-from': from,
  'hypersync-to': to.transport.self,
  'hypersync-cluster': 'test',
  'hypersync-lane': 'control',
});

/** A stream under the certificate of `from`, and how it ended. */
function call(
  from: string,
  to: Member,
  overrides: Readonly<Record<string, string>> = {},
  tls = memberTlsOptions(from, credentialsOf(from)),
) {
  const opened = dial({
    address: to.transport.address,
    tls,
    mismatch: () => undefined,
    path: METHOD,
    frameBytes: 100_000,
    metadata: { ...introduction(from, to), ...overrides },
  });
  dialled.push(opened);
  const { stream } = opened;
  const ended = new Promise<string>((resolve) => stream.once('status', ({ details }) => resolve(details)));
  return { stream, ended, accepted: new Promise((resolve) => stream.once('metadata', resolve)) };
}

const frame = (...parts: Part[]): Buffer => encodeFrame(parts, { ping: null, pong: null });
const ignore = (): void => {};
const reader = {
  part: ignore,
  ping: ignore,
  pong: ignore,
  mark: ignore,
  ack: ignore,
  flags: ignore,
  probe: ignore,
  offer: ignore,
  held: ignore,
};
const refused = (code: ErrorCode) => n3.transport.refusals().get(code)?.count ?? 0;

/** The good peer is served all along. */
async function stillServes(): Promise<void> {
  const before = n3.received.length;
  expect(n2.transport.send('n3', 7, Uint8Array.of(7), 'control')).toBe(true);
  await eventually(() => expect(n3.received.slice(before).some(({ from }) => from === 'n2')).toBe(true));
  expect(allConnected(n2)).toBe(true);
}

it.each([
  ['bytes that are not a frame', [Buffer.from('GET / HTTP/1.1')]],
  ['a message that is too large', [frame({ channel: 1, remaining: 4_000_000_000, payload: new Uint8Array(9) })]],
  [
    'an endless series of message parts',
    Array.from({ length: 50 }, () => frame({ channel: 1, remaining: 90_000, payload: new Uint8Array(9000) })),
  ],
])('closes the connection of a peer that sends %s', async (_what, frames) => {
  const { stream, ended, accepted } = call('n1', n3);
  await accepted;
  for (const bytes of frames) stream.write(bytes);
  await ended;
  expect(refused('HS-2207')).toBe(1);
  expect(n3.received).toEqual([]);
  await stillServes();
});

it('refuses a gRPC message that is larger than a frame', async () => {
  const { stream, ended, accepted } = call('n1', n3);
  await accepted;
  stream.write(Buffer.alloc(1_000_000));
  expect(await ended).toContain('larger than max');
  await stillServes();
});

it('rejects a peer that claims another identity', async () => {
  const { ended } = call('n1', n3, { 'hypersync-from': 'n2' });
  expect(await ended).toContain('HS-2206: the certificate names node "n1", not node "n2"');
  expect(refused('HS-2206')).toBe(1);
  await stillServes();
});

it('rejects client certificates, whatever name they carry', async () => {
  const clients = [{ name: 'n1', role: 'admin' }] as const;
  const issued = issueCertificates({ nodes: [], clients, authority: testAuthority });
  const tls = tlsOptions({ ca: testAuthority.certificate, ...issued.clients.get('n1')! });
  expect(await call('n1', n3, {}, tls).ended).toContain('HS-2206: the certificate names no node, not node "n1"');
  expect(n3.transport.refusals().get('HS-2206')).toMatchObject({ count: 1, from: '127.0.0.1' });
  expect(n3.received).toEqual([]);
  await stillServes();
});

it('sends nothing to a server with the wrong certificate', async () => {
  const calls: unknown[] = [];
  const impostor = await listen({
    address: '127.0.0.1:0',
    tls: memberTlsOptions('n3', credentialsOf('n3')),
    certificateNeeded: true,
    path: METHOD,
    frameBytes: 100_000,
    connections: 10,
    accept: (call) => calls.push(call) > 0,
    refused: () => {},
  });
  const n1 = await openMember('n1');
  n1.transport.connect([{ id: 'n2', address: impostor.address }]);
  await eventually(() => expect(n1.transport.peers()[0]?.problem).toContain('names node "n3", not node "n2"'));
  expect(calls).toEqual([]);
  await n1.transport.close({ drainMs: 0 });
  await impostor.close();
});

it('rejects a call from the side that must not dial, and unknown lanes', async () => {
  expect(await call('n3', n2).ended).toContain('HS-2207: node "n3" must not dial node "n2"');
  expect(await call('n1', n3, { 'hypersync-lane': 'fast' }).ended).toContain('HS-2207: lane "fast" does not exist');
  await stillServes();
});

/** Opens a raw HTTP/2 stream. The gRPC client would keep reading and close a rejected call; this does neither. */
function openStream(to: Member, overrides: Readonly<Record<string, string>> = {}) {
  const { ca, certificate, key } = credentialsOf('n1');
  const options = { ca, cert: certificate, key, checkServerIdentity: () => undefined };
  const session = connectHttp2(`https://${to.transport.address}`, options);
  sockets.push(session.socket);
  session.on('error', () => {});
  const stream = session.request({
    ':method': 'POST',
    ':path': METHOD,
    'content-type': 'application/grpc',
    ...introduction('n1', to),
    ...overrides,
  });
  stream.on('error', () => {});
  return { session, stream };
}

it('closes connections whose calls were refused, including half-open ones', async () => {
  const target = await openMember('n2', { limits: { handshakeMs: 30_000 } });
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const { session, stream } = openStream(target, { 'hypersync-to': 'n9' });
  const closed = new Promise((resolve) => session.once('close', resolve));
  await once(stream, 'response');
  vi.advanceTimersByTime(30_000);
  vi.useRealTimers();
  await closed;
  expect(target.transport.refusals().get('HS-2206')?.count).toBe(1);
  await target.transport.close({ drainMs: 0 });
});

it('bounds the buffer for a peer that does not read, and drops the rest', async () => {
  const { stream } = openStream(n3);
  await new Promise((resolve) => stream.once('response', resolve));
  await eventually(() => {
    let taken = 0;
    // A copy of a queued message would count as sent without taking any room.
    while (taken < 100 && n3.transport.send('n1', 1, randomBytes(50_000), 'control')) taken++;
    expect(taken).toBe(0);
  });
  const state = n3.transport.peers().find(({ id }) => id === 'n1')!;
  expect(state.queued).toBeGreaterThan(LIMITS.queueBytes / 2);
  expect(state.queued).toBeLessThanOrEqual(LIMITS.queueBytes);
  expect(state.dropped).toBeGreaterThan(0);
  await stillServes();
});

it('replaces a silent connection', async () => {
  n2.transport.connect(['n1', 'n3'].map((id) => ({ id, address: n3.transport.address })));
  const { ended, accepted } = call('n1', n2);
  await accepted;
  expect(await ended).toContain('dropped');
  expect(n2.transport.peers().find(({ id }) => id === 'n1')?.problem).toContain('the connection timed out');
});

it('answers a flood of heartbeats once per batch', async () => {
  const { stream, accepted } = call('n1', n3);
  await accepted;
  let answers = 0;
  const last = new Promise<void>((resolve) => {
    stream.on('data', (bytes: Buffer) => {
      answers++;
      const pong = (stamp: number): void => {
        if (stamp === 999_999) resolve();
      };
      readFrame(bytes, { ...reader, pong });
    });
  });
  // Many in one frame, as no honest peer sends them: fields may be repeated.
  const many = Buffer.concat(Array.from({ length: 2500 }, () => encodeFrame([], { ping: 1, pong: null })));
  for (let i = 0; i < 100; i++) stream.write(many);
  stream.write(encodeFrame([], { ping: 999_999, pong: null }));
  await last;
  expect(answers).toBeLessThan(200);
  await stillServes();
});

it('refuses connections beyond its limit, and keeps those it has', async () => {
  const [host, port] = n3.transport.address.split(':') as [string, string];
  for (let i = 0; i < 2 * LIMITS.connections; i++) {
    sockets.push(connect(Number(port), host).on('error', () => {}));
  }
  await eventually(() => expect(refused('HS-2208')).toBeGreaterThanOrEqual(LIMITS.connections));
  expect(n3.transport.refusals().get('HS-2208')?.last).toBe('too many connections');
  await stillServes();
});

it('admits a member while idle unauthenticated connections fill the limit', async () => {
  const [host, port] = n3.transport.address.split(':') as [string, string];
  for (let i = 0; i < 2 * LIMITS.connections; i++) sockets.push(connect(Number(port), host).on('error', () => {}));
  await eventually(() => expect(refused('HS-2208')).toBeGreaterThanOrEqual(LIMITS.connections));
  const { accepted, ended } = call('n1', n3);
  expect(await Promise.race([accepted.then(() => 'accepted'), ended])).toBe('accepted');
});

it('refuses a frame with more parts than a member can produce', async () => {
  const empty = (count: number): Buffer => Buffer.alloc(2 * count, Uint8Array.of(0x0a, 0));
  expect(readFrame(empty(Math.ceil(FRAME_PAYLOAD / PART_OVERHEAD) + 2), reader)).toBe(true);
  expect(readFrame(empty(32_768), reader)).toBe(false);
});

it('closes connections that do not speak TLS, or HTTP/2 inside it', async () => {
  const [host, port] = n3.transport.address.split(':') as [string, string];
  const { ca, certificate, key } = credentialsOf('n1');
  const options = { ca, cert: certificate, key, ALPNProtocols: ['h2'], checkServerIdentity: () => undefined };
  const noise = Buffer.alloc(100_000, 'noise');
  for (const socket of [connect(Number(port), host), connectTls({ host, port: Number(port), ...options })]) {
    sockets.push(socket.on('error', () => {}));
    const closed = new Promise((resolve) => socket.once('close', resolve));
    socket.resume().write(noise);
    await closed;
  }
  expect(refused('HS-2208')).toBe(1);
  await stillServes();
});

it('sends a large message to a peer that acknowledges nothing, as released nodes do', async () => {
  const { stream, accepted } = call('n1', n3);
  let received = 0;
  const part = (_channel: number, _remaining: number, { length }: Uint8Array): void => void (received += length);
  stream.on('data', (bytes: Buffer) => readFrame(bytes, { ...reader, part }));
  await accepted;
  n3.transport.send('n1', 1, new Uint8Array(90_000), 'control');
  stream.write(encodeFrame([], { ping: 1, pong: null }));
  await eventually(() => expect(received).toBe(90_000));
});
