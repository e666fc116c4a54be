// @module-tag slow
import { spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { seededRandom, toUtf8 } from '@hypersync/base';
import type { StoreOp } from '@hypersync/interface';
import { memoryLockFiles } from '@hypersync/testkit';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { readDurable, writeDurably } from '../src/durable-file.ts';
import { writeCheckpoint } from '../src/wal/checkpoint.ts';
import { Memtable } from '../src/wal/memtable.ts';
import type { LogFile } from '../src/log-files.ts';
import { openDisk } from '../src/wal/open-disk.ts';
import { FakeFiles } from './storage-fake.ts';
import { applyTo, groupOf, sorted } from './storage-workload.ts';

const root = mkdtempSync(join(tmpdir(), 'hypersync-disk-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const put = (key: string, value: string): StoreOp => ({ op: 'put', key, value: toUtf8(value) });

describe('durable storage in a directory', () => {
  it('keeps flushed batches for the next run, refuses a second owner, and restarts its tokens', async () => {
    const directory = join(root, 'deep/er');
    const first = await openDisk({ directory });
    first.write({ token: 1, sync: false, writes: [put('b', '1')] });
    expect(await first.flush()).toEqual([]);
    first.write({ token: 2, sync: true, writes: [put('a', '2')] });
    expect(first.durable).toBe(0);
    expect(await first.flush()).toEqual([2]);
    expect(first.durable).toBe(2);
    expect(() => first.write({ token: 2, sync: true, writes: [] })).toThrow(RangeError);
    first.write({ token: 3, sync: true, writes: [{ op: 'delete-range', from: '', to: 'z' }] });
    await expect(openDisk({ directory })).rejects.toMatchObject({ code: 'HS-2026' });
    await first.close();

    const second = await openDisk({ directory });
    expect([...second.image()]).toEqual([
      ['a', toUtf8('2')],
      ['b', toUtf8('1')],
    ]);
    expect([second.newest, second.durable]).toEqual([0, 0]);
    await second.close();
    await expect(second.flush()).rejects.toMatchObject({ code: 'HS-2027' });
  });

  it('keeps what it acknowledged to a process that was killed', async () => {
    const directory = join(root, 'killed');
    let promised = 0;
    for (const until of [3, 40, 80]) {
      const writer = spawn(
        process.execPath,
        [fileURLToPath(new URL('storage-writer.ts', import.meta.url)), directory],
        {
          stdio: ['ignore', 'pipe', 'inherit'],
        },
      );
      for await (const line of createInterface({ input: writer.stdout })) {
        promised = Number(line);
        if (promised >= until) writer.kill('SIGKILL');
      }
      const disk = await openDisk({ directory });
      const numbers = [...disk.image().keys()].map((key) => Number(key.slice(1))).toSorted((a, b) => a - b);
      expect(numbers).toEqual(Array.from(numbers, (_, index) => index + 1));
      expect(numbers.length - promised).toBeOneOf([0, 1]);
      await disk.close();
    }
  });

  it('commits the batches written during a flush together in the next one', async () => {
    const files = new FakeFiles();
    const disk = await openDisk({ directory: '/d', files, locks: memoryLockFiles() });
    const before = files.operations.length;
    disk.write({ token: 1, sync: true, writes: [put('a', '1')] });
    const first = disk.flush();
    await Promise.resolve();
    for (const token of [2, 3, 4]) disk.write({ token, sync: true, writes: [put('a', String(token))] });
    expect(await Promise.all([first, disk.flush()])).toEqual([[1], [2, 3, 4]]);
    expect(files.operations.slice(before)).toEqual(Array(2).fill('write /d/0000000001.log'));
  });

  it('copies the values that it is given', async () => {
    const disk = await openDisk({ directory: '/d', files: new FakeFiles(), locks: memoryLockFiles() });
    const value = toUtf8('before');
    disk.write({ token: 1, sync: true, writes: [{ op: 'put', key: 'a', value }] });
    value.fill(0);
    await disk.flush();
    expect(disk.image().get('a')).toEqual(toUtf8('before'));
  });

  it('keeps nothing of a batch that it cannot encode completely', async () => {
    const files = new FakeFiles();
    const disk = await openDisk({ directory: '/d', files, locks: memoryLockFiles(), segmentBytes: 1024 });
    disk.write({ token: 1, sync: true, writes: [put('a', '1')] });
    await disk.flush();
    disk.write({ token: 2, sync: true, writes: [put('a', '2')] });
    // The flush must wait for the next segment, and includes the batches written meanwhile.
    const flushed = disk.flush();
    await Promise.resolve();
    const halfGood = [put('b', '3'), put('\ud800', '3')];
    expect(() => disk.write({ token: 3, sync: true, writes: halfGood })).toThrow(RangeError);
    await expect(flushed).rejects.toMatchObject({ message: 'text has a lone surrogate' });
    await disk.close();
    const next = await openDisk({ directory: '/d', files, locks: memoryLockFiles() });
    expect([...next.image()]).toEqual([['a', toUtf8('1')]]);
  });

  it('finishes a checkpoint however much is written meanwhile', async () => {
    const image = new Memtable();
    const contents: Uint8Array[] = [];
    const add = (): void => {
      const group = groupOf([{ op: 'put', key: String(image.size), value: new Uint8Array(2 ** 20) }]);
      contents.push(group.content);
      image.apply(group);
    };
    class Busy extends FakeFiles {
      override async open(path: string, which: 'new' | 'existing'): Promise<LogFile> {
        const file = await super.open(path, which);
        const write: LogFile['write'] = (bytes, at) => {
          if (image.size < 20) add();
          return file.write(bytes, at);
        };
        return { write, close: () => file.close() };
      }
    }
    const files = new Busy();
    await files.makeFolder('/d');
    for (let keys = 0; keys < 2; keys++) add();
    const options = { directory: '/d', files, random: seededRandom(1), segmentBytes: 0 };
    await writeCheckpoint({ ...options, memtable: image, number: 1, after: 0, applied: () => 0 });
    // The header, the keys that existed when the first value was written, and the trailer.
    expect(files.operations.filter((name) => name.startsWith('write'))).toHaveLength(5);
    // Checkpointed values move to a new buffer, so a long-lived value does not retain its old write group.
    expect(image.sorted().get('0')?.buffer).not.toBe(contents[0]!.buffer);
  });

  it('counts the full size of a record that is larger than its segment', async () => {
    const files = new FakeFiles();
    const disk = await openDisk({ directory: '/d', files, locks: memoryLockFiles(), segmentBytes: 4096 });
    const value = new Uint8Array(64 * 1024);
    for (let token = 1; token <= 40; token++) {
      disk.write({ token, sync: true, writes: [{ op: 'put', key: 'k', value }] });
      await disk.flush();
    }
    await disk.close();
    const bytes = (await files.list('/d')).reduce((sum, name) => sum + files.content(`/d/${name}`).length, 0);
    expect(bytes / value.length).toBeLessThan(10);
  });

  it('writes no checkpoint that is too large for a mechanism to load', async () => {
    const image = new Memtable();
    image.apply({ content: new Uint8Array(1), writes: [{ op: 'put', key: 'a', from: 0, to: 2 ** 30 }] });
    const files = new FakeFiles();
    const options = { directory: '/d', files, random: seededRandom(1), segmentBytes: 0 };
    const writing = writeCheckpoint({ ...options, memtable: image, number: 1, after: 0, applied: () => 0 });
    await expect(writing).rejects.toMatchObject({ code: 'HS-2027' });
    expect(files.operations).toEqual([]);
  });

  it('matches a plain map across restarts and checkpoints', async () => {
    const key = fc.stringMatching(/^[a-cé\u{1f600}]{0,2}$/u);
    const write: fc.Arbitrary<StoreOp> = fc.oneof(
      { weight: 6, arbitrary: fc.record({ op: fc.constant('put'), key, value: fc.uint8Array({ maxLength: 900 }) }) },
      { weight: 1, arbitrary: fc.record({ op: fc.constant('delete'), key }) },
      { weight: 1, arbitrary: fc.record({ op: fc.constant('delete-range'), from: key, to: key }) },
    );
    const result = fc.array(fc.array(write, { maxLength: 4 }), { minLength: 1, maxLength: 30 });
    let images = 0;
    await fc.assert(
      fc.property(fc.array(result, { maxLength: 5 }), async (storageIds) => {
        let files = new FakeFiles();
        const model = new Map<string, Uint8Array>();
        for (const batches of storageIds) {
          const options = { directory: '/d', files, locks: memoryLockFiles(), random: seededRandom(1) };
          const disk = await openDisk({ ...options, segmentBytes: 1536 });
          expect([...disk.image()]).toEqual(sorted(model));
          for (const [index, writes] of batches.entries()) {
            disk.write({ token: index + 1, sync: true, writes });
            applyTo(model, writes);
            if (index % 3 === 0) await disk.flush();
          }
          await disk.flush();
          images += files.operations.filter((operation) => operation.endsWith('.image')).length;
          files = files.afterPowerCut(() => false, false);
        }
      }),
      { numRuns: 200 },
    );
    expect(images).toBeGreaterThan(20);
  });
});

describe('a small durable file', () => {
  it('returns what was last written, and rejects anything else', async () => {
    const path = join(root, 'epoch');
    expect(await readDurable(path, 1000)).toBeNull();
    for (const length of [0, 5, 491, 492, 1000]) {
      await writeDurably(path, new Uint8Array(length).fill(3));
      expect(await readDurable(path, 1000)).toEqual(new Uint8Array(length).fill(3));
    }
    await expect(readDurable(path, 999)).rejects.toMatchObject({ code: 'HS-2024' });
    writeFileSync(path, 'by hand');
    await expect(readDurable(path, 1000)).rejects.toMatchObject({ code: 'HS-2024' });
    await expect(writeDurably(join(path, 'inside'), new Uint8Array())).rejects.toMatchObject({ code: 'HS-2027' });
    await writeDurably(join(root, 'new/folder/epoch'), new Uint8Array());
    expect(readdirSync(join(root, 'new/folder'))).toEqual(['epoch']);
  });

  it('has the old or the new content after a crash at any point', async () => {
    for (let at = 0; ; at++) {
      const files = new FakeFiles();
      await writeDurably('/d/epoch', toUtf8('old'), files);
      const next = files.afterExit({ at, kind: 'kill' });
      const ended = await Promise.race([writeDurably('/d/epoch', toUtf8('new'), next), next.died]);
      if (ended !== 'died') return expect(at).toBe(5);
      for (const names of [false, true]) {
        const found = await readDurable(
          '/d/epoch',
          100,
          next.afterPowerCut(() => false, names),
        );
        expect([toUtf8('old'), toUtf8('new')]).toContainEqual(found);
      }
    }
  });
});
