// @module-tag slow
import { randomBytes } from 'node:crypto';
import { codes, LIMITS } from '@hypersync/base';
import { clientHandler } from '@hypersync/host';
import { openClientService } from '@hypersync/network';
import { expect, it, onTestFinished } from 'vitest';
import { op, type Changes } from '../src/index.ts';
import { clientOf, serveCluster } from './served-cluster.ts';

const key = 'k'.repeat(LIMITS.storeKeyBytes);

it.each([LIMITS.defaultStoreRequestBytes, LIMITS.storeRequestBytes])(
  'writes, reads and watches requests up to a limit of %i bytes',
  async (requestBytes) => {
    await using cluster = await serveCluster('raft', 1);
    await cluster.nodes[0]!.migration.start({ mechanism: 'raft', store: { requestBytes } });
    const client = cluster.client();
    const { kv } = client;
    const value = randomBytes(requestBytes - key.length);

    await client.propose(key, value);
    const { previous, revision } = await kv.put(key, value, { previous: true });
    const watch = kv.watch(key, { revision, previous: true });
    await watch.next();
    const [change] = ((await watch.next()).value as Changes).changes;
    const [listed] = (await kv.list({ prefix: 'k' })).entries;
    for (const found of [previous, change?.entry, change?.previous, listed, await kv.get(key), await client.read(key)])
      expect(value.equals(found!.value!.bytes)).toBe(true);

    const larger = new Uint8Array(value.length + 1);
    const refusal = { code: codes.limitExceeded, message: expect.stringContaining(`the limit is ${requestBytes}`) };
    await expect(kv.put(key, larger)).rejects.toMatchObject(refusal);
    await expect(client.propose(key, larger)).rejects.toMatchObject(refusal);
  },
);

it('compares and sets values that together exceed a log entry', async () => {
  await using cluster = await serveCluster('raft', 1);
  const client = cluster.client();
  const large = 'x'.repeat(LIMITS.proposalBytes);
  expect((await client.propose('k', large, { expected: null })).success).toBe(true);
  expect((await client.propose('k', large, { expected: null })).success).toBe(false);
  expect((await client.update('k', () => 'small')).success).toBe(true);
  expect((await client.propose('k', 'other', { expected: large })).current?.text()).toBe('small');
  await client.propose('k', large);
  expect(await client.delete('k', { expected: large })).toBe(true);
  expect(await client.kv.get('k')).toBeUndefined();
});

it('applies a large write once, although it goes to every Byzantine member', async () => {
  await using cluster = await serveCluster('pbft', 4);
  await Promise.all(cluster.nodes.map((node) => node.readBarrier({ timeoutMs: 60_000 })));
  const client = cluster.client({ faulty: 1, timeoutMs: 120_000 });
  await client.propose('k', new Uint8Array(LIMITS.proposalBytes));
  expect((await client.kv.get('k'))?.version).toBe(1);
});

it('refuses a transaction with more operations than a node decodes', async () => {
  await using cluster = await serveCluster('raft', 1);
  const success = Array.from({ length: LIMITS.txnBranchOperations }, () => op.get('k'));
  const sent = cluster.client().execute({ type: 'txn', compare: [], success, failure: [] });
  await expect(sent).rejects.toMatchObject({ code: codes.limitExceeded, hint: 'Split the transaction.' });
});

async function firstChangeOf(watch: AsyncIterator<Changes, undefined>): Promise<string> {
  for (;;) {
    const [change] = (await watch.next()).value!.changes;
    if (change !== undefined) return `${change.entry.key.text()}=${change.entry.value.text()}`;
  }
}

it('delivers a large change to each of many watches on one connection without closing it', async () => {
  await using cluster = await serveCluster('raft', 1);
  const limits = { answerBytes: 2_000_000 };
  const service = await openClientService({
    listen: '127.0.0.1:0',
    insecure: true,
    tokens: null,
    handler: clientHandler(cluster.nodes[0]!),
    limits,
  });
  onTestFinished(() => service.close({ drainMs: 0 }));
  const client = clientOf([service.address]);
  const { revision } = await client.kv.put('fan-out', 'v'.repeat(500_000));
  const watches = Array.from({ length: 40 }, () => client.kv.watch('fan-out', { revision }));
  const seen = await Promise.all(watches.map(firstChangeOf));
  expect(seen.map((change) => change.length)).toEqual(watches.map(() => 500_008));
  expect(service.refusals().size).toBe(0);
});
