import { seededRandom, toUtf8 } from '@hypersync/base';
import type { DurableImage, StoreOp } from '@hypersync/interface';
import { memoryLockFiles } from '@hypersync/testkit';
import type { Disk } from '../src/disk.ts';
import { openDisk, type DiskOptions } from '../src/wal/open-disk.ts';
import { FakeFiles, type FakeFault } from './storage-fake.ts';
import { WriteGroupBuilder, type WriteGroup } from '../src/wal/write-group.ts';

export const DIRECTORY = '/node/epoch-1';

/** Opens the disk as a new process would, without the locks of an earlier call. */
export const open = (files: FakeFiles, onRecovery: DiskOptions['onRecovery'] = () => {}): Promise<Disk> => {
  const seams = { files, locks: memoryLockFiles(), random: seededRandom(7) };
  return openDisk({ directory: DIRECTORY, segmentBytes: 2048, onRecovery, ...seams });
};

const keyOf = (index: number): string => `log/${String(index).padStart(4, '0')}`;

/** Mostly small values, some large ones and range deletes: enough for several segments and a checkpoint. */
export const BATCHES: readonly (readonly StoreOp[])[] = Array.from({ length: 30 }, (_, index) => [
  { op: 'put', key: keyOf(index), value: toUtf8(`entry ${index}`) },
  { op: 'put', key: 'last', value: new Uint8Array(index % 7 === 3 ? 1200 : 3).fill(index + 1) },
  ...(index % 5 === 4 ? [{ op: 'delete-range', from: 'log/', to: keyOf(index - 1) } as const] : []),
]);

/** Applies writes to a plain map, which is the reference model. */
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

/** Returns the number of batches that result in these contents, or -1 if no number does. */
export const batchesIn = (image: DurableImage): number => MODELS.indexOf(JSON.stringify([...image]));

/** The result of one run: how many batches were acknowledged, and how many were written. */
export interface RunResult {
  promised: number;
  written: number;
  error: unknown;
}

/** Continues the workload, two batches per flush, until `until` batches are written or the fault hits. */
export async function runWorkload(files: FakeFiles, until = BATCHES.length): Promise<RunResult> {
  const result: RunResult = { promised: 0, written: 0, error: null };
  const run = async (): Promise<void> => {
    const disk = await open(files);
    result.promised = result.written = batchesIn(disk.image());
    for (let token = 1; result.written < until; token++) {
      const writes = BATCHES[result.written++] ?? [];
      const written = result.written;
      disk.write({ token, writes, sync: token % 2 === 0 || written === until });
      if ((await disk.flush()).length > 0) result.promised = written;
    }
    await disk.close();
  };
  await Promise.race([run().catch((thrown: unknown) => (result.error = thrown)), files.died]);
  return result;
}

/** Runs two flushes and kills the process during the second. */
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
  const builder = new WriteGroupBuilder();
  for (const write of writes) builder.add(write);
  return builder.take();
}
