import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import type { StateMachine } from '@hypersync/state';
import { claimForMachine, durableStorage } from '../../src/datadir/durable-storage.ts';
import type { EpochEntry } from '../../src/epoch/epoch.ts';

const SEEN = { epoch: 1, storageIds: { b: 'first' } };

const folder = mkdtempSync(join(tmpdir(), 'hypersync data '));
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const entry = (number: number): EpochEntry => ({
  genesis: {
    epoch: { number, mechanism: 'raft', config: {}, members: [] },
    transferred: { kind: 'application', snapshot: Uint8Array.of(number) },
  },
  offer: [{ key: 'k', values: [Uint8Array.of(1, 2)] }],
});

it('returns the newest epoch and deletes retired ones', async () => {
  const storage = await durableStorage(folder, 'a');
  expect(await storage.latest()).toBeNull();
  for (const number of [1, 9, 10]) await storage.begin(entry(number));
  await storage.retire(10);
  expect(await (await durableStorage(folder, 'a')).latest()).toEqual(entry(10));
});

it('keeps only the recording of the previous epoch', async () => {
  const storage = await durableStorage(folder, 'a');
  const left = (): string[] => readdirSync(join(folder, 'epochs'), { recursive: true, encoding: 'utf8' }).sort();
  for (const number of [1, 2, 3, 4]) await storage.begin(entry(number));
  for (const number of [1, 2]) mkdirSync(join(folder, `epochs/${number}/record`));
  await storage.retire(3);
  expect(left()).toEqual(['2', '2/record', '3', '3/begin', '4', '4/begin']);
  await storage.retire(4);
  expect(left()).toEqual(['4', '4/begin']);
});

it('refuses the data directory of another node', async () => {
  await durableStorage(folder, 'a');
  await expect(durableStorage(folder, 'b')).rejects.toMatchObject({ code: 'HS-2051' });
});

it('refuses to open built-in state with a custom state machine', async () => {
  await durableStorage(folder, 'a');
  await expect(claimForMachine(folder, {} as StateMachine, { isNew: false })).rejects.toMatchObject({
    code: 'HS-2051',
  });
});

it('refuses an epoch whose log was deleted', async () => {
  const storage = await durableStorage(folder, 'a');
  await storage.begin(entry(1));
  await (await storage.openDisk(1)).close();
  await (await storage.openDisk(1)).close();
  rmSync(join(folder, 'epochs/1/log'), { recursive: true });
  await expect(storage.openDisk(1)).rejects.toMatchObject({ code: 'HS-2024' });
});

it("remembers peers' storage IDs across a restart, even if the first write failed", async () => {
  const { storageIds } = await durableStorage(folder, 'a');
  mkdirSync(join(folder, 'lives.new'));
  storageIds.setSeen(SEEN);
  await expect(storageIds.flush()).rejects.toMatchObject({ code: 'HS-2027' });
  rmSync(join(folder, 'lives.new'), { recursive: true });
  await storageIds.flush();
  expect((await durableStorage(folder, 'a')).storageIds.seen).toEqual(SEEN);
});

it('remembers across a restart that it has lost its state', async () => {
  const { storageIds } = await durableStorage(folder, 'a');
  storageIds.setIdentity({ ...storageIds.identity, lostIn: 3 });
  await storageIds.flush();
  expect((await durableStorage(folder, 'a')).storageIds.identity.lostIn).toBe(3);
});

it("acknowledges no write until peers' storage IDs are durable", async () => {
  const storage = await durableStorage(folder, 'a');
  const disk = await storage.openDisk(1);
  mkdirSync(join(folder, 'lives.new'));
  storage.storageIds.setSeen(SEEN);
  disk.write({ token: 1, sync: true, writes: [{ op: 'put', key: 'vote', value: Uint8Array.of(1) }] });
  await expect(disk.flush()).rejects.toMatchObject({ code: 'HS-2027' });
  await disk.close();
  const again = await storage.openDisk(1);
  expect(again.image().size).toBe(0);
  await again.close();
});

it.each(['epochs', 'epochs/1/log/0000000001.log'])('refuses to start afresh if only %s was deleted', async (path) => {
  const start = async (): Promise<void> => {
    const storage = await durableStorage(folder, 'a');
    if ((await storage.latest()) === null) await storage.begin(entry(1));
    await (await storage.openDisk(1)).close();
    storage.storageIds.setSeen(SEEN);
    await storage.storageIds.flush();
  };
  await start();
  rmSync(join(folder, path), { recursive: true });
  await expect(start()).rejects.toMatchObject({ code: 'HS-2024' });
});

it('reports where it truncated a torn write', async () => {
  const cuts: unknown[] = [];
  const storage = await durableStorage(folder, 'a', { onCut: (cut) => cuts.push(cut) });
  await (await storage.openDisk(1)).close();
  const file = join(folder, 'epochs/1/log/0000000001.log');
  writeFileSync(file, readFileSync(file).fill(7, 2048, 2100));
  for (let times = 0; times < 2; times++) await (await storage.openDisk(1)).close();
  expect(cuts).toEqual([{ file, offset: 512 }]);
});
