import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { setTimeout as setRealTimeout } from 'node:timers';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { dial } from '../src/grpc/dialer.ts';
import { freePort } from '../src/index.ts';

describe.each([
  ['with TLS', {}],
  ['in plain text', null],
])('closing a connection to a silent server, %s', (_, tls) => {
  const call = async () => {
    const server = createServer((socket) => socket.resume().on('error', () => {})).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const options = { address, tls, mismatch: () => undefined, path: '/a/b', metadata: {}, frameBytes: 1 };
    return { server, options, ...dial(options) };
  };

  it('leaves no socket that waits for a handshake', async () => {
    const { server, close } = await call();
    const [socket] = (await once(server, 'connection')) as [Socket];
    await once(socket, 'data');
    close();
    await expect.poll(() => socket.destroyed).toBe(true);
  });

  it('opens no socket afterwards', async () => {
    const sockets: Socket[] = [];
    const note = (made: unknown): unknown => sockets.push((made as { readonly socket: Socket }).socket);
    subscribe('net.client.socket', note);
    onTestFinished(() => void unsubscribe('net.client.socket', note));
    const { server, options, close } = await call();
    dial(options).close();
    await once(server, 'connection');
    close();
    expect(sockets).toHaveLength(1);
  });

  it('leaves no socket that is still connecting', async () => {
    const made = Promise.withResolvers<unknown>();
    subscribe('net.client.socket', made.resolve);
    onTestFinished(() => void unsubscribe('net.client.socket', made.resolve));
    const { close } = await call();
    const { socket } = (await made.promise) as { readonly socket: Socket };
    expect(socket.connecting).toBe(true);
    close();
    expect(socket.destroyed).toBe(true);
  });
});

it('a connection that is closed in the turn of its dial stops retrying', { tags: ['slow'] }, async () => {
  const isOurs = new AsyncLocalStorage<true>();
  const timers: NodeJS.Timeout[] = [];
  const spy = vi.spyOn(globalThis, 'setTimeout').mockImplementation((...args: Parameters<typeof setRealTimeout>) => {
    const timer = setRealTimeout(...args);
    if (isOurs.getStore()) timers.push(timer);
    return timer;
  });
  onTestFinished(() => spy.mockRestore());
  const address = `127.0.0.1:${await freePort()}`;
  const options = { address, tls: null, mismatch: () => undefined, path: '/a/b', metadata: {}, frameBytes: 1 };
  isOurs.run(true, () => dial(options).close());
  await sleep(100);
  expect(timers).not.toEqual([]);
  // Node has no public way to ask whether a timer is pending.
  await expect.poll(() => timers.filter((timer) => Reflect.get(timer, '_destroyed') !== true).length).toBe(0);
});
