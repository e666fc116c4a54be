import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { nodeLogFiles, openDisk, type LogFiles } from '@hypersync/storage';

/** Opens a real log whose writes seem to take `disk.ms`, and notes how each record is written. */
async function stage() {
  const directory = mkdtempSync(join(tmpdir(), 'hypersync-inline-'));
  const disk = { ms: 0.2, fails: false, ways: [] as string[] };
  let now = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now);
  const took = (way: string): void => {
    if (disk.fails) throw Object.assign(new Error('EIO'), { code: 'EIO' });
    disk.ways.push(way);
    now += disk.ms;
  };
  const files: LogFiles = {
    ...nodeLogFiles,
    async open(path, which) {
      const file = await nodeLogFiles.open(path, which);
      if (which === 'new') return file;
      return {
        write: (bytes, at) => (took('pool'), file.write(bytes, at)),
        writeSync: (bytes, at) => (took('inline'), file.writeSync!(bytes, at)),
        close: () => file.close(),
      };
    },
  };
  const log = await openDisk({ directory, files });
  onTestFinished(async () => {
    clock.mockRestore();
    await log.close();
    rmSync(directory, { recursive: true });
  });
  const append = async (...sizes: number[]): Promise<string[]> => {
    for (const size of sizes) {
      const token = log.newest + 1;
      log.write({ token, sync: true, writes: [{ op: 'put', key: `k${token}`, value: new Uint8Array(size) }] });
      await log.flush();
    }
    return disk.ways.splice(0);
  };
  return { directory, disk, log, append };
}

it('small records are written inline once the disk has proved fast, and are recovered like the others', async () => {
  const { directory, log, append } = await stage();
  expect(await append(100, 100, 100_000, 100)).toEqual(['pool', 'inline', 'pool', 'inline']);
  await log.close();
  const again = await openDisk({ directory });
  expect([...again.image().values()].map(({ length }) => length)).toEqual([100, 100, 100_000, 100]);
  await again.close();
});

it('a slow disk never blocks the event loop', async () => {
  const { disk, append } = await stage();
  disk.ms = 5;
  expect(new Set(await append(...Array<number>(10).fill(100)))).toEqual(new Set(['pool']));
});

it('one stall sends the next records to the thread pool until the disk has recovered', async () => {
  const { disk, append } = await stage();
  await append(100, 100);
  disk.ms = 50;
  expect(await append(100, 100)).toEqual(['inline', 'pool']);
  disk.ms = 0.2;
  const ways = await append(...Array<number>(30).fill(100));
  expect([ways[5], ways.at(-1)]).toEqual(['pool', 'inline']);
});

it('a failed inline write is not acknowledged, and fails the log permanently', async () => {
  const { disk, log, append } = await stage();
  await append(100, 100);
  disk.fails = true;
  await expect(append(100)).rejects.toMatchObject({ code: 'HS-2027' });
  disk.fails = false;
  await expect(append(100)).rejects.toMatchObject({ code: 'HS-2027' });
  expect(log.durable).toBe(2);
});
