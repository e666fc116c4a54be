// @module-tag slow
import { fromUtf8, toUtf8 } from '@hypersync/base';
import { connect, type Client, type ConnectOptions } from '@hypersync/client';
import { openClientService, type ClientHandler } from '@hypersync/network';
import { describe, expect, it, onTestFinished } from 'vitest';
import { clientHandler } from '../../src/service/client-handler.ts';
import type { Node } from '../../src/node/node.ts';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';
import { startNodes } from '../running-nodes.ts';

/** Starts a client service for the duration of the test and returns its `host:port`. */
async function served(node: Node, forging: Partial<ClientHandler> = {}): Promise<string> {
  const handler = { ...clientHandler(node), ...forging };
  const service = await openClientService({ listen: '127.0.0.1:0', insecure: true, tokens: null, handler });
  onTestFinished(() => service.close({ drainMs: 0 }));
  return service.address;
}

function client(addresses: readonly string[], options: Partial<ConnectOptions> = {}): Client {
  const connected = connect({ addresses, insecure: true, ...options });
  onTestFinished(() => connected.close());
  return connected;
}

describe('a client', () => {
  it('reads its own writes on any node, and can pass its session to another client', async () => {
    const host = await fixtureHost([await realMechanism('vector-clock')]);
    await using running = await startNodes({ host, mechanism: 'vector-clock', nodes: 2 });
    const [first, second] = running.nodes as [Node, Node];
    const writer = client([await served(first)]);
    await writer.propose('color', 'blue');
    const { epoch, seen } = writer.session;
    expect({ epoch, seen }).toEqual({ epoch: 1, seen: { n1: 1 } });
    // The session claims to have seen the next write, so the other node waits for it.
    const reader = client([await served(second)], { session: { epoch, seen: { n1: 2 } } });
    const reading = reader.read('color');
    expect((await reader.read('color', { level: 'eventual' })).values.length).toBeLessThanOrEqual(1);
    await writer.propose('color', 'red');
    const { values } = await reading;
    expect(values.map(({ bytes }) => fromUtf8(bytes))).toContain('red');
  });

  it('reads concurrent writes as siblings, and replaces them with its merge', async () => {
    const host = await fixtureHost([await realMechanism('vector-clock')]);
    await using running = await startNodes({ host, mechanism: 'vector-clock', nodes: 2 });
    const [one, other] = (await Promise.all(running.nodes.map(async (node) => client([await served(node)])))) as [
      Client,
      Client,
    ];
    // Both have read the empty cart before either writes.
    const { position: seen } = await running.nodes[0]!.read('cart');
    await Promise.all(running.nodes.map((node, i) => node.propose({ key: 'cart', value: ['milk', 'eggs'][i]!, seen })));
    const cartOf = async (who: Client) => (await who.read('cart')).values.map((value) => value.text()).sort();
    await expect.poll(() => cartOf(one)).toEqual(['eggs', 'milk']);
    await one.update('cart', (carts) =>
      carts
        .map((cart) => cart.text())
        .sort()
        .join(' '),
    );
    await expect.poll(() => cartOf(other)).toEqual(['eggs milk']);
    expect(await cartOf(one)).toEqual(['eggs milk']);
  });

  it('configured for one Byzantine node is not deceived by one', async () => {
    const host = await fixtureHost([await realMechanism('pbft')]);
    await using running = await startNodes({ host, mechanism: 'pbft', nodes: 4 });
    const [byzantine, ...honest] = running.nodes as [Node, ...Node[]];
    const position = { class: 'total-order', epoch: 1, index: 1 } as const;
    const forging = await served(byzantine, {
      propose: async () => ({ position, result: null, certificate: new Uint8Array(), node: 'n1' }),
      read: async () => ({ position, values: [toUtf8('a lie')], node: 'n1' }),
    });
    const addresses = [forging, ...(await Promise.all(honest.map((node) => served(node))))];
    await client(addresses).propose('balance', '100');
    expect((await client(addresses).read('balance')).value?.text()).toBe('a lie');
    const careful = client(addresses, { faulty: 1 });
    expect((await careful.read('balance')).value).toBeUndefined();
    await careful.propose('balance', '100', { expected: null });
    expect((await careful.read('balance')).value?.text()).toBe('100');
    expect(honest[0]!.member.state.applied).toBe(1);
  });
});
