import { setTimeout as pause } from 'node:timers/promises';
import { HyperSyncError } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import type { Health, MemberHealth } from '@hypersync/host';
import { expect, it } from 'vitest';
import { BUSY, Load } from './load.ts';
import { checkPause, untilAllReady } from './progress.ts';

const clientThat = (propose: () => Promise<void>) => ({ propose, read: async () => ({}) }) as unknown as Client;

it('the progress check rejects a pause beyond its bound, although writes resume', async () => {
  const start = performance.now();
  const outage = pause(200);
  const load = new Load([clientThat(() => outage)], BUSY);
  await load.progress(3, 30_000);
  await load.stop();
  expect(checkPause(load, start, 60_000)).toBeGreaterThan(100);
  expect(() => checkPause(load, start, 100)).toThrow('no write committed');
});

it('the progress check rejects a client that is stuck while another writes', async () => {
  const stuck = clientThat(() => Promise.reject(new HyperSyncError('HS-2017', 'No answer.')));
  const load = new Load([clientThat(async () => {}), stuck], BUSY);
  await expect(load.progressOfEach(200)).rejects.toThrow(/no write within 200 ms: .*1$/);
  await load.stop();
});

it('the progress check rejects a member that stays unready, or that another does not count', async () => {
  const healthy = { reason: null, members: [] };
  const check = (ofB: Partial<Health>) => {
    const report = async (host: string) => ({ health: { ...healthy, ...(host === 'b' && ofB) } });
    return untilAllReady({ hosts: ['a', 'b'], report }, 0);
  };
  await check({});
  await expect(check({ reason: { kind: 'stalled', message: 'Stalled.' } })).rejects.toThrow('b reports: Stalled.');
  await expect(check({ members: [{ id: 'a', state: 'behind' } as MemberHealth] })).rejects.toThrow('a is behind');
});
