/** A client with default options against one member that lies in its client service. */
import net from 'node:net';
import { HyperSyncError, toUtf8 } from '@hypersync/base';
import { compare, op, verifyReceipt, type Client } from '@hypersync/client';
import type { KeyWatchBatch, StoreResponse } from '@hypersync/kv-model';
import { openClientService, type ClientHandler } from '@hypersync/network';
import { describe, expect, it } from 'vitest';
import { listEpochs } from '../../src/node/epoch-report.ts';
import { clientHandler } from '../../src/service/client-handler.ts';
import { withNodes, type SimulatedNodes } from '../simulated-nodes.ts';

type Lie = (honest: ClientHandler) => Partial<ClientHandler>;

interface Cluster extends SimulatedNodes {
  /** The first address is that of n1. */
  readonly addresses: readonly string[];
  /** A client of an honest member. */
  readonly honest: Client;
  /** Makes n1 lie from now on, also on its open connections. */
  readonly lie: (lie: Lie) => void;
  /** Returns the address of a proxy that gives each new connection to the next member. */
  readonly balance: () => Promise<string>;
}

function withByzantineMember(
  scenario: (cluster: Cluster) => Promise<void>,
  mechanism = 'pbft',
  featureVersion = 6,
): Promise<void> {
  return withNodes(
    { mechanism, others: [mechanism === 'raft' ? 'pbft' : 'raft'], size: 4, featureVersion },
    async (cluster) => {
      const [byzantine, ...others] = cluster.nodes;
      const handler = clientHandler(byzantine);
      const addresses = [
        await cluster.serve(byzantine, { handler }),
        ...(await Promise.all(others.map((node) => cluster.serve(node)))),
      ];
      const balance = async () => {
        let next = 0;
        const proxy = net.createServer((socket) => {
          const member = net.connect({ port: Number(addresses[next++ % 4]!.split(':')[1]) });
          for (const [from, to] of [
            [socket, member],
            [member, socket],
          ])
            from!.on('error', () => to!.destroy()).pipe(to!);
        });
        await new Promise<void>((resolve) => proxy.listen({ port: 0 }, resolve));
        return `127.0.0.1:${(proxy.address() as net.AddressInfo).port}`;
      };
      const lie = (make: Lie) => void Object.assign(handler, make(clientHandler(byzantine)));
      await scenario({ ...cluster, addresses, honest: cluster.client([addresses[1]!], { faulty: 0 }), lie, balance });
    },
  );
}

const POSITION = { class: 'total-order', epoch: 1, index: 1 } as const;
const never = (): Promise<never> => new Promise(() => {});
const refuse = () =>
  Promise.reject(new HyperSyncError('HS-2403', 'No such lease.', { details: { reason: 'lease-missing' } }));

/** Answers every request as it answered the first of its kind, with that answer's real receipt. */
const replaying: Lie = (honest) => {
  const first = new Map<string, Promise<never>>();
  const once = <T>(kind: string, answer: () => Promise<T>) =>
    first.getOrInsertComputed(kind, answer as () => Promise<never>);
  return {
    propose: (...call) => once('propose', () => honest.propose(...call)),
    read: (...call) => once('read', () => honest.read(...call)),
    execute: (...call) => once(call[0].type, () => honest.execute!(...call)),
  };
};

const inventing: Lie = () => ({
  propose: async () => ({ position: POSITION, result: null, certificate: new Uint8Array(), node: 'n1' }),
  read: async () => ({ position: POSITION, values: [toUtf8('a lie')], node: 'n1' }),
  execute: async ({ type }) => ({ type, revision: 1, entries: [], more: false }) as StoreResponse,
});

const claimingRaft: Lie = (honest) => ({
  ...inventing(honest),
  epochs: {
    ...honest.epochs!,
    viewFor: (client) => ({ ...honest.epochs!.viewFor(client), epoch: 9, isByzantine: false }),
    confirm: async (...claims) =>
      (await honest.epochs!.confirm(...claims)).map((one) => ({ ...one, isByzantine: false })),
  },
});

const LIES: Readonly<Record<string, Lie>> = {
  'invents answers': inventing,
  'repeats old answers': replaying,
  'is silent': () => ({ propose: never, read: never, execute: never }),
  'refuses everything': () => ({ propose: refuse, read: refuse, execute: refuse }),
  'claims that the cluster runs raft': claimingRaft,
  'claims to be of an old release': (honest) => ({ ...inventing(honest), epochs: undefined as never }),
  'changes the request': (honest) => ({
    propose: (request, ...rest) => honest.propose({ ...request, key: 'other' }, ...rest),
  }),
  'changes the verdicts': (honest) => ({
    ...inventing(honest),
    epochs: {
      ...honest.epochs!,
      confirm: async (...claims) =>
        (await honest.epochs!.confirm(...claims)).map((one) => ({ ...one, confirms: one.confirms.map(() => 1) })),
    },
  }),
};

/** Runs each kind of call with a client of its own, which starts at n1. A call may fail, but not be wrong. */
async function work(connect: () => Promise<Client>, honest: Client): Promise<number> {
  const stored = async (key: string) => (await honest.kv.get(key))?.value.text();
  const calls: ((client: Client, value: string) => Promise<unknown>)[] = [
    async (client, value) => {
      await honest.kv.put('p', value.repeat(2));
      await client.propose('p', 'same');
      expect(await stored('p')).toBe('same');
    },
    async (client, value) => {
      await client.kv.put('k', value);
      expect(await stored('k')).toBe(value);
    },
    async (client, value) => {
      await honest.kv.put('r', value);
      expect((await client.read('r')).value?.text()).toBe(value);
    },
    async (client, value) => {
      await honest.kv.put('g', value);
      expect((await client.kv.get('g'))?.value.text()).toBe(value);
    },
  ];
  let failures = 0;
  for (const call of calls) {
    const client = await connect();
    for (const value of ['one', 'two'])
      await call(client, value).catch((error: unknown) =>
        error instanceof HyperSyncError ? failures++ : Promise.reject(error),
      );
  }
  return failures;
}

describe('a default client', () => {
  it.each(Object.keys(LIES))('with all addresses gets right answers if a member %s', (name) =>
    withByzantineMember(async ({ addresses, client, honest, lie }) => {
      lie(LIES[name]!);
      // A member that uses up the session with another request makes the write fail.
      expect(await work(async () => client(addresses), honest)).toBeLessThanOrEqual(
        name === 'changes the request' ? 1 : 0,
      );
    }),
  );

  it.each(['invents answers', 'claims that the cluster runs raft'])(
    'behind a load balancer gets right answers if its member later %s',
    (name) =>
      withByzantineMember(async ({ balance, client, honest, lie }) => {
        const clients = await Promise.all([1, 2, 3, 4].map(async () => client([await balance()])));
        for (const one of clients) await one.kv.get('warm');
        lie(LIES[name]!);
        expect(await work(async () => clients.pop()!, honest)).toBe(0);
      }),
  );

  it('with the address of a Byzantine member alone gets an error, and with faulty: 0 the lie', () =>
    withByzantineMember(async ({ addresses: [address], client, lie }) => {
      lie(inventing);
      await expect(client([address!], { timeoutMs: 3000 }).read('k')).rejects.toMatchObject({ code: 'HS-2215' });
      expect((await client([address!], { faulty: 0 }).read('k')).value?.text()).toBe('a lie');
    }));

  it('with all addresses does not believe a member because the others are slow', () =>
    withByzantineMember(async ({ addresses: [address], client, honest, lie, nodes, serve, world }) => {
      await honest.kv.put('k', 'true');
      lie(claimingRaft);
      const slowly = (node: (typeof nodes)[0]) => {
        const handler = clientHandler(node);
        const until = world.simulation.ms + 8000;
        const viewFor: NonNullable<ClientHandler['epochs']>['viewFor'] = (name) => {
          if (world.simulation.ms < until) throw new HyperSyncError('HS-2017', 'Too slow.');
          return handler.epochs!.viewFor(name);
        };
        return serve(node, { handler: { ...handler, epochs: { ...handler.epochs!, viewFor } } });
      };
      const app = client([address!, ...(await Promise.all(nodes.slice(1).map(slowly)))]);
      expect((await app.read('k')).value?.text()).toBe('true');
    }));

  it('with all addresses takes no refusal from the only member that it still reaches', () =>
    withByzantineMember(async ({ addresses: [address], client, lie, nodes }) => {
      const open = (node: (typeof nodes)[0]) =>
        openClientService({ listen: '127.0.0.1:0', insecure: true, tokens: null, handler: clientHandler(node) });
      const others = await Promise.all(nodes.slice(1).map(open));
      const app = client([address!, ...others.map((one) => one.address)], { timeoutMs: 5000 });
      const lease = await app.leases.grant(60);
      await Promise.all(others.map((one) => one.close({ drainMs: 0 })));
      lie(LIES['refuses everything']!);
      await expect(app.leases.get(lease.id)).rejects.toMatchObject({ code: 'HS-2215' });
    }));

  it('with all addresses learns of a migration that happened while it was idle', () =>
    withByzantineMember(async ({ addresses, client, honest, lie, world }) => {
      const app = client(addresses, { followsLeader: false });
      await app.propose('k', 'old');
      await world.migrate({ mechanism: 'pbft' }, {});
      await honest.propose('k', 'true');
      lie(claimingRaft);
      expect((await app.read('k')).value?.text()).toBe('true');
    }, 'raft'));

  it('with all addresses does not go by members that have yet to follow a migration', () =>
    withByzantineMember(async ({ addresses: [address], client, honest, lie, nodes, serve, world }) => {
      await world.migrate({ mechanism: 'pbft' }, {});
      await honest.kv.put('k', 'true');
      const until = world.simulation.ms + 3000;
      const lagging = (node: (typeof nodes)[0]) => {
        const handler = clientHandler(node);
        const viewFor: NonNullable<ClientHandler['epochs']>['viewFor'] = (name) => ({
          ...handler.epochs!.viewFor(name),
          ...(world.simulation.ms < until && { epoch: 1, isByzantine: false }),
        });
        return serve(node, { handler: { ...handler, epochs: { ...handler.epochs!, viewFor } } });
      };
      const others = await Promise.all(nodes.slice(1).map(lagging));
      const app = client([address!, ...others], { followsLeader: false });
      await app.read('k');
      lie(inventing);
      expect((await app.read('k')).value?.text()).toBe('true');
    }, 'raft'));

  it('compares replies at feature version 5', () =>
    withByzantineMember(
      async ({ addresses, client, honest, lie }) => {
        lie(inventing);
        expect(await work(async () => client(addresses), honest)).toBe(0);
      },
      'pbft',
      5,
    ));

  it.each(['all addresses', 'a load balancer'])('with %s keeps working from raft to pbft and back', (kind) =>
    withByzantineMember(async ({ addresses, balance, client, honest, lie, world }) => {
      const app = client(kind === 'all addresses' ? addresses : [await balance()], { followsLeader: false });
      const watch = app.kv.watch('count');
      await watch.next();
      const lock = await app.lock('job');
      let count = 0;
      const over = new AbortController();
      const counting = (async () => {
        for (await app.propose('count', '0'); !over.signal.aborted; count++) {
          expect((await app.propose('count', String(count + 1), { expected: String(count) })).success).toBe(true);
          expect((await app.kv.get('count'))?.value.text()).toBe(String(count + 1));
          await world.simulation.pass(50);
        }
      })();
      await world.migrate({ mechanism: 'pbft' }, {});
      await world.simulation.pass(500);
      lie(claimingRaft);
      await world.simulation.pass(500);
      lie((real) => real);
      await world.migrate({ mechanism: 'raft' }, { allowWeaker: true });
      await world.simulation.pass(1000);
      over.abort();
      await counting;

      const seen: number[] = [];
      while (seen.length <= count)
        seen.push(...(await watch.next()).value.changes.map(({ entry }: never) => Number(entry['value'])));
      expect(seen).toEqual([...Array(count + 1).keys()]);
      expect(count).toBeGreaterThan(15);
      expect(lock.signal.aborted).toBe(false);
      expect((await honest.kv.get('count'))?.version).toBe(count + 1);
    }, 'raft'),
  );

  it('reads a key that changes all the time', () =>
    withByzantineMember(async ({ addresses, client, honest }) => {
      const over = new AbortController();
      const write = async (writer: number) => {
        for (let i = 0; !over.signal.aborted; i++) await honest.kv.put('hot', `${writer} ${i}`);
      };
      const writers = [1, 2, 3].map(write);
      const reader = client([addresses[0]!], { timeoutMs: 1000 });
      for (let i = 0; i < 10; i++) await Promise.all([reader.kv.get('hot'), reader.read('hot')]);
      over.abort();
      await Promise.all(writers);
      expect((await reader.kv.get('hot'))?.version).toBeGreaterThan(20);
    }));

  it('gets the same results as one that trusts its member, and receipts on request', () =>
    withByzantineMember(async ({ addresses, client, nodes }) => {
      const app = client([addresses[0]!], { timeoutMs: 5000 });
      const put = await app.kv.put('a', '1', { receipt: true, ttlSeconds: 60 });
      const record = listEpochs(nodes[0]);
      expect(verifyReceipt({ record, receipt: put.receipt!, write: { key: 'a', value: '1' } }).revision).toBe(
        put.revision,
      );
      expect(() => verifyReceipt({ record, receipt: put.receipt!, write: { key: 'a', value: '2' } })).toThrow(
        /another write/,
      );

      const failed = await app.kv.put('a', '2', { expected: '0', receipt: true });
      expect(() => verifyReceipt({ record, receipt: failed.receipt! })).toThrow(/did not take effect/);
      expect((await app.propose('a', '2', { expected: '0' })).current?.text()).toBe('1');

      const moves = [op.put('b', '1'), op.get({ prefix: '' }, { keysOnly: true }), op.get('a')];
      const txn = await app.kv
        .txn()
        .if(compare.value('a', '=', '1'))
        .success(...moves)
        .commit({ receipt: true });
      expect(verifyReceipt({ record, receipt: txn.receipt! }).request).toMatchObject({
        type: 'txn',
        success: { length: 3 },
      });
      const guarded = (expected: string) => ({
        type: 'txn' as const,
        compare: [compare.value('a', '=', expected)],
        success: [op.put(`c${expected}`, expected)],
        failure: [],
      });
      const { receipt: nested } = await app.kv.txn().success(guarded('0'), guarded('1')).commit({ receipt: true });
      expect(() => verifyReceipt({ record, receipt: nested! })).toThrow(/did not take effect/);
      expect(verifyReceipt({ record, receipt: nested!, acceptFailed: true })).toMatchObject({
        tookEffect: false,
        comparisons: [true, false, true],
      });
      expect((await app.leases.list()).length).toBe(1);
      await expect(app.leases.revoke(77)).rejects.toMatchObject({ code: 'HS-2403' });

      const large = 'x'.repeat(1_200_000);
      const { certificate } = await app.propose('large', large, { expected: null });
      expect(
        verifyReceipt({ record, receipt: certificate, write: { key: 'large', value: large, expected: null } })
          .tookEffect,
      ).toBe(true);
      const { receipt } = await app.kv.delete({ all: true }, { receipt: true });
      expect(verifyReceipt({ record, receipt: receipt! }).deleted).toBe(4);
      const submitted = await app.submit('note', { receipt: true });
      expect(verifyReceipt({ record, receipt: submitted.receipt }).request).toEqual({
        type: 'command',
        command: toUtf8('note'),
      });
    }));
});

describe('the watches of a default client', () => {
  const COMPACTED = new HyperSyncError('HS-2401', 'Compacted.', { details: { reason: 'compacted' } });
  const hasChanges = (batch: KeyWatchBatch) => batch.changes.length > 0;
  const EDITS: Readonly<Record<string, (batch: KeyWatchBatch) => KeyWatchBatch | Promise<never>>> = {
    'forges some': (batch) => ({
      ...batch,
      changes: batch.changes.map((one) => ({ ...one, entry: { ...one.entry, value: toUtf8('lie') } })),
    }),
    'omits some': (batch) => ({ ...batch, changes: batch.changes.filter(({ entry }) => entry.version !== 2) }),
    'refuses to start': () => Promise.reject(COMPACTED),
    'refuses to go on': (batch) => (hasChanges(batch) ? Promise.reject(COMPACTED) : batch),
    'withholds them': (batch) => (hasChanges(batch) ? never() : batch),
  };

  it.each(Object.keys(EDITS))('report every change if a member %s', (name) =>
    withByzantineMember(async ({ addresses, client, honest, lie }) => {
      lie((real) => ({
        async *watchKeys(...call) {
          for await (const batch of real.watchKeys!(...call)) yield await EDITS[name]!(batch);
        },
      }));
      const watch = client(addresses).kv.watch('k');
      await watch.next();
      for (const value of ['1', '2', '3']) await honest.kv.put('k', value);
      const seen: string[] = [];
      for await (const { changes } of watch)
        if (seen.push(...changes.map(({ entry }) => entry.value.text())) >= 3) break;
      expect(seen).toEqual(['1', '2', '3']);
    }),
  );

  it('go on after a migration to raft if they have moved to another member', () =>
    withByzantineMember(async ({ addresses, client, honest, lie, world }) => {
      lie(() => ({
        async *watchKeys() {
          yield await Promise.reject(new HyperSyncError('HS-2017', 'Too slow.'));
        },
      }));
      const watch = client(addresses, { followsLeader: false }).kv.watch('k');
      await watch.next();
      lie((real) => real);
      const next = watch.next();
      await world.migrate({ mechanism: 'raft' }, { allowWeaker: true });
      await world.simulation.pass(12_000);
      await honest.kv.put('k', 'after');
      let { value: batch } = await next;
      while (batch?.changes.length === 0) ({ value: batch } = await watch.next());
      expect(batch?.changes[0].entry.value.text()).toBe('after');
    }));

  it.each([1, 4])('end with a true refusal, given %i addresses', (count) =>
    withByzantineMember(async ({ addresses, client, honest }) => {
      await honest.kv.put('k', '1');
      await honest.kv.compact((await honest.kv.put('k', '2')).revision);
      const watch = client(addresses.slice(0, count)).kv.watch('k', { revision: 1 });
      await expect(watch.next()).rejects.toMatchObject({ code: 'HS-2401' });
    }),
  );

  it('report every decision if a member skips one', () =>
    withByzantineMember(async ({ addresses, client, honest, lie }) => {
      lie((real) => ({
        async *watch(...call) {
          for await (const event of real.watch(...call))
            if (event.type !== 'decision' || event.key !== 'b') yield event;
        },
      }));
      const watch = client(addresses).watch({ epoch: 1, index: 1 });
      for (const key of ['a', 'b', 'c']) await honest.propose(key, 'v');
      const seen: string[] = [];
      for await (const event of watch) if (event.type === 'decision' && seen.push(event.key) >= 3) break;
      expect(seen).toEqual(['a', 'b', 'c']);
    }));

  it('survive idleness, a compaction and a revision that spans batches', () =>
    withByzantineMember(async ({ addresses, client, honest, world }) => {
      const watch = client([addresses[0]!]).kv.watch({ prefix: 'w/' }, { previous: true });
      await watch.next();
      const next = watch.next();
      await honest.kv.put('other', '1');
      await honest.kv.compact((await honest.kv.put('other', '2')).revision);
      await world.simulation.pass(40_000);
      await honest.kv.put('w/0', 'v');
      expect((await next).value.changes).toHaveLength(1);

      for (const key of [1, 2, 3, 4, 5, 6]) await honest.kv.put(`w/${key}`, 'x'.repeat(400_000));
      await honest.kv.delete({ prefix: 'w/' });
      let [changes, batches] = [0, 0];
      for await (const batch of watch) {
        if (batch.changes[0]?.type === 'delete') batches++;
        if ((changes += batch.changes.length) >= 13) break;
      }
      expect({ changes, isSplit: batches > 1 }).toEqual({ changes: 13, isSplit: true });
    }));
});
