import { expect, it } from 'vitest';
import { Liveness } from '../src/rpc-client/liveness.ts';
import { SAMPLE_MS } from '../src/rpc/progress.ts';

it.each([
  ['a silent connection', 5000, 0],
  ['a connection whose write is stuck', 15_000, 100_000],
])('gives up %s after %i ms', (_, limitMs, bytesUnsent) => {
  const liveness = new Liveness({ bytesRead: 1, bytesUnsent });
  const verdicts = Array.from({ length: 100 }, () => liveness.check());
  expect(verdicts.indexOf('dead') * SAMPLE_MS).toBe(limitMs);
});

it('keeps a silent connection while the kernel takes more of a write', () => {
  const traffic = { bytesRead: 0, bytesUnsent: 1_000_000 };
  const liveness = new Liveness(traffic);
  for (; traffic.bytesUnsent > 0; traffic.bytesUnsent -= 10_000) expect(liveness.check()).toBe('transferring');
});

it('does not take complete replies for the progress of a large one', () => {
  const traffic = { bytesRead: 0, bytesUnsent: 0 };
  const liveness = new Liveness(traffic);
  traffic.bytesRead += 5000;
  liveness.received(new Uint8Array(5000));
  expect(liveness.check()).toBe('alive');
  traffic.bytesRead += 5000;
  expect(liveness.check()).toBe('transferring');
});
