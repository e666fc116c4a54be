// @module-tag slow
import { describe, expect, it } from 'vitest';
import type { Recovery } from '../src/wal/recover.ts';
import { FakeFiles, type FakeFault, type Tear } from './storage-fake.ts';
import {
  BATCHES,
  batchesIn,
  DIRECTORY,
  runWorkload,
  open,
  withLastWriteUnderWay,
  type RunResult,
} from './storage-workload.ts';

/** Ways to tear a write. A disk keeps all, none or a prefix of each sector, and writes sectors in any order. */
const TEARS: Readonly<Record<string, Tear>> = {
  nothing: () => false,
  all: () => true,
  'the first half': (offset, length) => offset < length / 2,
  'the second half': (offset, length) => offset - (offset % 512) >= length / 2,
  'every other sector': (offset) => offset % 1024 >= 512,
  'all but the last byte': (offset, length) => offset < length - 1,
};

const powerCut = (files: FakeFiles): FakeFiles => files.afterPowerCut(() => false, false);

function* survivors(files: FakeFiles): Generator<readonly [string, FakeFiles]> {
  yield ['the program ended', files.afterExit()];
  yield ['names kept, nothing of the write left', files.afterPowerCut(() => false, true)];
  for (const [left, tear] of Object.entries(TEARS))
    yield [`names lost, ${left} of the write left`, files.afterPowerCut(tear, false)];
}

/** Runs the workload once for each operation that the fault can hit. Returns the number of operations. */
async function eachFault(
  kind: FakeFault['kind'],
  look: (files: FakeFiles, result: RunResult, where: string) => Promise<void>,
): Promise<number> {
  for (let at = 0; ; at++) {
    const files = new FakeFiles({ at, kind });
    const result = await runWorkload(files);
    if (files.operations.length <= at) return at;
    await look(files, result, `operation ${at} (${files.operations[at]})`);
  }
}

describe('a disk that crashes at any point', () => {
  it('keeps every acknowledged batch, and no partial one', async () => {
    const operations = await eachFault('kill', async (files, { promised, written }, operation) => {
      for (const [how, next] of survivors(files)) {
        const where = `${operation}, ${how}`;
        const batches = batchesIn((await open(next)).image());
        expect(batches, where).toBeGreaterThanOrEqual(promised);
        expect(batches, where).toBeLessThanOrEqual(written);
        // Whatever this run has recovered must also survive the next crash.
        expect(batchesIn((await open(powerCut(next))).image()), where).toBe(batches);
        const third = next.afterExit();
        const more = Math.min(batches + 1, BATCHES.length);
        expect(await runWorkload(third, more), where).toMatchObject({ promised: more, error: null });
        expect(batchesIn((await open(powerCut(third))).image()), where).toBe(more);
      }
      expect(await runWorkload(powerCut(files)), operation).toMatchObject({ promised: BATCHES.length, error: null });
    });
    expect(operations).toBeGreaterThan(60);
  });

  it('creates the next segment on demand if preallocation ran out of space', async () => {
    const usual = new FakeFiles();
    await runWorkload(usual);
    const at = usual.operations.indexOf(`create ${DIRECTORY}/0000000002.log.new`);
    expect(await runWorkload(new FakeFiles({ at, kind: 'ENOSPC' }))).toMatchObject({
      promised: BATCHES.length,
      error: null,
    });
  });

  it('removes unfinished and obsolete files', async () => {
    await eachFault('kill', async (files, _life, where) => {
      const next = files.afterExit();
      await open(next);
      const names = (await next.list(DIRECTORY)).toSorted();
      const image = names.findLast((name) => name.endsWith('.image')) ?? '';
      expect(
        names.filter((name) => name.endsWith('.new') || name < image),
        where,
      ).toEqual([]);
    });
  });

  it('truncates and reports a write torn at any byte', async () => {
    const length = 1536;
    const value = new Uint8Array(length - 60).fill(1);
    const files = await withLastWriteUnderWay(BATCHES[0] ?? [], [{ op: 'put', key: 'new', value }]);
    for (let bytes = 0; bytes <= length; bytes++) {
      const reports: Recovery[] = [];
      const next = files.afterPowerCut((offset) => offset < bytes, false);
      const image = new Map((await open(next, (report) => void reports.push(report))).image());
      expect(image.delete('new'), `${bytes} bytes`).toBe(bytes === length);
      expect(batchesIn(image)).toBe(1);
      const cut = bytes === 0 || bytes === length ? null : { file: `${DIRECTORY}/0000000001.log`, offset: 1024 };
      expect(reports).toEqual([{ directory: DIRECTORY, records: bytes === length ? 2 : 1, cut }]);
    }
  });

  it.each(['EIO', 'ENOSPC'] as const)('acknowledges nothing after %s, and recovers when reopened', async (kind) => {
    const operations = await eachFault(kind, async (files, { promised, written, error }, where) => {
      // Preallocating a segment that is never needed may fail unnoticed.
      if (error === null) expect(promised, where).toBe(BATCHES.length);
      else expect(error, where).toMatchObject({ code: 'HS-2027', details: { system: kind } });
      for (const next of [files.afterExit(), powerCut(files)]) {
        const batches = batchesIn((await open(next)).image());
        expect(batches, where).toBeGreaterThanOrEqual(promised);
        expect(batches, where).toBeLessThanOrEqual(written);
        expect(await runWorkload(powerCut(next)), where).toMatchObject({ promised: BATCHES.length, error: null });
      }
    });
    expect(operations).toBeGreaterThan(60);
  });
});
