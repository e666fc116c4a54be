import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { networkInterfaces } from 'node:os';
import { createServer as createTlsServer, type TLSSocket } from 'node:tls';
import { describe, expect, it, onTestFinished } from 'vitest';
import { bindableHost, freePort, loopbackHost, Refusals, tlsOptions, type TransportOptions } from '../src/index.ts';
import { AddressBook } from '../src/peer/address-book.ts';
import { systemTime } from '../src/primitives/time.ts';
import { allConnected, credentialsOf, eventually, openMember, type Member } from './members.ts';

const HAS_IPV6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === '::1'));
const IDS = ['n1', 'n2', 'n3'];

/** Keeps all delays short. */
const time = {
  ...systemTime,
  wake: (at: number, callback: () => void) => systemTime.wake(Math.min(at, systemTime.monotonic() + 20_000), callback),
};

async function member(self: string, options: Partial<TransportOptions> = {}): Promise<Member> {
  const opened = await openMember(self, options);
  onTestFinished(() => opened.transport.close({ drainMs: 0 }));
  return opened;
}

/** Starts three members that know each other only through SRV records with this target. */
async function throughSrv(target: string, listen: string, options: Partial<TransportOptions> = {}): Promise<Member[]> {
  const ports = await Promise.all(IDS.map(() => freePort()));
  const records = ports.map((port) => ({ name: target, port, priority: 0, weight: 0 }));
  const names = { lookup: async () => [], resolveSrv: async () => records };
  const discovery = { source: { kind: 'srv', name: '_peers._tcp.example' } as const, failed: () => {} };
  return Promise.all(
    IDS.map(async (id, i) => {
      const opened = await member(id, { listen: `${listen}:${ports[i]}`, discovery, names, time, ...options });
      opened.transport.connect(IDS.map((peer) => ({ id: peer, address: '' })));
      return opened;
    }),
  );
}

it('sends the dialed host name as SNI', async () => {
  const server = createTlsServer({ ...tlsOptions(credentialsOf('n2')), ALPNProtocols: ['h2'] }).listen(0, 'localhost');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const n1 = await member('n1');
  n1.transport.connect([{ id: 'n2', address: `localhost:${(server.address() as AddressInfo).port}` }]);
  const [socket] = (await once(server, 'secureConnection')) as [TLSSocket];
  expect(socket.servername).toBe('localhost');
  socket.destroy();
});

describe('SRV targets', () => {
  it.each([{}, { insecure: true } as const])('need not be named after members (%j)', async (options) => {
    const members = await throughSrv('localhost', 'localhost', options);
    await eventually(() => expect(members.map(allConnected)).toEqual([true, true, true]));
  });

  it('are tried first for the member that they are named after, until a certificate shows otherwise', () => {
    const book = new AddressBook({ bytes: () => Uint8Array.of(255, 0) });
    book.update(
      ['a', 'b'].map((id) => ({ id, address: `${id}.example:1` })),
      true,
    );
    expect(book.nextAddress({ id: 'b', address: '' })).toBe('b.example:1');
    book.confirm('a', 'b.example:1');
    expect(book.nextAddress({ id: 'b', address: '' })).toBe('a.example:1');
  });
});

describe('IPv6', () => {
  it('connects members that have only IPv6 addresses', async ({ skip }) => {
    skip(!HAS_IPV6, 'the machine has no IPv6');
    const members = await throughSrv('::1', '[::1]');
    await eventually(() => expect(members.map(allConnected)).toEqual([true, true, true]));
  });

  it('accepts IPv4 on the address [::]', async () => {
    const members = await throughSrv('127.0.0.1', '[::]');
    await eventually(() => expect(members.map(allConnected)).toEqual([true, true, true]));
  });

  it.each([
    [['127.0.0.1', '10.0.0.1'], '0.0.0.0', '127.0.0.1'],
    [['127.0.0.1', '::1'], '::', '127.0.0.1'],
    [['::1', 'fd00::2'], '::', '::1'],
  ])('on a machine with %j, binds %s and uses the loopback address %s', (addresses, wildcard, loopback) => {
    expect([bindableHost('::', () => addresses), loopbackHost(() => addresses)]).toEqual([wildcard, loopback]);
  });

  it('reports an IPv4 client of a dual-stack listener by its IPv4 address', () => {
    const refusals = new Refusals();
    refusals.add('HS-2208', 'refused', '::ffff:10.0.0.1');
    expect(refusals.counts.get('HS-2208')?.from).toBe('10.0.0.1');
  });
});
