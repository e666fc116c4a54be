import { codes, HyperSyncError, LIMITS, toUtf8 } from '@hypersync/base';
import { clientHandler } from '@hypersync/host';
import type { ClientHandler, ExecuteOptions, KeyWatchBatch, StoreResponse, TxnRequest } from '@hypersync/network';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import { tokenFor } from '../../api/test/running.ts';
import { compare, op, type Changes, type Entry } from '../src/index.ts';
import { clientOf, serve, type ServedCluster } from './served-cluster.ts';
import { simulateEachTest } from './simulated-cluster.ts';

const simulateCluster = simulateEachTest('raft');
let cluster: ServedCluster;
beforeEach(async () => {
  cluster = await simulateCluster('raft', 3);
  onTestFinished(() => cluster[Symbol.asyncDispose]());
});

const real = (node = 0) => clientHandler(cluster.nodes[node]!) as Required<ClientHandler>;
const shown = (entries: readonly Entry[]) => entries.map(({ key, value }) => `${key.text()}=${value.text()}`);
const lost = () => new HyperSyncError(codes.nodeNotRunning, 'The node has stopped.');

async function take(watch: AsyncIterator<Changes, undefined>, count: number): Promise<string[]> {
  const seen: string[] = [];
  while (seen.length < count) seen.push(...shown((await watch.next()).value!.changes.map(({ entry }) => entry)));
  return seen;
}

describe('keys', () => {
  it('are read with their revisions, also as they were earlier', async () => {
    const { kv } = cluster.client();
    const first = await kv.put('color', 'red');
    const second = await kv.put('color', { name: 'blue' }, { previous: true });
    expect(second.previous?.value.text()).toBe('red');
    expect(await kv.get('color')).toMatchObject({
      createRevision: first.revision,
      modRevision: second.revision,
      version: 2,
    });
    expect((await kv.get('color', first))?.value.text()).toBe('red');
    expect(await kv.get('absent')).toBeUndefined();
  });

  it('may be any bytes up to the limit', async () => {
    const client = cluster.client();
    const key = new Uint8Array(LIMITS.storeKeyBytes).fill(0xff);
    await client.kv.put(key, 'last');
    expect((await client.kv.list({ prefix: Uint8Array.of(0xff) })).entries[0]?.key.bytes).toEqual(key);
    expect((await client.propose('k'.repeat(LIMITS.storeKeyBytes), 'v')).success).toBe(true);
    await expect(client.kv.put('k'.repeat(LIMITS.storeKeyBytes + 1), 'v')).rejects.toMatchObject({ code: 'HS-1008' });
    await expect(client.kv.put('\ud800', 'v')).rejects.toThrow('lone surrogate');
  });

  it('are listed at one revision, whatever is written between the pages', async () => {
    const { kv } = cluster.client();
    await kv
      .txn()
      .success(...['a', 'b', 'c'].map((name) => op.put(`page/${name}`, name)))
      .commit();
    const seen: string[][] = [];
    for await (const { entries } of kv.pages({ prefix: 'page/' }, { pageSize: 2 })) {
      seen.push(shown(entries));
      await kv.put('page/c', 'changed');
      await kv.put('page/d', 'new');
    }
    expect(seen).toEqual([['page/a=a', 'page/b=b'], ['page/c=c']]);
    const { entries, more } = await kv.list({ prefix: 'page/' }, { limit: 3, pageSize: 2, keysOnly: true });
    expect([shown(entries), more]).toEqual([['page/a=', 'page/b=', 'page/c='], true]);
    expect(await kv.count({ from: 'page/b', to: 'page/d' })).toMatchObject({ count: 2 });
    expect(await kv.delete({ from: '', to: '' })).toMatchObject({ deleted: 0 });
  });

  it('are deleted in steps until the range is empty', async () => {
    const handler = real();
    const execute: typeof handler.execute = (request, ...rest) =>
      handler.execute(request.type === 'delete' ? { ...request, limit: 2 } : request, ...rest);
    const { kv } = clientOf([await serve({ ...handler, execute })]);
    await kv
      .txn()
      .success(...[1, 2, 3, 4, 5].map((n) => op.put(`old/${n}`, n)), op.put('old0', 0))
      .commit();
    expect(await kv.delete({ prefix: 'old/' })).toMatchObject({ deleted: 5 });
    expect(shown((await kv.list({ prefix: 'old' })).entries)).toEqual(['old0=0']);
  });

  it('a transaction runs one of its branches', async () => {
    const { kv } = cluster.client();
    const claim = kv
      .txn()
      .if(compare.version('owner', '=', 0))
      .failure(op.get('owner'));
    expect(await claim.success(op.put('owner', 'a')).commit()).toMatchObject({ succeeded: true });
    const { succeeded, results } = await claim.success(op.put('owner', 'b')).commit();
    expect([succeeded, results[0]?.type === 'range' && shown(results[0].entries)]).toEqual([false, ['owner=a']]);
  });
});

describe('execute', () => {
  it('repeats a command whose answer was lost under the same session, so that it takes effect once', async () => {
    const handler = real();
    const attempts: ExecuteOptions[] = [];
    const execute: typeof handler.execute = async (request, options, client) => {
      const isFirst = request.type !== 'range' && attempts.push(options) % 2 === 1;
      const response = handler.execute(request, options, client);
      if (!isFirst) return response;
      await Promise.allSettled([response]);
      throw lost();
    };
    const client = clientOf([await serve({ ...handler, execute })]);
    await client.kv.put('once', 'v');
    expect(attempts[1]).toEqual({ session: attempts[0]?.session, repeats: expect.any(Number) });
    expect(await client.kv.get('once')).toMatchObject({ version: 1 });
    await expect(client.leases.renew(1)).rejects.toMatchObject({ code: 'HS-2403' });
  });

  it('keeps the details of a refusal, and does not retry one', async () => {
    const client = cluster.client();
    const { revision } = await client.kv.put('a', 'b');
    await client.kv.put('a', 'c');
    await client.kv.compact(revision + 1);
    const compacted = { code: 'HS-2401', details: { revision: revision + 1 } };
    await expect(client.kv.get('a', { revision })).rejects.toMatchObject(compacted);
    await expect(client.kv.watch('a', { revision: 1 }).next()).rejects.toMatchObject({ code: 'HS-2401' });
    const commit = client.execute({ type: 'restore-commit', id: 1, length: 0 });
    await expect(commit).rejects.toMatchObject({ code: 'HS-2405', details: { retryable: false } });
  });

  it('carries the largest and the deepest requests, and keeps its connection after a larger one', async () => {
    const client = cluster.client();
    const large = (key: string) => op.put(key, new Uint8Array(LIMITS.proposalBytes - 1024));
    const twice = client.kv.txn().success(large('x'), large('y')).commit();
    await Promise.all([client.execute(large('x')), expect(twice).rejects.toMatchObject({ code: 'HS-1008' })]);
    let deep: TxnRequest = client.kv.txn().success(op.get('a')).request;
    for (let depth = 1; depth < LIMITS.txnOperations; depth++) deep = client.kv.txn().success(deep).request;
    expect(await client.execute(deep)).toMatchObject({ succeeded: true });
  });

  it.each([
    ['read', ['range', 'leases']],
    ['write', ['range', 'leases', 'put', 'grant']],
    [
      'admin',
      ['range', 'leases', 'put', 'grant', 'grant', 'compact', 'restore-begin', 'restore-chunk', 'restore-commit'],
    ],
  ] as const)('allows the %s role only its requests', async (role, expected) => {
    const allowed: string[] = [];
    const execute = async ({ type }: { type: string }) => {
      allowed.push(type);
      throw new HyperSyncError(codes.unsupportedOperation, 'It has passed the check.');
    };
    const client = clientOf([await serve({ ...real(), execute }, [tokenFor(role)])], { token: `secret-${role}` });
    const requests = [
      op.get('k'),
      { type: 'leases' },
      op.put('k', 'v'),
      { type: 'grant', lease: 1, ttlSeconds: 1 },
      { type: 'grant', lease: 1, ttlSeconds: 1, holdsHistory: true },
      { type: 'compact', revision: 1 },
      { type: 'restore-begin', id: 1, exact: true, revision: 0 },
      { type: 'restore-chunk', id: 1, offset: 0, bytes: new Uint8Array() },
      { type: 'restore-commit', id: 1, length: 0 },
    ] as const;
    for (const request of requests) await expect(client.execute(request)).rejects.toThrow(/passed the check|role/);
    expect(allowed).toEqual(expected);
  });
});

describe('a key watch', () => {
  /** Sends each change in a batch of its own, and fails after `count` of them. */
  const failingAfter = (node: number, count: number): ClientHandler => ({
    ...real(node),
    async *watchKeys(request, client): AsyncGenerator<KeyWatchBatch> {
      let sent = 0;
      for await (const { changes, revision } of real(node).watchKeys(request, client)) {
        if (changes.length === 0) yield { changes, revision };
        for (const [i, change] of changes.entries()) {
          if (sent++ === count) throw new HyperSyncError(codes.noQuorum, 'The node has no quorum.');
          const next = changes[i + 1];
          yield { changes: [change], revision: next === undefined ? revision : next.entry.modRevision - 1 };
        }
      }
    },
  });

  it('resumes at other nodes within a revision, without gaps or duplicates', async () => {
    const addresses = await Promise.all(
      [failingAfter(0, 3), failingAfter(1, 1), failingAfter(2, 5), real(0)].map((one) => serve(one)),
    );
    const watch = clientOf(addresses).kv.watch({ prefix: 'w/' });
    expect((await watch.next()).value).toMatchObject({ changes: [] });
    const { kv } = cluster.client();
    await kv.put('w/0', 0);
    await kv
      .txn()
      .success(...[1, 2, 3, 4, 5, 6].map((n) => op.put(`w/${n}`, n)))
      .commit();
    await kv.put('w/7', 7);
    expect(await take(watch, 8)).toEqual([0, 1, 2, 3, 4, 5, 6, 7].map((n) => `w/${n}=${n}`));
  });

  it('leaves a node that has lost its quorum', async () => {
    await using isolated = await simulateCluster('raft', 2);
    // A watch would skip a node that has no leader yet.
    await isolated.nodes[0]!.propose({ key: 'elected', value: '' }, { timeoutMs: 60_000 });
    const addresses = [isolated.addresses[0]!, cluster.addresses[0]!];
    const watch = clientOf(addresses, { followsLeader: false }).kv.watch('moved', { revision: 1 });
    await watch.next();
    await isolated.nodes[1]!.stop({ drainMs: 0 });
    const { kv } = cluster.client();
    await kv.compact((await kv.put('moved', 1)).revision);
    // Only the second cluster can give this answer.
    await expect(watch.next()).rejects.toMatchObject({ code: 'HS-2401' });
    expect(isolated.nodes[0]!.store.status?.watches).toBe(0);
  });

  it('reports previous values and progress, and is removed from its node when it is aborted', async () => {
    const { kv } = cluster.client({ followsLeader: false });
    const watches = () => cluster.nodes[0]!.store.status?.watches;
    await eventually(() => expect(watches()).toBe(0));
    const { revision } = await kv.put('seen', 'v');
    await kv.delete('seen');
    const stop = new AbortController();
    const watch = kv.watch('seen', { revision: revision + 1, previous: true, progressMs: 100, signal: stop.signal });
    await watch.next();
    expect((await watch.next()).value).toMatchObject({
      changes: [{ type: 'delete', previous: { modRevision: revision } }],
    });
    expect((await watch.next()).value).toEqual({ changes: [], revision: revision + 1 });
    const pending = watch.next();
    stop.abort();
    expect(await pending).toMatchObject({ done: true });
    await eventually(() => expect(watches()).toBe(0));
  });
});

describe('with a faulty node', () => {
  const answering = async (...responses: StoreResponse[]) => {
    const handlers = responses.map((response, i): ClientHandler => ({
      ...real(),
      // The nodes answer in the order given.
      execute: () => new Promise((resolve) => setTimeout(resolve, 50 * i, response)),
    }));
    return clientOf(await Promise.all(handlers.map((handler) => serve(handler))), { faulty: 1 });
  };
  const page = (value: string, revision: number): StoreResponse => {
    const entry = { key: toUtf8('k'), value: toUtf8(value), createRevision: 3, modRevision: 5, version: 2, lease: 0 };
    return { type: 'range', entries: [entry], more: false, revision };
  };

  it('a query returns the agreed entries at the lowest revision that is consistent with them', async () => {
    const honest = await (await answering(page('forged', 6), page('v', 7), page('v', 9))).kv.list('k');
    expect([shown(honest.entries), honest.revision]).toEqual([['k=v'], 7]);
    expect(await (await answering(page('v', 1), page('v', 7), page('v', 7))).kv.list('k')).toMatchObject({
      revision: 5,
    });
  });

  it('a lease reports the lowest remaining time among the replies', async () => {
    const info = { type: 'lease', lease: 1, ttlSeconds: 60, keys: [], more: false, revision: 1 } as const;
    const client = await answering(...[40, 59, 41].map((remainingSeconds) => ({ ...info, remainingSeconds })));
    expect(await client.leases.get(1)).toMatchObject({ remainingSeconds: 40 });
  });

  it('the revision of a write, which is the fencing token of a lock, must match', async () => {
    const client = await answering(...[1, 8, 8].map((revision) => ({ type: 'put', revision }) as const));
    expect(await client.kv.put('k', 'v')).toMatchObject({ revision: 8 });
  });
});
