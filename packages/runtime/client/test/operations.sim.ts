import { expect, it, vi } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import { verifyKeyProof, type Client, type GossipPage } from '../src/index.ts';
import { simulateEachTest } from './simulated-cluster.ts';

const simulateCluster = simulateEachTest('vector-clock', 'merkle-tree', 'geometric-consensus', 'crdt', 'gossip');
const BINARY = Uint8Array.of(0xff, 0);

/** Runs steps against a node, and checks that they use every operation and input field of its descriptor. */
async function coverOperations(mechanism: string, steps: (client: Client) => Promise<void>, nodes = 1): Promise<void> {
  await using cluster = await simulateCluster(mechanism, nodes);
  const client = cluster.client();
  const call = vi.spyOn(client, 'call');
  await steps(client);
  const namesOf = (name: string, fields: unknown = {}): string[] => [
    name,
    ...Object.keys(fields as object).map((field) => `${name} ${field}`),
  ];
  const { operations } = await client.operations();
  const declared = operations.flatMap(({ name, input }) => namesOf(name, input['properties']));
  expect(new Set(call.mock.calls.flatMap(([name, input]) => namesOf(name, input)))).toEqual(new Set(declared));
}

it('client.siblings offers every operation of vector-clock', () =>
  coverOperations('vector-clock', async ({ siblings }) => {
    await siblings.put('cart', 'milk');
    const { context } = await siblings.get('cart');
    await siblings.put('cart', BINARY);
    await siblings.put('cart', 'a', context);
    const both = await siblings.get('cart');
    expect(both.values.map(({ bytes }) => bytes)).toEqual([BINARY, Uint8Array.of(0x61)]);
    expect(await siblings.delete('cart', both.context)).toBe(true);
  }));

it('a client whose session names a lost write gets the error, and goes on in a new session', async () => {
  await using cluster = await simulateCluster('vector-clock', 2);
  const client = cluster.client({ session: { epoch: 1, seen: { n2: 500 } } });
  const calls = [client.kv.put('color', 'blue'), client.read('size'), client.siblings.get('shape')];
  await Promise.all(calls.map((call) => expect(call).rejects.toMatchObject({ code: 'HS-2063' })));
  await client.kv.put('color', 'blue');
  expect(Object.values(client.session.seen)).toEqual([1]);
  expect((await client.read('color')).values).toHaveLength(1);
});

it('a client whose context names a lost write gets the error, and keeps its session', async () => {
  async function readInFormerCluster(): Promise<{ readonly context: string }> {
    await using former = await simulateCluster('vector-clock', 2);
    const { siblings } = former.client();
    for (const value of ['blue', 'green']) await siblings.put('color', value);
    return await siblings.get('color');
  }
  const { context } = await readInFormerCluster();

  await using cluster = await simulateCluster('vector-clock', 2);
  const client = cluster.client();
  await client.kv.put('size', 'small');
  const { session } = client;
  await expect(client.siblings.put('color', 'red', context)).rejects.toMatchObject({ code: 'HS-2063' });
  expect(client.session).toEqual(session);
});

it('client.tree offers every operation of merkle-tree', () =>
  coverOperations('merkle-tree', async ({ kv, tree }) => {
    await kv.put('apple', BINARY);
    const root = await tree.root();
    const apple = await tree.prove('apple');
    expect(apple).toMatchObject({ root, value: { bytes: BINARY } });
    expect(verifyKeyProof(root, 'apple', apple.proof)).toEqual({ kind: 'present', value: BINARY });
    expect(verifyKeyProof(root, 'pear', (await tree.absence('pear')).proof)).toEqual({ kind: 'absent' });
  }));

it('client.agreement offers every operation of the geometric mechanisms', async () => {
  const steps = async ({ agreement }: Client): Promise<void> => {
    const member = await agreement.submit([1, 2], { ttlSeconds: 600 });
    const missing = ['n1', 'n2', 'n3', 'n4'].filter((id) => id !== member);
    await eventually(async () =>
      expect(await agreement.result()).toMatchObject({ status: 'waiting', value: null, missing }),
    );
  };
  await coverOperations('geometric-consensus', steps, 4);
});

it('client.crdt offers every operation of crdt', () =>
  coverOperations('crdt', async ({ crdt }) => {
    const at = async (field: string): Promise<{ path: string[]; context: string }> => {
      const { context } = await crdt.get('doc', { path: [field], contextOnly: true });
      return { path: [field], context };
    };
    expect(await crdt.addToCounter('doc', 5, { ...(await at('n')), type: 'g-counter' })).toMatchObject({ value: 5 });
    await crdt.repair('doc', 'g-counter', await at('n'));
    for (const name of ['a', 'b']) {
      await crdt.addToSet('doc', name, await at('set'));
      await crdt.putField('doc', name, 'v', await at('map'));
    }
    await crdt.removeFromSet('doc', 'a', await at('set'));
    await crdt.removeField('doc', 'a', await at('map'));
    await crdt.setRegister('doc', BINARY, { ...(await at('bytes')), type: 'lww-register' });
    await crdt.insertValues('doc', ['a', 'b'], { ...(await at('list')), index: 0 });
    await crdt.deleteValues('doc', { ...(await at('list')), index: 0, length: 1 });
    await crdt.insertText('doc', 'ab', { ...(await at('text')), index: 0 });
    await crdt.deleteText('doc', { ...(await at('text')), index: 0, length: 1 });
    const { value } = await crdt.get('doc');
    expect(value).toEqual({ n: 5, set: ['b'], map: { b: 'v' }, bytes: { base64: '/wA=' }, list: ['b'], text: 'b' });
  }));

it('client.gossip offers every operation of gossip', () =>
  coverOperations('gossip', async ({ gossip }) => {
    expect(await gossip.members()).toMatchObject([{ state: 'alive' }]);
    await gossip.publish('earlier');
    const live = gossip.subscribe({ from: 'now' });
    const { cursor } = (await live.next()).value as GossipPage;
    const [next] = await Promise.all([live.next(), gossip.publish(BINARY)]);
    expect(next.value).toMatchObject({ events: [{ value: { bytes: BINARY } }], gaps: [] });
    expect(await gossip.subscribe({ cursor }).next()).toEqual(next);
    expect(await Promise.all([live.next(), live.return?.()])).toMatchObject([{ done: true }, { done: true }]);
  }));
