import { HyperSyncError } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import { expect, it } from 'vitest';
import { Load } from './load.ts';

it('the last reading finds a single lost write, and does not pass without an answer', async () => {
  const values = new Map<string, number>();
  const client = {
    propose: async (key: string, value: number) => void values.set(key, value),
    read: async (key: string) => ({ value: values.has(key) ? { json: () => values.get(key) } : undefined }),
  } as unknown as Client;
  const load = new Load([client]);
  await load.progress(8, 30_000);
  await load.stop();
  await load.readAll(client);

  const silent = { read: () => Promise.reject(new HyperSyncError('HS-2017', 'No answer.')) } as unknown as Client;
  await expect(load.readAll(silent)).rejects.toMatchObject({ code: 'HS-2017' });
  values.delete('once-0-3');
  await expect(load.readAll(client)).rejects.toThrow('lost: once-0-3');
});
