import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { claimForMachine, durableStorage } from '../src/datadir/durable-storage.ts';
import type { EpochEntry } from '../src/epoch/epoch.ts';
import type { StateMachine } from '../src/state/state-machine.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync data '));
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const entry = (number: number): EpochEntry => ({
  genesis: {
    epoch: { number, mechanism: 'raft', config: {}, members: [] },
    transferred: { kind: 'application', snapshot: Uint8Array.of(number) },
  },
  offer: [{ key: 'k', values: [Uint8Array.of(1, 2)] }],
});

it('finds the newest epoch that was begun, and forgets those that nobody needs', async () => {
  const storage = await durableStorage(folder, 'a');
  expect(await storage.latest()).toBeNull();
  for (const number of [1, 9, 10]) await storage.begin(entry(number));
  await storage.retire(10);
  expect(await (await durableStorage(folder, 'a')).latest()).toEqual(entry(10));
});

it('keeps of the epochs that are over only the record of the last one', async () => {
  const storage = await durableStorage(folder, 'a');
  const left = (): string[] => readdirSync(join(folder, 'epochs'), { recursive: true, encoding: 'utf8' }).sort();
  for (const number of [1, 2, 3, 4]) await storage.begin(entry(number));
  for (const number of [1, 2]) mkdirSync(join(folder, `epochs/${number}/record`));
  await storage.retire(3);
  expect(left()).toEqual(['2', '2/record', '3', '3/begin', '4', '4/begin']);
  await storage.retire(4);
  expect(left()).toEqual(['4', '4/begin']);
});

it('refuses the folder of another node', async () => {
  await durableStorage(folder, 'a');
  await expect(durableStorage(folder, 'b')).rejects.toMatchObject({ code: 'HS-2051' });
});

it('refuses keys and values to the machine of an application', async () => {
  await durableStorage(folder, 'a');
  await expect(claimForMachine(folder, {} as StateMachine, false)).rejects.toMatchObject({ code: 'HS-2051' });
});

it('refuses an epoch whose log was taken away: the node would forget what it promised', async () => {
  const storage = await durableStorage(folder, 'a');
  await storage.begin(entry(1));
  await (await storage.openDisk(1)).close();
  await (await storage.openDisk(1)).close();
  rmSync(join(folder, 'epochs/1/log'), { recursive: true });
  await expect(storage.openDisk(1)).rejects.toMatchObject({ code: 'HS-2024' });
});

it('knows the data folders of the others after a start, though the disk refused them at first', async () => {
  const { storageIds } = await durableStorage(folder, 'a');
  mkdirSync(join(folder, 'lives.new'));
  storageIds.matches(1, 'b', 'first');
  await expect(storageIds.flush()).rejects.toMatchObject({ code: 'HS-2027' });
  rmSync(join(folder, 'lives.new'), { recursive: true });
  await storageIds.flush();
  expect((await durableStorage(folder, 'a')).storageIds.matches(1, 'b', 'second')).toBe(false);
});

it('knows after a start that it has forgotten its part in an epoch', async () => {
  const { storageIds } = await durableStorage(folder, 'a');
  storageIds.markStateLost(3);
  await storageIds.flush();
  expect((await durableStorage(folder, 'a')).storageIds.stateLostInEpoch).toBe(3);
});

it('promises nothing while it cannot write down whom it has met', async () => {
  const storage = await durableStorage(folder, 'a');
  const disk = await storage.openDisk(1);
  mkdirSync(join(folder, 'lives.new'));
  storage.storageIds.matches(1, 'b', 'first');
  disk.write({ token: 1, sync: true, writes: [{ op: 'put', key: 'vote', value: Uint8Array.of(1) }] });
  await expect(disk.flush()).rejects.toMatchObject({ code: 'HS-2027' });
  await disk.close();
  const again = await storage.openDisk(1);
  expect(again.image().size).toBe(0);
  await again.close();
});

it.each(['epochs', 'epochs/1/log/0000000001.log'])('does not begin anew where only %s was removed', async (path) => {
  const start = async (): Promise<void> => {
    const storage = await durableStorage(folder, 'a');
    if ((await storage.latest()) === null) await storage.begin(entry(1));
    await (await storage.openDisk(1)).close();
    storage.storageIds.matches(1, 'b', 'first');
    await storage.storageIds.flush();
  };
  await start();
  rmSync(join(folder, path), { recursive: true });
  await expect(start()).rejects.toMatchObject({ code: 'HS-2024' });
});

it('tells where it has cut off a write that was torn', async () => {
  const cuts: unknown[] = [];
  const storage = await durableStorage(folder, 'a', { onCut: (cut) => cuts.push(cut) });
  await (await storage.openDisk(1)).close();
  const file = join(folder, 'epochs/1/log/0000000001.log');
  writeFileSync(file, readFileSync(file).fill(7, 2048, 2100));
  for (let times = 0; times < 2; times++) await (await storage.openDisk(1)).close();
  expect(cuts).toEqual([{ file, offset: 512 }]);
});
