import { sha256Hex, toUtf8 } from '@hypersync/base';
import type { StoreRequest } from '@hypersync/kv-model';
import { connectClient } from '@hypersync/network';
import { describe, expect, it } from 'vitest';
import type { Node } from '../../src/node/node.ts';
import { IdempotentOperation } from '../../src/requests/client-operation.ts';
import { withNodes, type SimulatedNodes } from '../simulated-nodes.ts';

const RANDOM_ID = 2 ** 47;
const TOKENS = { 'acme-old-token': 'acme', 'acme-new-token': 'acme', 'globex-token': 'globex' };

async function connectWithToken({ serve, opened }: SimulatedNodes, token: keyof typeof TOKENS, node: Node) {
  const tokens = Object.entries(TOKENS).map(
    ([text, name]) => ({ name, role: 'write', sha256: sha256Hex(toUtf8(text)) }) as const,
  );
  const connection = connectClient({ addresses: [await serve(node, { tokens })], insecure: true, token });
  return opened.adopt(connection, () => connection.close());
}

interface Pair {
  readonly one: Node;
  readonly other: Node;
  readonly connectAs: (token: keyof typeof TOKENS, node: Node) => ReturnType<typeof connectWithToken>;
}

function put(key: string, value: string): StoreRequest {
  return { type: 'put', key: toUtf8(key), value: toUtf8(value), previous: true };
}

async function valueOf(node: Node, key: string): Promise<string | undefined> {
  return (await node.read(key)).values.map((value) => Buffer.from(value).toString())[0];
}

describe('a session', () => {
  const withPair = (scenario: (pair: Pair) => Promise<void>): Promise<void> =>
    withNodes({ mechanism: 'raft', size: 2 }, async (cluster) => {
      for (const node of cluster.nodes)
        await node.until(() => node.health.members.every(({ versions }) => versions !== null), 30_000);
      const [one, other] = cluster.nodes;
      await scenario({ one, other, connectAs: (token, node) => connectWithToken(cluster, token, node) });
    });

  it.for([4711, RANDOM_ID])('two clients that use session %i stay apart', (id) =>
    withPair(async ({ one, connectAs }) => {
      const [acme, globex] = [await connectAs('acme-old-token', one), await connectAs('globex-token', one)];
      const session = { id, sequence: 1 };
      await one.propose({ key: 'card', value: 'secret' });
      expect(await acme.execute(put('card', 'new'), { session })).toHaveProperty('previous');
      expect(await globex.execute(put(`note ${id}`, 'mine'), { session })).not.toHaveProperty('previous');
      expect(await valueOf(one, `note ${id}`)).toBe('mine');

      for (let sequence = 100; sequence < 117; sequence++)
        await globex.propose({ key: 'k', value: toUtf8('globex'), session: { id, sequence } });
      await acme.propose({ key: 'k', value: toUtf8('acme'), session: { id, sequence: 2 } });
      expect(await valueOf(one, 'k')).toBe('acme');
    }),
  );

  it('a retry is recognized at another member and with a new token', () =>
    withPair(async ({ one, other, connectAs }) => {
      const session = { id: 1, sequence: 2 ** 40 };
      const first = await (await connectAs('acme-old-token', one)).execute(put('owner', 'earlier'), { session });
      await one.propose({ key: 'owner', value: 'later' });
      const again = await connectAs('acme-new-token', other);
      expect(await again.execute(put('owner', 'earlier'), { session, repeats: 5 })).toEqual(first);
      expect(await valueOf(other, 'owner')).toBe('later');
    }));

  it('a different request with a used sequence number is refused', () =>
    withPair(async ({ one, connectAs }) => {
      const acme = await connectAs('acme-old-token', one);
      const write = (text: string) =>
        acme.propose({ key: 'reused', value: toUtf8(text), session: { id: 2, sequence: 1 } });
      await write('first');
      const code = await write('second').then(
        () => null,
        (error: { code: string }) => error.code,
      );
      expect([code, await valueOf(one, 'reused')]).toEqual(['HS-2310', 'first']);
    }));

  it("a write before its session's latest 16 is not acknowledged", () =>
    withPair(async ({ one, connectAs }) => {
      const acme = await connectAs('acme-old-token', one);
      const write = (sequence: number) =>
        acme.propose({ key: `late ${sequence}`, value: toUtf8('v'), session: { id: 3, sequence } });
      for (let sequence = 2; sequence <= 17; sequence++) await write(sequence);
      await expect(write(1)).rejects.toMatchObject({ code: 'HS-2058', details: { retryable: false } });
    }));

  it("a write under the client's own numbers, as in an old epoch, is not applied again", () =>
    withPair(async ({ one, other, connectAs }) => {
      const acme = await connectAs('acme-old-token', other);
      const retry = async (id: number): Promise<unknown> => {
        const session = { id, sequence: 1 };
        await one.store.execute(put('upgraded', 'earlier'), { session });
        await other.propose({ key: 'upgraded', value: 'later' });
        const outcome = await acme.execute(put('upgraded', 'earlier'), { session }).then(
          ({ type }) => type,
          (error: { code: string }) => error.code,
        );
        expect(await valueOf(other, 'upgraded')).toBe('later');
        return outcome;
      };
      expect([await retry(5), await retry(RANDOM_ID + 5)]).toEqual(['HS-2058', 'HS-2058']);
    }));
});

it('an idempotency key is recognized across the raise, and afterwards a colliding hash is harmless', () =>
  withNodes({ mechanism: 'raft', size: 1, featureVersion: 2 }, async ({ nodes: [node] }) => {
    const write = (client: string, id: number, value: string) =>
      node.propose({ key: 'k', value }, { session: new IdempotentOperation(client, 2 ** 52 + id) });
    await write('acme', 1, 'before');
    await node.migration.start({ mechanism: 'raft', featureVersion: 5 });
    await write('acme', 2, 'acme');
    await write('acme', 1, 'before');
    expect(await valueOf(node, 'k')).toBe('acme');
    await write('globex', 2, 'globex');
    await write('acme', 2, 'acme');
    expect(await valueOf(node, 'k')).toBe('globex');
  }));
