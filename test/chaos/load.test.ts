import { readFileSync, rmSync } from 'node:fs';
import { HyperSyncError } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import { expect, it } from 'vitest';
import { HISTORY, checkHistory } from './check-history.ts';
import { BUSY, Load } from './load.ts';

it('the final read detects a single lost write, and fails if it gets no answer', async () => {
  const values = new Map<string, number>();
  const client = {
    propose: async (key: string, value: number) => void values.set(key, value),
    read: async (key: string) => ({ value: values.has(key) ? { json: () => values.get(key) } : undefined }),
  } as unknown as Client;
  const load = new Load([client], BUSY);
  await load.progress(8, 30_000);
  await load.stop();
  await load.readAll(client);

  const silent = { read: () => Promise.reject(new HyperSyncError('HS-2017', 'No answer.')) } as unknown as Client;
  await expect(load.readAll(silent)).rejects.toMatchObject({ code: 'HS-2017' });
  values.delete('once-0-3');
  await expect(load.readAll(client)).rejects.toThrow('lost: once-0-3');
});

it('the history check rejects a read that misses an acknowledged write, and saves that history', () => {
  const write = { client: 0, op: 'write', key: 'x', value: 1, call: 1, return: 2 } as const;
  const read = { client: 1, op: 'read', key: 'x', call: 3, return: 4 } as const;
  expect(checkHistory({ lines: [write, { ...read, output: 1 }] })).toMatch(/^linearizable/);
  expect(() => checkHistory({ lines: [write, { ...read, output: null }] })).toThrow(
    'the history is not linearizable; it is saved',
  );
  expect(readFileSync(HISTORY, 'utf8')).toContain('"output":null');
  rmSync(HISTORY);
});
