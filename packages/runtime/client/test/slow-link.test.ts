// @module-tag slow
import { codes, HyperSyncError } from '@hypersync/base';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { SlowLink } from '../../../../test/harness/slow-link.ts';
import type { Client, ConnectOptions } from '../src/index.ts';
import { Retrier } from '../src/retry.ts';
import { clientOf, serveCluster, type ServedCluster } from './served-cluster.ts';

afterEach(() => void vi.useRealTimers());

it("extends the default timeout while a message makes progress, but not a caller's deadline", async () => {
  vi.useFakeTimers();
  const retrier = new Retrier(1000, null);
  const slow = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 5000));
  setInterval(() => retrier.noteProgress(), 500);
  const calls = Promise.allSettled([retrier.run(undefined, slow), retrier.run(1000, slow)]);
  await vi.advanceTimersByTimeAsync(5000);
  expect(await calls).toMatchObject([{ status: 'fulfilled' }, { reason: { code: 'HS-2017' } }]);
});

it('does not repeat a failing call for longer because other calls make progress', async () => {
  vi.useFakeTimers();
  const retrier = new Retrier(1000, null);
  const failed = vi.fn();
  setInterval(() => retrier.noteProgress(), 500);
  retrier.run(undefined, () => Promise.reject(new HyperSyncError(codes.noQuorum, 'No quorum.'))).catch(failed);
  await vi.advanceTimersByTimeAsync(1100);
  expect(failed).toHaveBeenCalledOnce();
});

describe('over a slow link', () => {
  const value = new Uint8Array(350_000);
  let cluster: ServedCluster;

  beforeAll(async () => {
    cluster = await serveCluster('raft', 1);
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  /** Each connection has its own queue, as the kernel gives it. The value takes 7 s. */
  async function connectSlowly(options: Partial<ConnectOptions> = {}): Promise<{ link: SlowLink; client: Client }> {
    const link = new SlowLink();
    onTestFinished(() => link.close());
    link.bytesPerSecond = 50_000;
    link.isShared = false;
    return { link, client: clientOf([await link.proxy(cluster.addresses[0]!)], options) };
  }

  it.each([
    ['write', (client: Client) => client.kv.put('large', value)],
    ['list', (client: Client) => client.kv.list({ prefix: 'large' })],
  ])('a large %s is sent once, and a lease with a shorter TTL survives it', async (_, transfer) => {
    await cluster.client().kv.put('large', value);
    const { link, client } = await connectSlowly();
    const lease = await client.leases.grant(7);
    await transfer(client);
    expect(lease.signal.aborted).toBe(false);
    expect(link.carried).toBeLessThan(1.1 * value.length);
  });

  it('a write that does not arrive makes no progress', async () => {
    const onProgress = vi.fn();
    const { link, client } = await connectSlowly({ onProgress });
    await client.status();
    link.largestBurst.toServer = 0;
    const writing = client.kv.put('large', value.subarray(0, 40_000), { timeoutMs: 1500 });
    await expect(writing).rejects.toMatchObject({ code: 'HS-2017' });
    expect(onProgress).not.toHaveBeenCalled();
  });
});
