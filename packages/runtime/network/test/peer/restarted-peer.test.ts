import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { parseDuplicate, type PeerState } from '../../src/index.ts';
import { allConnected, eventually, openMember, type Member } from '../members.ts';

async function member(
  self: string,
  heartbeatInterval: number,
  changes: PeerState[] = [],
  votes: (id: string) => boolean = () => true,
): Promise<Member> {
  const received: Member['received'] = [];
  const opened = await openMember(self, {
    heartbeatInterval,
    handlers: {
      message: (from, channel, bytes, lane) => void received.push({ from, channel, bytes, lane }),
      suspicion: () => {},
      votes,
      changed: (peer) => void changes.push(peer),
    },
  });
  onTestFinished(() => opened.transport.close({ drainMs: 0 }));
  return { ...opened, received };
}

/** Connects n1 to n2 through a proxy, which can hide from n1 that some of the connections have ended. */
async function connectThroughProxy(n1: Member, n2: Member) {
  const pairs: { near: Socket; far: Socket }[] = [];
  const proxy = createServer((near) => {
    const far = connect(Number(n2.transport.address.split(':')[1]), '127.0.0.1');
    for (const socket of [near, far]) socket.on('error', () => {});
    near.pipe(far).pipe(near);
    pairs.push({ near, far });
  }).listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  onTestFinished(() => {
    proxy.close();
    for (const { near, far } of pairs) for (const socket of [near, far]) socket.destroy();
  });
  n2.transport.connect([{ id: 'n1', address: n1.transport.address }]);
  n1.transport.connect([{ id: 'n2', address: `127.0.0.1:${(proxy.address() as AddressInfo).port}` }]);
  await eventually(() => expect([n1, n2].map(allConnected)).toEqual([true, true]));

  return async function endN2(unnoticed: readonly number[]) {
    proxy.close();
    for (const [index, { near, far }] of pairs.entries()) {
      near.unpipe(far);
      far.unpipe(near);
      if (!unnoticed.includes(index)) near.destroy();
    }
    await n2.transport.close({ drainMs: 0 });
  };
}

it.for([0, 1])('a peer is not connected while lane %i still leads to its former process', async (unnoticed) => {
  // No connection times out during this test.
  const [n1, old, n2] = await Promise.all([member('n1', 60_000), member('n2', 60_000), member('n2', 60_000)]);
  const endN2 = await connectThroughProxy(n1, old);
  await endN2([unnoticed]);
  await eventually(() => expect(allConnected(n1)).toBe(false));

  n2.transport.connect([{ id: 'n1', address: n1.transport.address }]);
  n1.transport.connect([{ id: 'n2', address: n2.transport.address }]);
  await eventually(() => expect(allConnected(n1)).toBe(true));
  expect(allConnected(n2)).toBe(true);
  for (const lane of ['control', 'bulk'] as const) n1.transport.send('n2', 1, Uint8Array.of(1), lane);
  await eventually(() => expect(n2.received).toHaveLength(2));
});

it('a new process that asks to be dialed replaces a silent one, but not one that is alive', async () => {
  const changes: PeerState[] = [];
  const [n1, old, n2] = await Promise.all([member('n1', 1000, changes), member('n2', 1000), member('n2', 1000)]);
  const endN2 = await connectThroughProxy(n1, old);
  changes.length = 0;
  n1.transport.connect([{ id: 'n2', address: n2.transport.address }]);
  n2.transport.connect([{ id: 'n1', address: n1.transport.address, isEager: true }]);
  await new Promise((resolve) => setTimeout(resolve, 1000));
  expect(changes).toEqual([]);

  await endN2([0, 1]);
  await eventually(() => expect([n1, n2].map(allConnected)).toEqual([true, true]));
  expect(changes[0]?.problem).toBe('the peer has restarted');
});

it.for(['n1', 'n2'])('a clone of %s is refused, and the link of the original stays', async (cloned) => {
  const changes: PeerState[] = [];
  const [n1, n2, clone] = await Promise.all([
    member('n1', 200, changes),
    member('n2', 200, changes),
    member(cloned, 200),
  ]);
  await connectThroughProxy(n1, n2);
  changes.length = 0;
  const { self: id, address } = (cloned === 'n1' ? n2 : n1).transport;
  clone.transport.connect([{ id, address, isEager: true }]);
  await eventually(() => expect(parseDuplicate(clone.transport.peers()[0]!)).toBe('proven'));
  expect(changes).toEqual([]);
});

it('a process whose predecessor has ended unnoticed is refused without proof', async () => {
  const changes: PeerState[] = [];
  const [n1, n2, next] = await Promise.all([member('n1', 500), member('n2', 500), member('n2', 500, changes)]);
  const endN2 = await connectThroughProxy(n1, n2);
  await endN2([0, 1]);
  n1.transport.connect([{ id: 'n2', address: next.transport.address }]);
  next.transport.connect([{ id: 'n1', address: n1.transport.address, isEager: true }]);
  await eventually(() => expect(allConnected(next)).toBe(true));
  expect(changes.map(parseDuplicate)).not.toContain('proven');
});

it.for(['n1', 'n2'])('a process of %s that votes takes the link from one that does not', async (id) => {
  const other = id === 'n1' ? 'n2' : 'n1';
  const holders: PeerState[] = [];
  const [peer, idle, voter] = await Promise.all([
    member(other, 1000, holders, () => holders.filter(({ connected }) => connected).length > 1),
    member(id, 1000, [], () => false),
    member(id, 1000),
  ]);
  const toPeer = [{ id: other, address: peer.transport.address, isEager: true }];
  peer.transport.connect([{ id, address: idle.transport.address, mayMove: true }]);
  idle.transport.connect(toPeer);
  await eventually(() => expect([peer, idle].map(allConnected)).toEqual([true, true]));
  voter.transport.connect(toPeer);
  await eventually(() => expect([voter, idle].map(allConnected)).toEqual([true, false]));
});
