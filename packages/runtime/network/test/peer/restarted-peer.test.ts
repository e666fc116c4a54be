import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import type { PeerState } from '../../src/index.ts';
import { allConnected, eventually, openMember, type Member } from '../members.ts';

async function member(self: string, heartbeatInterval: number, changes: PeerState[] = []): Promise<Member> {
  const received: Member['received'] = [];
  const opened = await openMember(self, {
    heartbeatInterval,
    handlers: {
      message: (from, channel, bytes, lane) => void received.push({ from, channel, bytes, lane }),
      suspicion: () => {},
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
    member('n1', 1000, changes),
    member('n2', 1000, changes),
    member(cloned, 1000),
  ]);
  await connectThroughProxy(n1, n2);
  changes.length = 0;
  const { self: id, address } = (cloned === 'n1' ? n2 : n1).transport;
  clone.transport.connect([{ id, address, isEager: true }]);
  await eventually(() => expect(clone.transport.peers()[0]?.problem).toContain('HS-2216'));
  expect(changes).toEqual([]);
});
