import { seededRandom, toUtf8 } from '@hypersync/base';
import type { DurableImage, StoreOp } from '@hypersync/interface';
import { memoryLockFiles } from '@hypersync/testkit';
import type { Disk } from '../src/storage/disk.ts';
import { openDisk, type DiskOptions } from '../src/storage/wal/open-disk.ts';
import { FakeFiles, type FakeFault } from './storage-fake.ts';
import { WriteGroupBuilder, type WriteGroup } from '../src/storage/wal/write-group.ts';

export const DIRECTORY = '/node/epoch-1';

/** Each call is a start of its own: locks of the one before are gone with it. */
export const open = (files: FakeFiles, onRecovery: DiskOptions['onRecovery'] = () => {}): Promise<Disk> => {
  const seams = { files, locks: memoryLockFiles(), random: seededRandom(7) };
  return openDisk({ directory: DIRECTORY, segmentBytes: 2048, onRecovery, ...seams });
};

const keyOf = (index: number): string => `log/${String(index).padStart(4, '0')}`;

/** Small values, a large one now and then, and keys that go again: enough for several files and an image. */
export const BATCHES: readonly (readonly StoreOp[])[] = Array.from({ length: 30 }, (_, index) => [
  { op: 'put', key: keyOf(index), value: toUtf8(`entry ${index}`) },
  { op: 'put', key: 'last', value: new Uint8Array(index % 7 === 3 ? 1200 : 3).fill(index + 1) },
  ...(index % 5 === 4 ? [{ op: 'delete-range', from: 'log/', to: keyOf(index - 1) } as const] : []),
]);

/** What writes do to a map that knows nothing of disks. */
export function applyTo(model: Map<string, Uint8Array>, writes: readonly StoreOp[]): void {
  for (const write of writes) {
    if (write.op === 'put') model.set(write.key, write.value);
    else if (write.op === 'delete') model.delete(write.key);
    else for (const key of model.keys()) if (key >= write.from && key < write.to) model.delete(key);
  }
}

export const sorted = (model: ReadonlyMap<string, Uint8Array>): [string, Uint8Array][] =>
  [...model].sort(([a], [b]) => (a < b ? -1 : 1));

const MODELS = [...Array(BATCHES.length + 1).keys()].map((batches) => {
  const model = new Map<string, Uint8Array>();
  applyTo(model, BATCHES.slice(0, batches).flat());
  return JSON.stringify(sorted(model));
});

/** How many batches an image holds; -1 if it is what no number of them comes to. */
export const batchesIn = (image: DurableImage): number => MODELS.indexOf(JSON.stringify([...image]));

/** A life of a node: what it was promised, and how much of it may be there. */
export interface Life {
  promised: number;
  written: number;
  error: unknown;
}

/** Two batches a flush, from where the disk stands, until so many are there or the fault strikes. */
export async function live(files: FakeFiles, until = BATCHES.length): Promise<Life> {
  const life: Life = { promised: 0, written: 0, error: null };
  const run = async (): Promise<void> => {
    const disk = await open(files);
    life.promised = life.written = batchesIn(disk.image());
    for (let token = 1; life.written < until; token++) {
      const writes = BATCHES[life.written++] ?? [];
      const written = life.written;
      disk.write({ token, writes, sync: token % 2 === 0 || written === until });
      if ((await disk.flush()).length > 0) life.promised = written;
    }
    await disk.close();
  };
  await Promise.race([run().catch((thrown: unknown) => (life.error = thrown)), files.died]);
  return life;
}

/** Two flushes, of which the second does not come to its end. */
export async function withLastWriteUnderWay(first: readonly StoreOp[], second: readonly StoreOp[]): Promise<FakeFiles> {
  const until = async (fault: FakeFault | null): Promise<FakeFiles> => {
    const files = new FakeFiles(fault);
    const run = async (): Promise<void> => {
      const disk = await open(files);
      disk.write({ token: 1, sync: true, writes: first });
      await disk.flush();
      disk.write({ token: 2, sync: true, writes: second });
      await disk.flush();
    };
    await Promise.race([run(), files.died]);
    return files;
  };
  const { operations } = await until(null);
  const at = operations.findLastIndex((name) => name === `write ${DIRECTORY}/0000000001.log`);
  return until({ at, kind: 'kill' });
}

export function groupOf(writes: readonly StoreOp[]): WriteGroup {
  const gatherer = new WriteGroupBuilder();
  for (const write of writes) gatherer.add(write);
  return gatherer.take();
}
