import { clientHandler } from '@hypersync/host';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { SEED } from '../../../../test/seed.ts';
import {
  compare,
  connect,
  errorCodes,
  mayHaveTakenEffect,
  op,
  Value,
  type Client,
  type Transaction,
} from '../src/index.ts';
import { clientOf, serve, type ServedCluster } from './served-cluster.ts';
import { simulateEachTest } from './simulated-cluster.ts';

const simulateCluster = simulateEachTest('raft', 'crdt');
let cluster: ServedCluster;
beforeEach(async () => {
  cluster = await simulateCluster('raft', 1);
  onTestFinished(() => cluster[Symbol.asyncDispose]());
});

const INVALID = { code: errorCodes.invalidArgument };
const bytes = (text: string) => Buffer.from(text);

type Call = (client: Client, options: never) => Promise<unknown>;

/** Every call that changes the key `k`. */
const WRITES: Record<string, Call> = {
  'kv.put': (client, options) => client.kv.put('k', 'after', options),
  'kv.delete': (client, options) => client.kv.delete('k', options),
  'kv.delete of a range': (client, options) => client.kv.delete({ prefix: 'k' }, options),
  propose: (client, options) => client.propose('k', 'after', options),
  delete: (client, options) => client.delete('k', options),
  update: (client, options) => client.update('k', () => 'after', options),
  'op.put': async (client, options) =>
    client.kv
      .txn()
      .success(op.put('k', 'after', options))
      .commit(),
  'op.delete': async (client, options) => client.kv.txn().success(op.delete('k', options)).commit(),
  commit: (client, options) => client.kv.txn().success(op.put('k', 'after')).commit(options),
  execute: (client, options) => client.execute(op.put('k', 'after'), options),
  'the request of execute': (client, options) => client.execute({ ...op.put('k', 'after'), ...(options as object) }),
};

/** Every call that waits for a node. */
const CALLS: Record<string, Call> = {
  ...Object.fromEntries(Object.entries(WRITES).filter(([name]) => !/^(op\.|the)/.test(name))),
  'kv.get': (client, options) => client.kv.get('k', options),
  'kv.list': (client, options) => client.kv.list('k', options),
  'kv.count': (client, options) => client.kv.count('k', options),
  'kv.compact': (client, options) => client.kv.compact(1, options),
  read: (client, options) => client.read('k', options),
  submit: (client, options) => client.submit('v', options),
  mutate: (client, options) => client.mutate('k', bytes('m'), options),
  operations: (client, options) => client.operations(options),
  'crdt.addToSet': (client, options) => client.crdt.addToSet('k', 'e', options),
  'gossip.publish': (client, options) => client.gossip.publish('v', options),
  'siblings.get': (client, options) => client.siblings.get('k', options),
  'tree.root': (client, options) => client.tree.root(options),
  'agreement.result': (client, options) => client.agreement.result(options),
  'personalData.put': (client, options) =>
    client.personalData.put({ subject: 's', purpose: 'p', name: 'n' }, 1, options),
  'personalData.list': (client, options) => client.personalData.list({ subject: 's' }, options),
  'leases.grant': (client, options) => client.leases.grant(60, options),
  'leases.create': (client, options) => client.leases.create(60, options),
  'leases.keepAlive': (client, options) => client.leases.keepAlive(1, options),
  'leases.revoke': (client, options) => client.leases.revoke(1, options),
  'leases.get': (client, options) => client.leases.get(1, options),
  'leases.list': (client, options) => client.leases.list(options),
  lock: (client, options) => client.lock('l', options),
  tryLock: (client, options) => client.tryLock('l', options),
  campaign: (client, options) => client.election('l').campaign('v', options),
  leader: (client, options) => client.election('l').leader(options),
  status: (client, options) => client.status(options),
  migrate: (client, options) => client.migrate({ mechanism: 'paxos' }, options),
};

const STREAMS: Record<string, Call> = {
  'kv.watch': (client, options) => client.kv.watch('k', options).next(),
  watch: (client, options) => client.watch(undefined, options).next(),
  observe: (client, options) => client.election('l').observe(options).next(),
  'gossip.subscribe': (client, options) => client.gossip.subscribe(options).next(),
};

/** A client of a node that accepts every request and answers none. */
async function hangingClient(): Promise<Client> {
  const never = () => new Promise<never>(() => {});
  const silent = () => ({ [Symbol.asyncIterator]: silent, next: never, return: async () => ({ done: true }) });
  const answers = ['propose', 'read', 'execute', 'status', 'admin', 'operations', 'call', 'personalData'];
  const handler = { ...Object.fromEntries(answers.map((name) => [name, never])), watch: silent, watchKeys: silent };
  return clientOf([await serve({ ...clientHandler(cluster.nodes[0]!), ...handler } as never)], { timeoutMs: 600_000 });
}

describe('the options of a call', () => {
  it('are each honored or refused, in any combination', async () => {
    const client = cluster.client();
    const lease = await client.leases.grant(600);
    const options = fc.record(
      {
        expected: fc.constantFrom('before', 'other', null, undefined),
        lease: fc.constantFrom<unknown>(lease, lease.id, Promise.resolve(lease), { lease: lease.id }, null),
        ttl: fc.constant(300),
        ttlSeconds: fc.constantFrom<unknown>(300, '300', 0.5),
        timeoutMs: fc.constantFrom<unknown>(60_000, Infinity, '60000', Number.NaN),
        signal: fc.constantFrom<unknown>(new AbortController().signal, AbortSignal.abort(), new AbortController()),
        color: fc.anything(),
      },
      { requiredKeys: [] },
    );
    const few = fc.tuple(options, fc.nat(6), fc.nat(6)).map(([all, ...kept]) => {
      const entries = Object.entries(all);
      return Object.fromEntries(entries.filter((_, i) => kept.some((index) => index % entries.length === i)));
    });
    const outcomes = new Set<boolean>();
    const property = fc.property(fc.constantFrom(...Object.keys(WRITES)), few, async (name, given) => {
      await client.kv.put('k', 'before');
      const error = await WRITES[name]!(client, given as never).then(
        () => null,
        (thrown: unknown) => thrown,
      );
      const entry = await client.kv.get('k');
      const isChanged = entry?.value.text() !== 'before';
      outcomes.add(isChanged);
      if (error !== null) {
        expect([isChanged, mayHaveTakenEffect(error), error instanceof TypeError]).toEqual([false, false, false]);
        expect(Object.keys(given)).not.toEqual([]);
        return;
      }
      expect(isChanged).toBe(!('expected' in given) || given['expected'] === 'before');
      expect([given['ttl'], given['color']]).toEqual([undefined, undefined]);
      expect([undefined, 60_000, Infinity]).toContain(given['timeoutMs']);
      if ('signal' in given) expect(given['signal']).toHaveProperty('aborted', false);
      if (isChanged && 'lease' in given) expect(entry?.lease).toBe(lease.id);
      if (isChanged && 'ttlSeconds' in given) expect((await client.leases.get(entry!.lease)).ttlSeconds).toBe(300);
    });
    await fc.assert(property, { numRuns: 500, seed: SEED });
    expect(outcomes.size).toBe(2);
  });

  it('include a timeout that ends every call and every watch', async () => {
    const client = await hangingClient();
    const all = Object.entries({ ...CALLS, ...STREAMS });
    const codeOf = (call: Call) => call(client, { timeoutMs: 300 } as never).catch((error) => error.code);
    const codes = await Promise.all(all.map(async ([name, call]) => [name, await codeOf(call)]));
    expect(codes).toEqual(all.map(([name]) => [name, errorCodes.requestTimeout]));
  });

  it('include a signal that ends every call, and every watch without an error', async () => {
    const client = await hangingClient();
    const reason = new Error('given up');
    for (const [name, call] of Object.entries(CALLS)) {
      await expect(call(client, { signal: AbortSignal.abort(reason) } as never), name).rejects.toBe(reason);
      const stop = new AbortController();
      const outcome = call(client, { signal: stop.signal } as never).catch((error: unknown) => error);
      setImmediate(() => stop.abort(reason));
      const error = (await outcome) as Error;
      expect(mayHaveTakenEffect(error) ? error.cause : error, name).toBe(reason);
      // An update is still reading.
      if (name in WRITES) expect(mayHaveTakenEffect(error), name).toBe(name !== 'update');
    }
    for (const [name, call] of Object.entries(STREAMS))
      expect(await call(client, { signal: AbortSignal.timeout(20) } as never), name).toMatchObject({ done: true });
  });

  it('are not needed to end a watch while it waits', async () => {
    const client = await hangingClient();
    for (const watch of [
      client.kv.watch('k'),
      client.watch(),
      client.election('e').observe(),
      client.gossip.subscribe(),
    ]) {
      const waiting = watch.next();
      await (watch as unknown as AsyncDisposable)[Symbol.asyncDispose]();
      expect((await waiting).done).toBe(true);
    }
  });

  it('are refused by every call if a name is unknown, with the nearest name', async () => {
    const client = cluster.client();
    for (const [name, call] of Object.entries({ ...WRITES, ...CALLS, ...STREAMS })) {
      const outcome = (async () => call(client, { timeotMs: 5 } as never))();
      await expect(outcome, name).rejects.toThrow('"timeotMs"');
    }
    await expect(client.kv.get('k', { rev: 1 } as never)).rejects.toThrow('Did you mean "revision"?');
    expect(() => cluster.client({ timeout: 3 } as never)).toThrow('Did you mean "timeoutMs"?');
  });

  it('of a lock cannot be a TTL without a unit, a lease or a bare signal', async () => {
    for (const options of [{ ttl: 5 }, { lease: 1 }, AbortSignal.timeout(1000), 30])
      await expect(cluster.client().lock('l', options as never)).rejects.toMatchObject(INVALID);
  });
});

describe('a conditional write through kv', () => {
  it('reports whether it succeeded, and otherwise what the key holds', async () => {
    const { kv } = cluster.client();
    expect(await kv.put('owner', '', { expected: null })).toMatchObject({ success: true });
    expect(await kv.put('owner', 'b', { expected: null })).toMatchObject({
      success: false,
      current: { bytes: new Uint8Array() },
    });
    const replaced = await kv.put('owner', 'b', { expected: '', previous: true });
    expect([replaced.success, replaced.previous?.version]).toEqual([true, 1]);
    expect(await kv.delete('owner', { expected: 'a' })).toMatchObject({ success: false, deleted: 0 });
    expect(await kv.delete('owner', { expected: 'b' })).toMatchObject({ success: true, deleted: 1 });
    expect(await kv.delete('owner', { expected: 'b' })).toMatchObject({ success: false, current: null });
  });

  it('leaves no lease behind if it fails', async () => {
    const client = cluster.client();
    await client.kv.put('taken', 1);
    await client.kv.put('taken', 2, { expected: null, ttlSeconds: 777 });
    expect((await client.leases.list()).filter(({ ttlSeconds }) => ttlSeconds === 777)).toEqual([]);
  });

  it('is refused without total order, like an election', async () => {
    await using keyed = await simulateCluster('crdt', 1);
    const { kv } = keyed.client();
    const election = keyed.client().election('e');
    await expect(election.leader()).rejects.toMatchObject({ code: 'HS-2019' });
    await expect(election.observe().next()).rejects.toMatchObject({ code: 'HS-2019' });
    await expect(kv.put('k', 1, { expected: 'other' })).rejects.toMatchObject({ code: 'HS-2019' });
    await expect(kv.put('k', 1, { ttlSeconds: 5 })).rejects.toMatchObject({ code: 'HS-2019' });
    expect(await kv.get('k')).toBeUndefined();
  });
});

describe('a mistaken argument', () => {
  // oxlint-disable-next-line typescript/no-explicit-any -- These are the mistakes of JavaScript programs.
  it.each<[string, (client: any) => unknown]>([
    ['a number as a key', (client) => client.kv.get(5)],
    ['a range for get', (client) => client.kv.get({ prefix: 'a' })],
    ['no key', (client) => client.propose(undefined, 'v')],
    ['a prefix that is not set', (client) => client.kv.delete({ prefix: undefined })],
    ['a misspelled end of a range to delete', (client) => client.kv.delete({ from: 'a', end: 'b' })],
    ['a misspelled end of a range to list', (client) => client.kv.list({ from: 'a', end: 'b' })],
    ['an end that is not set in a range to delete', (client) => client.kv.delete({ from: 'a', to: undefined })],
    ['an inverted range to delete', (client) => client.kv.delete({ from: 'z', to: 'a' })],
    ['a number to order values by', async () => compare.value('k', '>', 50)],
    [
      'an entry as a value',
      async (client) => (await client.kv.put('k', 1), client.kv.put('l', await client.kv.get('k'))),
    ],
    [
      'the spread argument of update',
      async (client) => (await client.kv.put('k', {}), client.update('k', (values: object) => ({ ...values, b: 2 }))),
    ],
    [
      'the extended argument of update',
      async (client) => (await client.kv.put('k', ['a']), client.update('k', (all: readonly Value[]) => [...all, 'b'])),
    ],
    [
      'a whole personal value',
      (client) => {
        const address = { subject: 's', purpose: 'p', name: 'n' };
        return client.personalData.put(address, { ...address, writtenAt: 1, value: new Value(Uint8Array.of(1)) });
      },
    ],
    [
      'a value that keysOnly has left out',
      async (client) => {
        await client.kv.put('k', 1);
        return client.kv.put('k', (await client.kv.list('k', { keysOnly: true })).entries[0].value);
      },
    ],
    [
      'a value that keysOnly has left out in a transaction',
      async (client) => {
        await client.kv.put('k', 1);
        const { results } = await client.kv
          .txn()
          .success(op.get('k', { keysOnly: true }))
          .commit();
        return client.kv.put('k', results[0].entries[0].value);
      },
    ],
    ['a limit of 0', (client) => client.kv.list({ prefix: 'a' }, { limit: 0 })],
    ['a timeout of 0', (client) => client.kv.put('k', 1, { timeoutMs: 0 })],
    ['text for a flag', (client) => client.kv.list('k', { keysOnly: 'false' })],
    ['a TTL for an election', (client) => client.election('e', { ttlSeconds: 5 })],
    ["REST's name for keeping a lease", (client) => client.kv.put('k', 1, { keepLease: true })],
    [
      'an entry as the expected value',
      async (client) => (await client.kv.put('k', 1), client.kv.put('k', 2, { expected: await client.kv.get('k') })),
    ],
    [
      'a reading as the expected value',
      async (client) => client.propose('k', 2, { expected: await client.read('none') }),
    ],
    ['a lock without a name', (client) => client.lock(undefined)],
    [
      'an unknown operator',
      (client) =>
        client.kv
          .txn()
          .if(compare.value('k', '==' as never, 'v'))
          .commit(),
    ],
    [
      'an array of conditions',
      (client) =>
        client.kv
          .txn()
          .if([compare.version('k', '=', 0)])
          .commit(),
    ],
    ['a promise as an operation', (client) => client.kv.txn().success(Promise.resolve()).commit()],
    ['text in a raw request', (client) => client.execute({ type: 'put', key: 'k', value: 'v' })],
    ['options in the place of a position', (client) => client.watch({ timeoutMs: 1 })],
    ['a value in the place of a function', (client) => client.update('k', 1)],
  ])('such as %s is refused with a code', async (_name, call) => {
    await expect((async () => call(cluster.client()))()).rejects.toMatchObject(INVALID);
  });

  it.each([{ addresses: '127.0.0.1:1' }, { endpoints: ['127.0.0.1:1'] }, undefined])(
    'to connect is named',
    (options) => {
      expect(() => connect(options as never)).toThrow('addresses: the option must be an array of strings.');
    },
  );

  it('is refused if it would delete every key, unless it says so', async () => {
    const client = cluster.client();
    await client.kv.put('k', 1);
    for (const keys of [{ prefix: '' }, { from: '' }, { prefix: new Uint8Array() }]) {
      await expect(client.kv.delete(keys)).rejects.toMatchObject(INVALID);
      expect(() => op.delete(keys)).toThrow('every key');
    }
    // The node refuses it too, for the clients that speak gRPC themselves.
    const wipe = { type: 'delete', key: bytes(''), end: bytes('') } as const;
    for (const store of [client, cluster.nodes[0]!.store]) {
      await expect(store.execute(wipe)).rejects.toThrow('every key');
      await expect(store.execute({ type: 'txn', compare: [], success: [], failure: [wipe] })).rejects.toThrow(
        'every key',
      );
    }
    expect(await client.kv.delete({ all: true })).toMatchObject({ deleted: 1 });
    await client.kv.put('k', 1);
    const { results } = await client.kv
      .txn()
      .success(op.delete({ all: true }))
      .commit();
    expect(results).toMatchObject([{ deleted: 1 }]);
  });
});

it('the text of an unexpected error goes to the log of the node, and not to the client', async () => {
  using warning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  const status = () => Promise.reject(new Error('a secret'));
  const client = clientOf([await serve({ ...clientHandler(cluster.nodes[0]!), status })]);
  await expect(client.status()).rejects.toThrow('The node has failed with an unexpected error.');
  expect(warning.mock.calls[0]?.[0]).toContain('a secret');
});

describe('a transaction', () => {
  const never = compare.version('k', '>', 100);

  it.each<[string, (start: Transaction) => Transaction]>([
    ['to the builder that is committed', (start) => (start.if(never), start)],
    ['before the chain goes on', (start) => (start.if(never), start.failure(op.get('k')))],
    ['to an earlier builder', (start) => [start.failure(op.get('k')), start.if(never)][0]!],
  ])('is refused if a part was added in place %s', async (_name, build) => {
    const { kv } = cluster.client();
    const broken = build(kv.txn().success(op.put('k', 1)));
    await expect(broken.commit()).rejects.toMatchObject(INVALID);
    expect(() => broken.request).toThrow('lacks conditions or operations');
    expect(await kv.get('k')).toBeUndefined();
  });

  it('can be the start of several that are committed in turn', async () => {
    const { kv } = cluster.client();
    const write = kv.txn().success(op.put('k', 1));
    const results = [await write.if(never).commit(), await write.commit(), await write.if(never).commit()];
    expect(results.map(({ succeeded }) => succeeded)).toEqual([false, true, false]);
  });

  it('is refused if it is awaited without commit', async () => {
    const forgotten = cluster.client().kv.txn().success(op.put('k', 1));
    await expect(Promise.resolve(forgotten)).rejects.toThrow('without commit()');
  });
});

it('update keeps a lease that another client attaches just before the write', async () => {
  const [client, other] = [cluster.client(), cluster.client()];
  const lease = await other.leases.grant(600);
  await other.kv.put('k', 'same');
  // The other client attaches the lease before whichever request carries the write.
  for (const [target, method] of [
    [client, 'propose'],
    [client.kv, 'put'],
  ] as const) {
    const send = Reflect.get(target, method) as (...parameters: unknown[]) => unknown;
    Reflect.set(target, method, async (...parameters: unknown[]) => {
      await other.kv.put('k', 'same', { lease });
      return send.apply(target, parameters);
    });
  }
  await client.update('k', () => 'updated');
  expect(await other.kv.get('k')).toMatchObject({ lease: lease.id, version: 3 });
});

it('a lease object is accepted wherever its ID is', async () => {
  const { kv, leases } = cluster.client();
  const lease = await leases.grant(60);
  await kv.put('k', 1, { lease });
  expect(
    await kv
      .txn()
      .if(compare.lease('k', '=', lease))
      .commit(),
  ).toMatchObject({ succeeded: true });
  expect([await leases.renew(lease), (await leases.get(lease)).lease]).toEqual([60, lease.id]);
  expect(await leases.revoke(lease)).toMatchObject({ deleted: 1 });
  expect(lease.signal.aborted).toBe(true);
});
