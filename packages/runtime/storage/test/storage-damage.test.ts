// @module-tag slow
import type { HyperSyncError } from '@hypersync/base';
import { AbiWriter } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { frame } from '../src/record.ts';
import { readIntactRecords } from '../src/wal/intact-records.ts';
import { FakeFiles } from './storage-fake.ts';
import { BATCHES, batchesIn, DIRECTORY, runWorkload, open, withLastWriteUnderWay } from './storage-workload.ts';

async function afterWorkload(batches = BATCHES.length): Promise<FakeFiles> {
  const files = new FakeFiles();
  expect(await runWorkload(files, batches)).toMatchObject({ promised: batches, error: null });
  return files;
}

const pathsOf = async (files: FakeFiles): Promise<readonly string[]> =>
  (await files.list(DIRECTORY)).toSorted().map((name) => `${DIRECTORY}/${name}`);

/** Returns the length up to the last byte written. */
const lengthOf = (files: FakeFiles, path: string): number =>
  files.content(path).findLastIndex((byte) => byte !== 0) + 1;

/** Opens the disk and returns the number of batches, or the error. */
const opened = (files: FakeFiles): Promise<number | string> =>
  open(files).then(
    (disk) => batchesIn(disk.image()),
    ({ code, details }: HyperSyncError) => `${code} in ${String(details['file'])}`,
  );

describe('the intact prefix of a log', () => {
  const intactBatches = async (files: FakeFiles) => batchesIn((await readIntactRecords(DIRECTORY, files)).image);

  it('is the whole log if nothing is damaged', async () => {
    expect(await intactBatches(await afterWorkload())).toBe(BATCHES.length);
  });

  it('ends before the damaged or missing record', async () => {
    const files = await afterWorkload(3);
    const [path] = (await pathsOf(files)) as [string];
    // The first record holds two batches.
    for (const [record, batches] of [0, 2].entries()) {
      const at = 512 * (1 + record);
      const [flipped, zeroed, cut] = [files.afterExit(), files.afterExit(), files.afterExit()];
      flipped.damage(path, (bytes) => void (bytes[at + 30]! ^= 1));
      zeroed.damage(path, (bytes) => bytes.fill(0, at, at + 512));
      cut.damage(path, (bytes) => bytes.subarray(0, at + 100));
      for (const next of [flipped, zeroed, cut]) expect(await intactBatches(next)).toBe(batches);
    }
  });

  it('is always a state that the disk once had, and is empty if the checkpoint is damaged', async () => {
    for (let batches = 2; batches <= BATCHES.length; batches++) {
      const files = await afterWorkload(batches);
      for (const path of await pathsOf(files)) {
        for (let at = 512 + 30; at < lengthOf(files, path); at += 512) {
          const next = files.afterExit();
          next.damage(path, (bytes) => void (bytes[at]! ^= 1));
          const where = `${batches} batches, ${path}, byte ${at}`;
          if (path.endsWith('.image')) expect(await intactBatches(next), where).toBe(0);
          else expect(await intactBatches(next), where).toBeGreaterThanOrEqual(0);
        }
      }
    }
  });
});

describe('the intact records after the damage', () => {
  async function readDamaged(files: FakeFiles, path: string, change: (bytes: Uint8Array) => unknown) {
    const next = files.afterExit();
    next.damage(path, (bytes) => void change(bytes));
    return readIntactRecords(DIRECTORY, next);
  }

  it('lose nothing if only the header of a file is damaged', async () => {
    const files = await afterWorkload();
    for (const path of await pathsOf(files)) {
      const { image, later } = await readDamaged(files, path, (bytes) => bytes.fill(0, 0, 512));
      expect([batchesIn(image), later.size], path).toEqual([BATCHES.length, 0]);
    }
  });

  it.for([512, 0])('are listed if the bytes from %i to the end of the first record are zeroed', async (from) => {
    const files = await afterWorkload(3);
    const { image, later } = await readDamaged(files, (await pathsOf(files))[0]!, (bytes) => bytes.fill(0, from, 1024));
    expect([image.size, [...later.keys()]]).toEqual([0, ['log/0002', 'last']]);
  });

  it('include the rest of a damaged checkpoint, and the log after it', async () => {
    const files = await afterWorkload();
    const whole = (await readIntactRecords(DIRECTORY, files)).image;
    const checkpoint = (await pathsOf(files)).find((path) => path.endsWith('.image'))!;
    const flip = (at: number) => readDamaged(files, checkpoint, (bytes) => void (bytes[at]! ^= 1));
    expect(await flip(lengthOf(files, checkpoint) - 100)).toEqual({ image: new Map(), later: whole });

    const { image, later } = await flip(512 + 30);
    expect([image.size, later.get('last')]).toEqual([0, whole.get('last')]);
    for (const [key, value] of later) expect(value, key).toEqual(whole.get(key));
  });
});

describe('a corrupted disk', () => {
  it('detects a flipped bit in written data, and ignores one in unused space or an unused segment', async () => {
    const files = await afterWorkload();
    const paths = await pathsOf(files);
    expect(paths.some((path) => path.endsWith('.image'))).toBe(true);
    for (const path of paths) {
      const written = lengthOf(files, path);
      const isUnused = written === 512 && path === paths.at(-1);
      // Try every byte of the headers and markers, and a sample of the rest.
      for (let at = 0; at < files.content(path).length; at += at % 512 < 24 || at % 512 > 508 ? 1 : 5) {
        const next = files.afterExit();
        next.damage(path, (bytes) => void (bytes[at] = (bytes[at] ?? 0) ^ (1 << (at % 8))));
        expect(await opened(next), `${path}, byte ${at}`).toBe(
          at < written && !isUnused ? `HS-2024 in ${path}` : BATCHES.length,
        );
      }
    }
  });

  it('detects a lost sector, except in the last write, which looks torn; never returns a partial batch', async () => {
    for (let batches = 2; batches <= BATCHES.length; batches++) {
      const files = await afterWorkload(batches);
      const paths = await pathsOf(files);
      const last = paths.findLast((path) => path.endsWith('.log') && lengthOf(files, path) > 512);
      for (const path of paths) {
        for (let at = 0; at < lengthOf(files, path); at += 512) {
          const next = files.afterExit();
          next.damage(path, (bytes) => bytes.fill(0, at, at + 512));
          const found = await opened(next);
          const where = `${batches} batches, ${path}, byte ${at}`;
          if (typeof found === 'string') expect(found, where).toMatch(/^HS-2024 /);
          else if (path === paths.at(-1) && path !== last) expect(found, where).toBe(batches);
          else expect([path, [batches - 2, batches - 1].includes(found)], where).toEqual([last, true]);
        }
      }
    }
  });

  it('detects a missing or misnamed file', async () => {
    const files = await afterWorkload();
    const paths = await pathsOf(files);
    for (const path of paths.slice(0, -1)) {
      const next = files.afterExit();
      await next.remove(path);
      expect(await opened(next), path).toMatch(/^HS-2024 /);
    }
    const young = await afterWorkload(4);
    const [first, second] = (await pathsOf(young)) as [string, string];
    await young.rename(second, first);
    expect(await opened(young)).toBe(`HS-2024 in ${first}`);
  });

  it('detects a missing or truncated last segment, even if the preallocated next one is missing too', async () => {
    for (let batches = 4; batches <= BATCHES.length; batches++) {
      const files = await afterWorkload(batches);
      const logs = (await pathsOf(files)).filter((path) => path.endsWith('.log'));
      const newest = logs.findLast((path) => lengthOf(files, path) > 512)!;
      for (const path of logs) if (path > newest) await files.remove(path);
      files.damage(newest, (bytes) => bytes.subarray(0, 512));
      expect(await opened(files.afterExit()), `${batches} batches, cut`).toMatch(/^HS-2024 /);
      await files.remove(newest);
      // An empty directory can be detected only by the caller, which knows that it was used.
      if ((await pathsOf(files)).length > 0) expect(await opened(files), `${batches} batches`).toMatch(/^HS-2024 /);
    }
  });

  it('detects a truncated segment that another follows', async () => {
    const files = await afterWorkload(8);
    const [first] = (await pathsOf(files)) as [string];
    files.damage(first, (bytes) => bytes.subarray(0, 1024));
    expect(await opened(files)).toMatch(/^HS-2024 /);
  });

  it('is not misled by a value that looks like a record', async () => {
    const record = frame(new Uint8Array(300).fill(1), { sequence: 3, salt: 0 }, Buffer.alloc(0)).subarray(0, 511);
    // Fill the space that the record's first sector has left after the header, key and length.
    const value = Buffer.concat([Buffer.alloc(511 - 20 - 5, 1), record]);
    const files = await withLastWriteUnderWay(BATCHES[0] ?? [], [{ op: 'put', key: 'k', value }]);
    expect(await opened(files.afterPowerCut((offset) => offset >= 512, false))).toBe(1);
  });

  it('refuses a newer format without reporting corruption', async () => {
    const files = await afterWorkload(1);
    const [path] = (await pathsOf(files)) as [string];
    const writer = new AbiWriter(100);
    writer.text('hypersync log');
    for (const value of [2, 1, 0]) writer.uint(value);
    const head = frame(writer.written(), { sequence: 0, salt: 0 }, Buffer.alloc(0));
    files.damage(path, (bytes) => bytes.set(head));
    await expect(open(files)).rejects.toMatchObject({ code: 'HS-2025', details: { file: path, format: 2 } });
  });
});
