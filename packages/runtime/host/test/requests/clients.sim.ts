import { fromUtf8, toUtf8 } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import { describe, expect, it } from 'vitest';
import { eventually } from '../../../../../test/world/member.ts';
import { clientHandler } from '../../src/service/client-handler.ts';
import { withNodes } from '../simulated-nodes.ts';

describe('a client', () => {
  it('reads its own writes on any node, and can pass its session to another client', () =>
    withNodes({ mechanism: 'vector-clock', size: 2 }, async ({ nodes, serve, client }) => {
      const [first, second] = nodes;
      const writer = client([await serve(first)]);
      await writer.propose('color', 'blue');
      const { epoch, seen } = writer.session;
      expect({ epoch, seen }).toEqual({ epoch: 1, seen: { n1: 1 } });
      // The session claims to have seen the next write, so the other node waits for it.
      const reader = client([await serve(second)], { session: { epoch, seen: { n1: 2 } } });
      const reading = reader.read('color');
      expect((await reader.read('color', { level: 'eventual' })).values.length).toBeLessThanOrEqual(1);
      await writer.propose('color', 'red');
      const { values } = await reading;
      expect(values.map(({ bytes }) => fromUtf8(bytes))).toContain('red');
    }));

  it('reads concurrent writes as siblings, and replaces them with its merge', () =>
    withNodes({ mechanism: 'vector-clock', size: 2 }, async ({ nodes, serve, client }) => {
      const [one, other] = [client([await serve(nodes[0])]), client([await serve(nodes[1])])];
      // Both have read the empty cart before either writes.
      const { position: seen } = await nodes[0].read('cart');
      await Promise.all(nodes.map((node, i) => node.propose({ key: 'cart', value: ['milk', 'eggs'][i]!, seen })));
      const cartOf = async (who: Client) => (await who.read('cart')).values.map((value) => value.text()).sort();
      await eventually(async () => expect(await cartOf(one)).toEqual(['eggs', 'milk']));
      await one.update('cart', (carts) =>
        carts
          .map((cart) => cart.text())
          .sort()
          .join(' '),
      );
      await eventually(async () => expect(await cartOf(other)).toEqual(['eggs milk']));
      expect(await cartOf(one)).toEqual(['eggs milk']);
    }));

  it('configured for one Byzantine node is not deceived by one', () =>
    withNodes({ mechanism: 'pbft', size: 4 }, async ({ nodes, serve, client }) => {
      const [byzantine, ...honest] = nodes;
      const position = { class: 'total-order', epoch: 1, index: 1 } as const;
      const forging = await serve(byzantine, {
        handler: {
          ...clientHandler(byzantine),
          propose: async () => ({ position, result: null, certificate: new Uint8Array(), node: 'n1' }),
          read: async () => ({ position, values: [toUtf8('a lie')], node: 'n1' }),
        },
      });
      const addresses = [forging, ...(await Promise.all(honest.map((node) => serve(node))))];
      await client(addresses, { faulty: 0 }).propose('balance', '100');
      expect((await client(addresses, { faulty: 0 }).read('balance')).value?.text()).toBe('a lie');
      const careful = client(addresses, { faulty: 1 });
      expect((await careful.read('balance')).value).toBeUndefined();
      await careful.propose('balance', '100', { expected: null });
      expect((await careful.read('balance')).value?.text()).toBe('100');
      expect(honest[0].member.state.applied).toBe(1);
    }));

  it('switches to the leader when it is busy, unless it is configured not to', () =>
    withNodes({ mechanism: 'raft', size: 3 }, async ({ nodes, serve, client }) => {
      await Promise.all(nodes.map((node) => node.propose('elected')));
      const leaderLast = nodes.toSorted((a, b) => Number(a.leader === a.id) - Number(b.leader === b.id));
      const addresses = await Promise.all(leaderLast.map((node) => serve(node)));
      const clients = [{ followsLeader: false }, {}].map((wish) => client(addresses, wish));
      const write = () => Promise.all(clients.map(async (one) => (await one.propose('key', 'value')).node));
      const follower = leaderLast[0]!;
      await eventually(async () => {
        const [answered] = await Promise.all(Array.from({ length: 50 }, write));
        expect(answered).toEqual([follower.id, follower.leader]);
      });
    }));

  it('is told that its node has lost its peers', () =>
    withNodes({ mechanism: 'raft', size: 3 }, async ({ nodes: [first, ...others], serve, client }) => {
      const writer = client([await serve(first)], { timeoutMs: 5000 });
      await writer.propose('color', 'blue');
      await Promise.all(others.map((node) => node.stop({ drainMs: 0 })));
      await first.until(() => !first.isReady, 30_000);
      await expect(writer.propose('color', 'red')).rejects.toMatchObject({ code: 'HS-2059' });
    }));
});
