import { sha512Hex } from '@hypersync/base';
import { expect, it, onTestFinished, vi } from 'vitest';
import { CatchUp } from '../../src/lifecycle/catch-up.ts';

const PART_BYTES = 256 * 1024;
const HALF = { numerator: 1, denominator: 2 };

it('finishes a slow download although the retry of an earlier, refused genesis falls due', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const [refused, wanted] = [new Uint8Array(10), new Uint8Array(8 * PART_BYTES)];
  const offered: number[] = [];
  let served = refused;
  const catchUp: CatchUp = new CatchUp({
    now: () => performance.now(),
    later: (callback, ms) => void setTimeout(callback, ms),
    send(to, message) {
      if (message.t !== 'want') return;
      const bytes = served.subarray(message.offset, message.offset + PART_BYTES);
      setTimeout(() => catchUp.receive(to, { ...message, t: 'part', total: served.length, bytes }), 1000);
    },
    async adopt(_from, { length }) {
      offered.push(length);
      return length === wanted.length;
    },
    storageIds: { own: '', matches: () => true },
    isRunning: () => false,
    onStateLost: () => {},
  });
  const faults = { model: 'crash', safety: HALF, liveness: HALF, minNodes: 3 } as const;
  const noEpoch = { epoch: 0, record: '', digest: '', bytes: new Uint8Array(), members: [], config: {} };
  catchUp.enter({ ...noEpoch, self: 'n1', faults, newcomers: ['n2'] });

  catchUp.receive('n2', { t: 'at', epoch: 1, digest: sha512Hex(refused), runs: true });
  await vi.advanceTimersByTimeAsync(2000);
  served = wanted;
  catchUp.receive('n2', { t: 'at', epoch: 2, digest: sha512Hex(wanted), runs: true });
  await vi.advanceTimersByTimeAsync(9000);
  expect(offered).toEqual([refused.length, wanted.length]);
});
