import { afterEach, expect, it, vi } from 'vitest';
import { Retrier } from '../src/retry.ts';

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
