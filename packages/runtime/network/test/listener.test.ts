import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { Client, credentials, status } from '@grpc/grpc-js';
import { expect, it, onTestFinished } from 'vitest';
import { tlsOptions } from '../src/tls/credentials.ts';
import { failCall, listen, type Call } from '../src/grpc/listener.ts';
import { freePort } from '../src/index.ts';
import { credentialsOf } from './members.ts';

async function listening(handshakeMs: number, certificateNeeded = true) {
  const refusals: string[] = [];
  const listener = await listen({
    address: '0.0.0.0:0',
    tls: tlsOptions(credentialsOf('n3')),
    certificateNeeded,
    path: '/a/b',
    frameBytes: 100,
    connections: 4,
    handshakeMs,
    accept: () => true,
    refused: (reason) => refusals.push(reason),
  });
  onTestFinished(() => listener.close());
  return { port: Number(listener.address.split(':')[1]), refusals };
}

it('ends a connection that never begins its handshake', async () => {
  const { port, refusals } = await listening(50);
  const socket = connect(port, '127.0.0.1').resume();
  await expect.poll(() => socket.destroyed).toBe(true);
  expect(refusals).toEqual([expect.stringContaining('timeout')]);
});

it('does not count a handshake without a certificate as authentication', async () => {
  const { port, refusals } = await listening(60_000, false);
  const sockets: Socket[] = [];
  while (sockets.length < 5) {
    const socket = connectTls({ host: '127.0.0.1', port, ALPNProtocols: ['h2'], rejectUnauthorized: false });
    sockets.push(socket.on('error', () => {}).resume());
    await once(socket, 'data');
  }
  await expect.poll(() => sockets.map(({ destroyed }) => destroyed)).toEqual([true, false, false, false, false]);
  expect(refusals).toEqual(['too many connections']);
});

it('refuses a second connection from the same address and port, whose calls would be ambiguous', async ({ skip }) => {
  skip(process.platform !== 'linux', '127.0.0.2 is a local address only on Linux');
  const { port, refusals } = await listening(60_000);
  const from = { localAddress: '127.0.0.1', localPort: await freePort() };
  const as = (id: string, host: string): Socket => {
    const options = { ...tlsOptions(credentialsOf(id)), ALPNProtocols: ['h2'], checkServerIdentity: () => undefined };
    return connectTls({ socket: connect({ host, port, ...from }), ...options })
      .on('error', () => {})
      .resume();
  };
  await once(as('n1', '127.0.0.1'), 'data');
  const second = as('n2', '127.0.0.2');
  await expect.poll(() => second.destroyed).toBe(true);
  expect(refusals).toEqual([expect.stringContaining('same address and port')]);
});

/** Opens a listener and a call to it that has received its first message. */
async function openCall() {
  const accepted = Promise.withResolvers<Call>();
  const listener = await listen({
    address: '127.0.0.1:0',
    tls: null,
    certificateNeeded: false,
    path: '/a/b',
    frameBytes: 100,
    connections: 4,
    accept: (call) => (accepted.resolve(call), call.write(Buffer.from('first')), true),
    refused: () => {},
  });
  const client = new Client(listener.address, credentials.createInsecure(), { 'grpc.enable_http_proxy': 0 });
  onTestFinished(() => client.close());
  const same = (bytes: Buffer): Buffer => bytes;
  const stream = client.makeBidiStreamRequest('/a/b', same, same);
  await once(stream, 'data');
  return { listener, call: await accepted.promise, failure: once(stream, 'error') };
}

it('delivers the status of a call that ended just before the listener closes', async () => {
  const { listener, call, failure } = await openCall();
  failCall(call, status.ABORTED, 'the last word');
  await once(call, 'finish').catch(() => {});
  await listener.close(60_000);
  expect(await failure).toMatchObject([{ code: status.ABORTED, details: 'the last word' }]);
});

it('drops a call that is still open at the end of the grace period', async () => {
  const { listener, failure } = await openCall();
  await listener.close(20);
  expect(await failure).toMatchObject([{ code: status.UNAVAILABLE }]);
});

it('rejects an empty or truncated CA file, as seen while it is being written', () => {
  const { ca } = credentialsOf('n1');
  expect(tlsOptions({ ca: `# two\n${ca}\n${ca}` }).ca).toContain(ca);
  for (const broken of ['', ca.slice(0, 200), `${ca}\n${ca.slice(0, 200)}`])
    expect(() => tlsOptions({ ca: broken })).toThrow(expect.objectContaining({ code: 'HS-2202' }));
});
