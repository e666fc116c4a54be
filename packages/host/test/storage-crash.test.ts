import { describe, expect, it } from 'vitest';
import type { Recovery } from '../src/storage/wal/recover.ts';
import { FakeFiles, type FakeFault, type Tear } from './storage-fake.ts';
import { BATCHES, batchesIn, DIRECTORY, live, open, withLastWriteUnderWay, type Life } from './storage-workload.ts';

/** Of a sector, a disk leaves all, nothing, or a first part; sectors in any order. */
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

/** A life for each operation that can be hit by the fault. Returns how many there are. */
async function eachFault(
  kind: FakeFault['kind'],
  look: (files: FakeFiles, life: Life, where: string) => Promise<void>,
): Promise<number> {
  for (let at = 0; ; at++) {
    const files = new FakeFiles({ at, kind });
    const life = await live(files);
    if (files.operations.length <= at) return at;
    await look(files, life, `operation ${at} (${files.operations[at]})`);
  }
}

describe('a disk that ends at any moment', () => {
  it('has all that was promised, and nothing by halves', async () => {
    const operations = await eachFault('kill', async (files, { promised, written }, operation) => {
      for (const [how, next] of survivors(files)) {
        const where = `${operation}, ${how}`;
        const batches = batchesIn((await open(next)).image());
        expect(batches, where).toBeGreaterThanOrEqual(promised);
        expect(batches, where).toBeLessThanOrEqual(written);
        // What this incarnation was shown and promised, the next one sees too, whatever happens now.
        expect(batchesIn((await open(powerCut(next))).image()), where).toBe(batches);
        const third = next.afterExit();
        const more = Math.min(batches + 1, BATCHES.length);
        expect(await live(third, more), where).toMatchObject({ promised: more, error: null });
        expect(batchesIn((await open(powerCut(third))).image()), where).toBe(more);
      }
      expect(await live(powerCut(files)), operation).toMatchObject({ promised: BATCHES.length, error: null });
    });
    expect(operations).toBeGreaterThan(60);
  });

  it('makes the next file when it is needed, where there was no room for it before', async () => {
    const usual = new FakeFiles();
    await live(usual);
    const at = usual.operations.indexOf(`create ${DIRECTORY}/0000000002.log.new`);
    expect(await live(new FakeFiles({ at, kind: 'ENOSPC' }))).toMatchObject({ promised: BATCHES.length, error: null });
  });

  it('leaves nothing behind that nobody needs', async () => {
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

  it('cuts a write that was torn at any byte, and says so', async () => {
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

  it.each(['EIO', 'ENOSPC'] as const)(
    'promises nothing any more after %s, and goes on when opened again',
    async (kind) => {
      const operations = await eachFault(kind, async (files, { promised, written, error }, where) => {
        // A file that was being prepared and is not needed any more may fail unnoticed.
        if (error === null) expect(promised, where).toBe(BATCHES.length);
        else expect(error, where).toMatchObject({ code: 'HS-2027', details: { system: kind } });
        for (const next of [files.afterExit(), powerCut(files)]) {
          const batches = batchesIn((await open(next)).image());
          expect(batches, where).toBeGreaterThanOrEqual(promised);
          expect(batches, where).toBeLessThanOrEqual(written);
          expect(await live(powerCut(next)), where).toMatchObject({ promised: BATCHES.length, error: null });
        }
      });
      expect(operations).toBeGreaterThan(60);
    },
  );
});
