// @module-tag slow
import { once } from 'node:events';
import { createServer } from 'node:net';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { freePort } from '../src/primitives/free-port.ts';
import type { DiscoverySource } from '../src/index.ts';
import { systemTime } from '../src/primitives/time.ts';
import { AddressBook } from '../src/peer/address-book.ts';
import { allConnected, eventually, openMember, type Member } from './members.ts';

const open = new Set<Member>();
afterEach(async () => {
  await Promise.all([...open].map(close));
});

/** The addresses that `members.example` resolves to, all in the loopback network. */
let answer: readonly string[] = [];
const names = {
  lookup: () => Promise.resolve(answer.map((address) => ({ address, family: 4 }))),
  resolveSrv: () => Promise.reject(new Error('not asked')),
};
/** Keeps all delays short. */
const time = {
  ...systemTime,
  wake: (at: number, callback: () => void) => systemTime.wake(Math.min(at, systemTime.monotonic() + 20_000), callback),
};

const PEERS = ['n1', 'n2', 'n3'].map((id) => ({ id, address: '' }));

async function member(self: string, host: string, port = 0): Promise<Member> {
  const source: DiscoverySource = { kind: 'dns', name: 'members.example', port };
  const failed = (): void => {};
  const discovery = port === 0 ? {} : { discovery: { source, failed }, names, time };
  const opened = await openMember(self, { listen: `${host}:${port}`, ...discovery });
  open.add(opened);
  opened.transport.connect(PEERS);
  return opened;
}

async function close(one: Member): Promise<void> {
  open.delete(one);
  await one.transport.close({ drainMs: 0 });
}

it('learns which member is at which address, and again when one moves', async () => {
  const port = await freePort();
  answer = ['127.0.0.3', '127.0.0.1', '127.0.0.2'];
  const [n1, n2, n3] = [
    await member('n1', '127.0.0.1', port),
    await member('n2', '127.0.0.2', port),
    await member('n3', '127.0.0.3', port),
  ];
  await eventually(() => expect([n1, n2, n3].map(allConnected)).toEqual([true, true, true]));
  await close(n3);
  answer = ['127.0.0.1', '127.0.0.2', '127.0.0.4'];
  const moved = await member('n3', '127.0.0.4', port);
  await eventually(() => expect([n1, n2, moved].map(allConnected)).toEqual([true, true, true]));
});

it('finds two members that have swapped addresses', async () => {
  const port = await freePort();
  answer = ['127.0.0.1', '127.0.0.2', '127.0.0.3'];
  const n1 = await member('n1', '127.0.0.1', port);
  const before = [await member('n2', '127.0.0.2', port), await member('n3', '127.0.0.3', port)];
  await eventually(() => expect(allConnected(n1)).toBe(true));
  await Promise.all(before.map(close));
  const after = [await member('n2', '127.0.0.3', port), await member('n3', '127.0.0.2', port)];
  await eventually(() => expect([n1, ...after].map(allConnected)).toEqual([true, true, true]));
});

it('looks for a moved member at the unconfirmed addresses', () => {
  const addressBook = new AddressBook({ bytes: () => Uint8Array.of(255, 3) });
  const nameless = (...addresses: string[]) => addresses.map((address) => ({ id: null, address }));
  addressBook.update(nameless('a:1', 'b:1', 'c:1'));
  for (const id of ['a', 'b', 'c']) addressBook.confirm(id, `${id}:1`);
  expect(addressBook.nextAddress({ id: 'c', address: 'c:1' })).toBe('c:1');
  addressBook.update(nameless('a:1', 'b:1', 'd:1'));
  expect(addressBook.nextAddress({ id: 'c', address: 'c:1' })).toBe('d:1');
});

it("does not wait for a member's old address to answer", async () => {
  const port = await freePort();
  const left = createServer((socket) => socket.resume().on('error', () => {})).listen(port, '127.0.0.2');
  onTestFinished(() => void left.close());
  const source: DiscoverySource = { kind: 'dns', name: 'members.example', port };
  answer = ['127.0.0.2'];
  // Without heartbeats an attempt is never given up for its age.
  const options = { discovery: { source, failed: () => {} }, names, heartbeatInterval: 3_600_000 };
  const n1 = await openMember('n1', { listen: `127.0.0.1:${port}`, ...options });
  open.add(n1);
  n1.transport.connect([{ id: 'n2', address: `127.0.0.2:${port}` }]);
  await once(left, 'connection');
  answer = ['127.0.0.1', '127.0.0.3'];
  await member('n2', '127.0.0.3', port);
  await eventually(() => expect(allConnected(n1)).toBe(true));
});

it('tries unlikely addresses only after several failed attempts', () => {
  const addressBook = new AddressBook({ bytes: () => Uint8Array.of(0, 0) });
  addressBook.update([{ id: null, address: 'new:1' }]);
  const attempts = (): string[] =>
    Array.from({ length: 9 }, () => addressBook.nextAddress({ id: 'a', address: 'old:1' }));
  expect(attempts().indexOf('old:1')).toBe(8);
  addressBook.confirm('a', 'new:1');
  expect(attempts().indexOf('old:1')).toBe(8);
});

it('reports members without a known address', async () => {
  const n1 = await member('n1', '127.0.0.1');
  const problems = n1.transport.peers().map(({ problem }) => problem);
  expect(problems).toEqual(['No address is known yet for node "n2".', 'No address is known yet for node "n3".']);
});
