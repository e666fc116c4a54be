import { codes, HyperSyncError, seededRandom } from '@hypersync/base';
import type { StoreRequest } from '@hypersync/network';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { sentNow } from '../src/lease.ts';
import { Leases } from '../src/leases.ts';
import type { StoreAccess } from '../src/store-access.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }));
afterEach(() => {
  // Vitest restores spies after the file, which would put the fake setTimeout back for the next file in this worker.
  vi.restoreAllMocks();
  vi.useRealTimers();
});

const after = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const never = () => new Promise(() => {});

/** Leases of a store that answers when `answer` settles. */
function leasesWith(answer: (request: StoreRequest) => unknown): Leases {
  const execute = async (request: StoreRequest) => (await answer(request), { ttlSeconds: 20 });
  return new Leases({ execute } as unknown as StoreAccess, seededRandom(1));
}

it('a lease stays alive if renewals take longer than the pause between them, or one is never answered', async () => {
  let renewals = 0;
  const lease = await leasesWith(
    ({ type }) => type === 'keep-alive' && (++renewals === 3 ? never() : after(7000)),
  ).grant(20);
  await vi.advanceTimersByTimeAsync(100_000);
  expect([lease.signal.aborted, renewals]).toEqual([false, 20]);
  lease.stop();
  await vi.advanceTimersByTimeAsync(100_000);
  expect([lease.signal.aborted, renewals]).toEqual([true, 20]);
});

it('a lease is lost before its TTL has passed since the last confirmed request was sent', async () => {
  const granted = leasesWith(({ type }) => (type === 'grant' ? after(8000) : never())).grant(20);
  await vi.advanceTimersByTimeAsync(17_900);
  const { signal } = await granted;
  expect(signal.aborted).toBe(false);
  await vi.advanceTimersByTimeAsync(200);
  expect(signal.reason).toMatchObject({ code: 'HS-2403', details: { reason: 'not-renewed' } });
});

it('a lease is lost as soon as the cluster does not know it', async () => {
  const missing = new HyperSyncError(codes.leaseNotFound, 'It does not exist.');
  const { signal } = await leasesWith(({ type }) => type === 'keep-alive' && Promise.reject(missing)).grant(20);
  await vi.advanceTimersByTimeAsync(5000);
  expect(signal.reason).toMatchObject({ details: { reason: 'lease-missing' } });
});

it('a lease with the longest TTL does not overflow its timer', async () => {
  let requests = 0;
  // Other files in this worker may still set timers, so the next timer to fire need not be the lease's.
  const timers = vi.spyOn(globalThis, 'setTimeout');
  await leasesWith(() => requests++).grant(300_000_000);
  await vi.advanceTimersByTimeAsync(1000);
  const longest = Math.max(...timers.mock.calls.map(([, ms = 0]) => ms));
  expect([longest > 1e9, longest < 2 ** 31, requests]).toEqual([true, true, 1]);
});

it('a grant chooses another ID if its first is taken', async () => {
  const ids: number[] = [];
  const taken = new HyperSyncError(codes.leaseExists, 'It exists.');
  const id = await leasesWith(
    (request) => request.type === 'grant' && ids.push(request.lease) === 1 && Promise.reject(taken),
  ).create(20);
  expect([new Set(ids).size, id]).toEqual([2, ids[1]]);
});

it("the deadline of a lock's lease counts from its claim, and not from later plain renewals", async () => {
  const lease = await leasesWith(({ type }) => type === 'keep-alive' && after(2000)).grant(20);
  const claimed = sentNow();
  await vi.advanceTimersByTimeAsync(11_000);
  lease.continueWith({ renew: never, revoke: never }, claimed);
  await vi.advanceTimersByTimeAsync(7100);
  expect(lease.signal.aborted).toBe(true);
});
