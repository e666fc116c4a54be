import { sha256Hex, toUtf8 } from '@hypersync/base';
import type { StoreRequest } from '@hypersync/kv-model';
import { connectClient } from '@hypersync/network';
import { describe, expect, it, vi } from 'vitest';
import type { Store } from '@hypersync/state';
import type { Node } from '../../src/node/node.ts';
import { IdempotentOperation } from '../../src/requests/client-operation.ts';
import { SessionBinder } from '../../src/service/session-binder.ts';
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

describe.for([2, 3])('at feature version %i', (featureVersion) => {
  const withPair = (scenario: (pair: Pair) => Promise<void>): Promise<void> =>
    withNodes({ mechanism: 'raft', size: 2, featureVersion }, async (cluster) => {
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

  it('a different request with a used sequence number is made or refused', () =>
    withPair(async ({ one, connectAs }) => {
      const acme = await connectAs('acme-old-token', one);
      const write = (text: string) =>
        acme.propose({ key: 'reused', value: toUtf8(text), session: { id: 2, sequence: 1 } });
      await write('first');
      const code = await write('second').then(
        () => null,
        (error: { code: string }) => error.code,
      );
      expect([code, await valueOf(one, 'reused')]).toEqual(
        featureVersion === 2 ? [null, 'second'] : ['HS-2310', 'first'],
      );
    }));

  it("a write before its session's latest 16 is not acknowledged", () =>
    withPair(async ({ one, connectAs }) => {
      const acme = await connectAs('acme-old-token', one);
      const write = (sequence: number) =>
        acme.propose({ key: `late ${sequence}`, value: toUtf8('v'), session: { id: 3, sequence } });
      for (let sequence = 2; sequence <= 17; sequence++) await write(sequence);
      await expect(write(1)).rejects.toMatchObject({ code: 'HS-2058', details: { retryable: false } });
    }));

  it('a write that an older release has proposed is not applied again', () =>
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
      expect([await retry(5), await retry(RANDOM_ID + 5)]).toEqual([
        'HS-2058',
        featureVersion === 2 ? 'put' : 'HS-2058',
      ]);
    }));

  it("a write keeps the client's numbers only at version 2, while a member runs an older release", () =>
    withPair(async ({ one }) => {
      const idWith = (runtime: number | null, state: string, id: number): number => {
        const members = [
          { id: 'a', state: 'up' },
          { id: 'b', state },
        ];
        const supportOf = (member: string): unknown => (member === 'a' ? { runtime: 3 } : runtime && { runtime });
        const binder = new SessionBinder({ id: 'a', health: { members }, supportOf } as unknown as Node);
        return binder.bind('acme', { id, sequence: 1 }, {}).idIn(one.member).id;
      };
      const keeps = (runtime: number | null, state: string): boolean[] =>
        [9, RANDOM_ID + 9].map((id) => idWith(runtime, state, id) === id);
      const mayKeep = featureVersion === 2;
      expect(keeps(2, 'down')).toEqual([mayKeep, mayKeep]);
      expect(keeps(null, 'up')).toEqual([mayKeep, mayKeep]);
      expect(keeps(null, 'down')).toEqual([false, mayKeep]);
      expect(keeps(3, 'up')).toEqual([false, false]);
    }));
});

it('an idempotency key is recognized across the raise, and afterwards a colliding hash is harmless', () =>
  withNodes({ mechanism: 'raft', size: 1, featureVersion: 2 }, async ({ nodes: [node] }) => {
    const write = (client: string, id: number, value: string) =>
      node.propose({ key: 'k', value }, { session: new IdempotentOperation(client, 2 ** 52 + id) });
    await write('acme', 1, 'before');
    await node.migration.start({ mechanism: 'raft', featureVersion: 3 });
    await write('acme', 2, 'acme');
    await write('acme', 1, 'before');
    expect(await valueOf(node, 'k')).toBe('acme');
    await write('globex', 2, 'globex');
    await write('acme', 2, 'acme');
    expect(await valueOf(node, 'k')).toBe('globex');
  }));

it('at feature version 2, a member refuses the retry of a write that large results have evicted', () =>
  withNodes({ mechanism: 'raft', size: 1, featureVersion: 2 }, async ({ nodes: [node] }) => {
    const write = () => node.store.execute(put('owner', 'earlier'), { session: { id: 1, sequence: 1 } });
    await write();
    await node.propose({ key: 'owner', value: 'later' });
    // The decisions below stand in for transactions with long replies, and pass through the table like them.
    const { machine } = node.member.state;
    const decide = vi.spyOn(machine as Store, 'begin').mockReturnValue(new Uint8Array(5 * 2 ** 20));
    for (const id of [2, 3]) await node.propose('large', { session: { id, sequence: 1 } });
    decide.mockRestore();
    await expect(write()).rejects.toMatchObject({
      code: 'HS-2058',
      message: expect.stringContaining('result is gone'),
    });
    expect(await valueOf(node, 'owner')).toBe('later');
  }));
