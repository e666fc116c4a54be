import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { codes, ERRORS, HyperSyncError, type ErrorCode } from '@hypersync/base';
import { clientHandler } from '@hypersync/host';
import type { ClientHandler } from '@hypersync/network';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import { errorCodes, mayHaveTakenEffect } from '../src/index.ts';
import { clientOf, serve, type ServedCluster } from './served-cluster.ts';
import { simulateEachTest } from './simulated-cluster.ts';

const simulateCluster = simulateEachTest('raft');
let cluster: ServedCluster;
beforeEach(async () => {
  cluster = await simulateCluster('raft', 1);
  onTestFinished(() => cluster[Symbol.asyncDispose]());
});

const real = () => clientHandler(cluster.nodes[0]!) as Required<ClientHandler>;
const noQuorum = () => new HyperSyncError(codes.noQuorum, 'No quorum.', { details: { retryable: true } });
const failureOf = (call: Promise<unknown>) =>
  call.then(
    () => null,
    (error: HyperSyncError) => error,
  );
const listeners = (events: string[]) => ({
  onOutage: ({ code }: HyperSyncError) => events.push(code),
  onRecovery: () => events.push('recovered'),
});

/** A node in front of the real one, which can be made to refuse everything and to end its watches. */
async function unreliableNode() {
  let down = Promise.withResolvers<never>();
  let isDown = false;
  const address = await serve({
    ...real(),
    execute: (...request) => (isDown ? Promise.reject(noQuorum()) : real().execute(...request)),
    async *watchKeys(request, who) {
      if (isDown) throw noQuorum();
      const watch = real().watchKeys(request, who)[Symbol.asyncIterator]();
      try {
        for (;;) yield (await Promise.race([watch.next(), down.promise])).value;
      } finally {
        await watch.return?.();
      }
    },
  });
  return {
    address,
    fail() {
      isDown = true;
      down.promise.catch(() => {});
      down.reject(noQuorum());
    },
    recover() {
      isDown = false;
      down = Promise.withResolvers();
    },
  };
}

describe('an outage that is longer than the timeout of the client', () => {
  const TIMEOUT_MS = 1500;

  it('ends a watch, unless that has no timeout, and then is reported once', async () => {
    const node = await unreliableNode();
    const { kv } = clientOf([node.address], { timeoutMs: TIMEOUT_MS });
    const events: string[] = [];
    const [plain, patient] = [kv.watch('k'), kv.watch('k', { timeoutMs: Infinity, ...listeners(events) })];
    await Promise.all([plain.next(), patient.next()]);
    node.fail();
    const next = patient.next();
    await expect(plain.next()).rejects.toMatchObject({ code: errorCodes.noQuorum });
    await cluster.client().kv.put('k', 'missed');
    expect(events).toEqual([errorCodes.noQuorum]);
    node.recover();
    expect((await next).value.changes[0].entry.value.text()).toBe('missed');
    expect(events).toEqual([errorCodes.noQuorum, 'recovered']);
  });

  it('does not end an observer, which ends quietly with its client', async () => {
    const node = await unreliableNode();
    const client = clientOf([node.address], { timeoutMs: TIMEOUT_MS });
    const events: string[] = [];
    node.fail();
    const leaders = client.election('observed').observe(listeners(events));
    const first = leaders.next();
    await sleep(TIMEOUT_MS + 200);
    node.recover();
    expect(await first).toEqual({ done: false, value: undefined });

    const second = leaders.next();
    node.fail();
    await using _term = await cluster.client().election('observed').campaign('a');
    await sleep(TIMEOUT_MS + 200);
    node.recover();
    expect((await second).value?.value.text()).toBe('a');
    expect(events).toEqual([errorCodes.noQuorum, 'recovered', errorCodes.noQuorum, 'recovered']);
    const last = leaders.next();
    await client.close();
    expect((await last).done).toBe(true);
  });

  it('does not make await using hide the error of its block', async () => {
    using warning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    const node = await unreliableNode();
    const work = async () => {
      await using client = clientOf([node.address], { timeoutMs: TIMEOUT_MS });
      await using _lease = await client.leases.grant(60, { timeoutMs: 30_000 });
      await using _lock = await client.lock('disposed', { timeoutMs: 30_000 });
      node.fail();
      throw new Error('The work has failed.');
    };
    await expect(work()).rejects.toThrow('The work has failed.');
    expect(warning.mock.calls.map(([message]) => message)).toEqual([
      expect.stringMatching(/^Lock "disposed" could not be released.*HS-2059/),
      expect.stringMatching(/^Lease \d+ could not be revoked.*HS-2059/),
    ]);
  });
});

it('a contender that gives up during an outage leaves the queue when the outage ends', async () => {
  const node = await unreliableNode();
  const client = cluster.client();
  const queued = async () => (await client.kv.count({ prefix: 'abandoned/' })).count;
  await using _holder = await client.lock('abandoned');
  const stop = new AbortController();
  const waiting = clientOf([node.address]).lock('abandoned', { signal: stop.signal });
  await eventually(async () => expect(await queued()).toBe(2));
  node.fail();
  stop.abort();
  await expect(waiting).rejects.toBe(stop.signal.reason);
  node.recover();
  await eventually(async () => expect(await queued()).toBe(1));
});

it('a contender with a timeout joins the queue again after an outage that has cost it its lease', async () => {
  const node = await unreliableNode();
  const client = cluster.client();
  const keys = async () => (await client.kv.list({ prefix: 'rejoined/' })).entries.map(({ key }) => key.text());
  const holder = await client.lock('rejoined');
  const waiting = clientOf([node.address]).lock('rejoined', { ttlSeconds: 3, timeoutMs: Infinity });
  await eventually(async () => expect(await keys()).toHaveLength(2));
  const before = await keys();
  node.fail();
  await holder.release();
  await eventually(async () => expect(await keys()).toEqual([]));
  node.recover();
  await using lock = await waiting;
  expect([before.includes(lock.key), lock.signal.aborted]).toEqual([false, false]);
});

it.each(['grant', 'put'])(
  'a contender with a timeout starts again if the outcome of its %s is unknown',
  async (type) => {
    let failures = 1;
    const execute: ClientHandler['execute'] = async (...request) => {
      const response = await real().execute(...request);
      if (request[0].type === type && failures-- > 0) throw new HyperSyncError(codes.writeOutcomeUnknown, 'Unknown.');
      return response;
    };
    const client = clientOf([await serve({ ...real(), execute })]);
    await using lock = await client.lock('unknown', { timeoutMs: Infinity });
    expect((await client.kv.list({ prefix: 'unknown/' })).entries.map(({ key }) => key.text())).toEqual([lock.key]);
  },
);

it('a watch of decisions reports a lost quorum once, although the node keeps accepting it', async () => {
  let refusals = 3;
  const address = await serve({
    ...real(),
    read: (...request) => (refusals-- > 0 ? Promise.reject(noQuorum()) : real().read(...request)),
    async *watch() {
      yield { type: 'bearing', next: { epoch: 1, index: 1 }, missed: false };
      if (refusals >= 0) throw noQuorum();
      yield { type: 'event', event: 'ready' };
    },
  });
  const events: string[] = [];
  expect((await clientOf([address]).watch(undefined, listeners(events)).next()).value).toMatchObject({
    event: 'ready',
  });
  expect(events).toEqual([errorCodes.noQuorum, 'recovered']);
});

it('a request that is cut off because another has found no quorum reports that cause', async () => {
  const execute: ClientHandler['execute'] = (request) =>
    request.type === 'range' ? Promise.reject(noQuorum()) : new Promise(() => {});
  const address = await serve({ ...real(), execute });
  const { kv } = clientOf([address, address]);
  const errors: HyperSyncError[] = [];
  const stop = new AbortController();
  const options = { signal: stop.signal, timeoutMs: Infinity };
  const calls = [kv.put('k', 1, { ...options, onOutage: (error) => errors.push(error) }), kv.get('k', options)];
  await eventually(() =>
    expect(errors).toMatchObject([{ code: errorCodes.noQuorum, message: `${address}: No quorum.` }]),
  );
  stop.abort();
  await Promise.allSettled(calls);
});

describe('mayHaveTakenEffect', () => {
  const named = Object.values(errorCodes) as ErrorCode[];
  const uncertain = named.filter((code) => mayHaveTakenEffect(new HyperSyncError(code, '')));

  it('agrees with the error pages and the guide to retries', () => {
    expect(named.filter((code) => /may (have taken|still take) effect/.test(ERRORS[code].cause))).toEqual(uncertain);
    const guide = readFileSync(new URL('../../../docs/applications/retries.md', import.meta.url), 'utf8');
    expect(/^.*includes\(error\.code\).*$/m.exec(guide)![0].match(/HS-\d+/g)).toEqual(uncertain);
    const rows = [...guide.matchAll(/^\| \[(HS-\d+)\].*? `(\w+)` \|/gm)].map(([, code, name]) => [name, code]);
    expect(rows).toEqual(Object.entries(errorCodes).filter(([, code]) => uncertain.includes(code)));
  });

  it.each([codes.noQuorum, codes.storageCorrupt, codes.storageFailed, codes.pluginTerminated, codes.unexpected])(
    'holds for a write that a node applies before it fails with %s, whatever its retry gets',
    async (code) => {
      let attempts = 0;
      const execute = () => Promise.reject(new HyperSyncError(attempts++ === 0 ? code : codes.clientForbidden, 'No.'));
      const address = await serve({ ...real(), execute });
      expect(mayHaveTakenEffect(await failureOf(clientOf([address, address]).kv.put('k', 1)))).toBe(true);
    },
  );

  it('holds for a write whose signal is that of a lost lock', async () => {
    const client = cluster.client();
    const lock = await client.lock('lost');
    const write = failureOf(client.kv.put('k', 1, { signal: lock.signal }));
    await lock.release();
    expect(await write).toMatchObject({ code: errorCodes.writeOutcomeUnknown, cause: lock.signal.reason });
  });

  it('holds for a range that was deleted in part', async () => {
    let steps = 0;
    const execute = async () => {
      if (steps++ > 0) throw new HyperSyncError(codes.clientForbidden, 'No.');
      return { type: 'delete', deleted: 10_000, more: true, previous: [], revision: 2 } as const;
    };
    const { kv } = clientOf([await serve({ ...real(), execute })]);
    expect(mayHaveTakenEffect(await failureOf(kv.delete({ prefix: 'a' })))).toBe(true);
  });

  it('holds for a write in flight when its client is closed, and not for a later one', async () => {
    const client = cluster.client();
    await client.status();
    const inFlight = failureOf(client.kv.put('k', 1));
    await client.close();
    const errors = [await inFlight, await failureOf(client.kv.put('k', 2))];
    expect(errors.map((error) => [error?.code, mayHaveTakenEffect(error)])).toEqual([
      [errorCodes.connectionLost, true],
      [errorCodes.connectionLost, false],
    ]);
  });

  it('does not hold for a refusal or for an error of the program', async () => {
    const refusal = await failureOf(cluster.client().kv.put('k', 1, { lease: 12_345 }));
    expect(refusal?.code).toBe(errorCodes.leaseNotFound);
    expect([refusal, new TypeError('a bug'), undefined].map(mayHaveTakenEffect)).toEqual([false, false, false]);
  });
});
