// @module-tag slow
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { SUSPECT_PHI } from '@hypersync/interface';
import { it, type TestContext } from 'vitest';
import { SlowLink } from '../../../../test/harness/slow-link.ts';
import { allConnected, eventually, openMember } from './members.ts';

async function linkedPair({ expect, onTestFinished }: TestContext, heartbeatInterval: number) {
  const link = new SlowLink();
  const options = { heartbeatInterval, insecure: true } as const;
  const [n1, n2] = [await openMember('n1', options), await openMember('n2', options)];
  onTestFinished(async () => {
    await Promise.all([n1, n2].map(({ transport }) => transport.close({ drainMs: 0 })));
    link.close();
  });
  n2.transport.connect([{ id: 'n1', address: await link.proxy(n1.transport.address) }]);
  n1.transport.connect([{ id: 'n2', address: await link.proxy(n2.transport.address) }]);
  await eventually(() => expect([n1, n2].map(allConnected)).toEqual([true, true]));
  return { link, n1, n2 };
}

// It runs alone, because the link shares the event loop. Other tests would make it deliver in bursts, like a fast one.
it('sends a retransmitted message once over a slow link, and lets control messages pass it', async (test) => {
  const { link, n1, n2 } = await linkedPair(test, 1000);
  const large = new Uint8Array(1_000_000);
  link.bytesPerSecond = 250_000;
  n1.transport.send('n2', 1, large, 'bulk');
  await sleep(100);
  n1.transport.send('n2', 1, large.slice(), 'bulk');
  n1.transport.send('n2', 2, Uint8Array.of(2), 'control');
  n1.transport.send('n2', 3, Uint8Array.of(3), 'bulk');

  await eventually(() => test.expect(n2.received.map(({ channel }) => channel)).toEqual([2, 1, 3]));
  test.expect(link.carried).toBeLessThan(1.1 * large.length);
  test.expect([...n1.suspicions, ...n2.suspicions].filter(({ phi }) => phi >= SUSPECT_PHI)).toEqual([]);
});

/** Connects three members, of which "n3" is behind a link of 2 Mbit/s. */
async function trioWithSlowMember({ expect, onTestFinished }: TestContext) {
  const link = new SlowLink();
  const options = { heartbeatInterval: 1000, insecure: true } as const;
  const [n1, n2, n3] = [
    await openMember('n1', options),
    await openMember('n2', options),
    await openMember('n3', options),
  ];
  onTestFinished(async () => {
    await Promise.all([n1, n2, n3].map(({ transport }) => transport.close({ drainMs: 0 })));
    link.close();
  });
  const address = await link.proxy(n3.transport.address);
  n3.transport.connect([n1, n2].map(({ transport }) => ({ id: transport.self, address: transport.address })));
  for (const { transport } of [n1, n2]) transport.connect([{ id: 'n3', address }]);
  await eventually(() => expect([n1, n2, n3].map(allConnected)).toEqual([true, true, true]));
  link.bytesPerSecond = 250_000;
  return { link, n1, n2, n3 };
}

/** Returns messages that hold the same random value at different offsets. */
function messagesAround(valueBytes: number, count: number): Uint8Array[] {
  const value = randomBytes(valueBytes);
  return Array.from({ length: count }, (_, i) => Buffer.concat([randomBytes(100 + i), value, randomBytes(100)]));
}

it.concurrent('sends a value once over a slow link, whichever peers, lanes and messages carry it', async (test) => {
  const { link, n1, n2, n3 } = await trioWithSlowMember(test);
  const messages = messagesAround(1_500_000, 4);
  n1.transport.send('n3', 0, messages[0]!, 'control');
  await eventually(() => test.expect(link.carried).toBeGreaterThan(200_000));
  n1.transport.send('n3', 1, messages[1]!, 'bulk');
  n2.transport.send('n3', 2, messages[2]!, 'bulk');
  await eventually(() => test.expect(n3.received.length).toBe(3));
  n3.transport.send('n1', 3, messages[3]!, 'bulk');
  await eventually(() => test.expect(n1.received.length).toBe(1));

  for (const { channel, bytes } of [...n3.received, ...n1.received])
    test.expect(Buffer.compare(bytes, messages[channel]!)).toBe(0);
  test.expect(link.carried).toBeLessThan(1.5 * 1_500_000);
});

it.concurrent.for([
  ['toServer', 'bulk'],
  ['toClient', 'bulk'],
  ['toClient', 'control'],
] as const)(
  'disconnects both sides for as long as large packets are lost (%s, %s)',
  async ([direction, lane], test) => {
    const { expect } = test;
    const { link, n1, n2 } = await linkedPair(test, 500);
    const [sender, receiver] = direction === 'toServer' ? [n1, n2] : [n2, n1];
    const send = (length: number) => sender.transport.send(receiver.transport.self, 1, new Uint8Array(length), lane);
    const expectStalled = (): void => {
      for (const { transport, suspicions } of [n1, n2]) {
        expect(transport.peers()).toMatchObject([{ connected: false, problem: expect.stringContaining('MTU') }]);
        expect(suspicions.at(-1)?.phi).toBeGreaterThanOrEqual(SUSPECT_PHI);
      }
    };
    link.largestBurst[direction] = 1450;
    send(3000);
    await eventually(expectStalled);
    await sleep(1000);
    expectStalled();
    expect(send(1)).toBe(false);

    link.largestBurst[direction] = Infinity;
    await eventually(() => expect([n1, n2].map(allConnected)).toEqual([true, true]));
    send(3000);
    await eventually(() => expect(receiver.received).toHaveLength(1));
  },
);

it.concurrent.for(['toServer', 'toClient'] as const)(
  'disconnects a member that loses large packets also from peers that have sent none (%s)',
  async (direction, test) => {
    const { link, n1, n2, n3 } = await trioWithSlowMember(test);
    link.bytesPerSecond = Infinity;
    link.largestBurst[direction] = 1450;
    const [sender, receiver] = direction === 'toServer' ? [n1, n3] : [n3, n1];
    sender.transport.send(receiver.transport.self, 1, new Uint8Array(3000), 'bulk');
    await eventually(() =>
      test
        .expect(n2.transport.peers())
        .toMatchObject([{ connected: false, problem: test.expect.stringMatching('MTU') }]),
    );
  },
);

it.concurrent('keeps the other peers of a member when only one path loses large packets', async (test) => {
  const { link, n1, n2 } = await linkedPair(test, 500);
  const n3 = await openMember('n3', { heartbeatInterval: 500, insecure: true });
  test.onTestFinished(() => n3.transport.close({ drainMs: 0 }));
  const sound = new SlowLink();
  test.onTestFinished(() => sound.close());
  n3.transport.connect([{ id: 'n1', address: n1.transport.address }]);
  n1.transport.connect([...n1.transport.peers(), { id: 'n3', address: await sound.proxy(n3.transport.address) }]);
  await eventually(() => test.expect(allConnected(n3)).toBe(true));
  const before = sound.carried;

  link.largestBurst.toServer = 1450;
  n1.transport.send('n2', 1, new Uint8Array(3000), 'bulk');
  await eventually(() => test.expect(allConnected(n2)).toBe(false));
  await eventually(() => test.expect(sound.carried - before).toBeGreaterThan(20_000));
  test.expect(allConnected(n3)).toBe(true);
});
