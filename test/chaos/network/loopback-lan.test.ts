import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { LoopbackLan } from './loopback-lan.ts';

const HOSTS = ['a', 'b', 'c'];
const portOf = (address: string): number => Number(address.split(':')[1]);

/** One end of a connection, and what came out of it so far; its end is a full stop. */
class End {
  heard = '';
  readonly socket: Socket;

  constructor(socket: Socket) {
    this.socket = socket.setEncoding('latin1').setNoDelay();
    socket.on('data', (text: string) => (this.heard += text)).on('error', () => {});
    socket.once('close', () => (this.heard += '.'));
  }

  async hears(text: string): Promise<void> {
    await expect.poll(() => this.heard, { interval: 1 }).toBe(text);
  }
}

let lan: LoopbackLan;
const servers = new Map<string, Server>();
beforeEach(async () => {
  lan = new LoopbackLan();
  for (const host of HOSTS) {
    await lan.add(host);
    servers.set(host, createServer().listen(portOf(lan.listenAddressOf(host, 'peers')), '127.0.0.1'));
    await once(servers.get(host)!, 'listening');
  }
});
afterEach(async () => {
  await lan.remove();
  for (const server of servers.values()) server.close();
});

const dial = (address: string): End => new End(connect(portOf(address), '127.0.0.1'));

async function link(from: string, to: string, address = lan.addressBetween(from, to)): Promise<readonly [End, End]> {
  const near = dial(address);
  const [far] = (await once(servers.get(to)!, 'connection')) as [Socket];
  return [near, new End(far)];
}

/** There and back on a way that is open: by then, whatever was sent before on another open one has come, too. */
async function roundTrip(from: string, to: string): Promise<void> {
  const [near, far] = await link(from, to);
  near.socket.write('?');
  await far.hears('?');
  far.socket.write('!');
  await near.hears('!');
}

it.each([
  ['a', 'b'],
  ['b', 'a'],
])(
  'a one-way partition from a to b delays only that direction and loses nothing, where %s dialed %s',
  async (from, to) => {
    const ends = await link(from, to);
    const [a, b] = from === 'a' ? ends : [ends[1], ends[0]];
    lan.silence('a', 'b');
    a.socket.write('one ');
    b.socket.write('back');
    await a.hears('back');
    a.socket.end('two');
    await roundTrip('a', 'c');
    await roundTrip('c', 'b');
    expect(b.heard).toBe('');
    lan.unsilence('a', 'b');
    await b.hears('one two.');
  },
);

it('an unplugged host is unreachable for hosts and clients until it is plugged in again', async () => {
  const [outside, inside] = await link('', 'a', lan.addressOf('a', 'peers'));
  lan.plug('a', 'down');
  let calls = 0;
  servers.get('a')!.on('connection', () => calls++);
  outside.socket.write('in');
  inside.socket.write('out');
  dial(lan.addressBetween('b', 'a'));
  await roundTrip('b', 'c');
  expect([outside.heard, inside.heard, calls]).toEqual(['', '', 0]);
  lan.plug('a', 'up');
  await Promise.all([outside.hears('out'), inside.hears('in'), expect.poll(() => calls).toBe(1)]);
});

it('a degraded link delays both directions, and keeps the order', async () => {
  const [a, b] = await link('a', 'b');
  await lan.disturb('b');
  b.socket.pipe(b.socket);
  // Each of several, since a busy machine delays one by itself. Twice 20 ms, of timers that may be a millisecond early.
  for (const letter of 'abcde') {
    const start = performance.now();
    a.socket.write(letter);
    await once(a.socket, 'data');
    expect(performance.now() - start).toBeGreaterThan(38);
  }
  // Several under way at once, each with a delay of its own.
  for (const letter of 'fghijklmnop') {
    a.socket.write(letter);
    await roundTrip('a', 'c');
  }
  await a.hears('abcdefghijklmnop');
});

it('hanging up on a host ends only its connections, and a connection to a closed port ends too', async () => {
  const [[a, b], [b2, c]] = [await link('a', 'b'), await link('b', 'c')];
  lan.hangUp('a');
  await Promise.all([a.hears('.'), b.hears('.')]);
  b2.socket.write('still');
  await c.hears('still');
  await dial(lan.addressOf('a', 'clients')).hears('.');
});
