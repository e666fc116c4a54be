import { codes, HyperSyncError } from '@hypersync/base';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Retrier } from '../src/retry.ts';

it('retries ever less often while a node is overloaded, and then reports its refusal', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const refusal = new HyperSyncError(codes.inFlightLimitReached, 'No memory.', { details: { retryable: true } });
  const call = vi.fn(() => Promise.reject(refusal));
  const outcome = new Retrier(10_000, null).run(null, call).catch((error: unknown) => error);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(await outcome).toBe(refusal);
  expect(call.mock.calls.length).toBeGreaterThan(8);
  expect(call.mock.calls.length).toBeLessThan(20);
});
