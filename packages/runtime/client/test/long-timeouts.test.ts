import { expect, it, vi } from 'vitest';
import { serveCluster } from './served-cluster.ts';

const MONTH_MS = 30 * 86_400_000;

it('timeouts and intervals beyond the range of a timer do not expire at once', async () => {
  using warning = vi.spyOn(process, 'emitWarning');
  await using cluster = await serveCluster('raft', 1, {
    patience: { attemptMs: MONTH_MS, retries: 0 },
    heartbeatIntervalMs: MONTH_MS,
  });

  await cluster.client({ timeoutMs: MONTH_MS }).propose('key', 'value');

  expect(warning.mock.calls.flat()).not.toContain('TimeoutOverflowWarning');
});
