// @module-tag slow
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { codes } from '@hypersync/base';
import { endOfTurn } from '@hypersync/base/event-loop';
import { encodeSavedEntry } from '@hypersync/network';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { restMs, sliceEntries } from '../src/kv/index/pace.ts';
import { Block } from '../src/kv/index/index-block.ts';
import { IndexDatabase } from '../src/kv/index/index-database.ts';
import { IndexFile } from '../src/kv/index/index-file.ts';
import { Memtable, type Bounds } from '../src/kv/index/memtable.ts';
import { bytesOfKey, SEGMENT_SPAN, type Key } from '../src/kv/model/record.ts';
import { GEOMETRY } from '../src/kv/model/settings.ts';
import { contentOf } from './file-damage.ts';
import { ALL_KEYS, prefixed, StoreOnDisk } from './index-fixture.ts';

/** A batch of the index ends at 4,096 keys. */
const SMALL = { bytes: 1024 * 1024, records: 512 };
const CORRUPT = expect.objectContaining({ code: codes.storageCorrupt }) as Error;

const keysOf = (prefix: string, count: number): Key[] =>
  Array.from({ length: count }, (_, i) => `${prefix}${100_000 + i}`);
const listed = (disk: StoreOnDisk, bounds: Bounds = ALL_KEYS, revision?: number): Key[] =>
  Array.from(disk.keyspace.scan(bounds, revision), ([key]) => key);
const indexBytes = ({ indexFile }: StoreOnDisk): number =>
  statSync(indexFile).size + contentOf(`${indexFile}-wal`).length;

/** Returns a store that has these keys in its index file, and nothing cached. */
async function filled(keys: readonly Key[], geometry = SMALL): Promise<StoreOnDisk> {
  const disk = new StoreOnDisk(geometry);
  disk.write(keys, 'first');
  await disk.checkpoint();
  await disk.reopen();
  return disk;
}

function flipBitIn(path: string, text: string): void {
  const bytes = readFileSync(path);
  bytes[bytes.indexOf(text)]! ^= 1;
  writeFileSync(path, bytes, { flag: 'r+' });
}

/** Restores one key on top of the others, which then show through from the former key space. */
function startMerge(disk: StoreOnDisk, exact = false): void {
  const revisions = { createRevision: 2, modRevision: 2, version: 1, lease: 0, ttlSeconds: 0 };
  const bytes = encodeSavedEntry({ key: bytesOfKey('restored'), value: bytesOfKey('v'), ...revisions });
  disk.execute({ type: 'restore-begin', id: 9, exact, revision: 2 });
  disk.execute({ type: 'restore-chunk', id: 9, offset: 0, bytes });
  disk.execute({ type: 'restore-commit', id: 9, length: bytes.length });
}

describe('a damaged index', () => {
  const keys = keysOf('k', 2000);

  it('is reported once, fails every later lookup, and is rebuilt by the next open', async () => {
    const disk = await filled(keys);
    disk.write(['recent'], 'v');
    flipBitIn(disk.indexFile, 'k101001');
    const { index } = disk.keyspace;
    expect(() => disk.value('k101001')).toThrow(CORRUPT);
    for (const use of [() => disk.value('recent'), () => listed(disk), () => index.leased(1), () => [...index.scrub()]])
      expect(use).toThrow(CORRUPT);
    await disk.reopen();
    expect([listed(disk), disk.findings.map(({ kind }) => kind)]).toEqual([keys, ['index']]);
  });

  it('is found by the scrub although the block is cached', async () => {
    const disk = await filled(keys);
    expect(listed(disk)).toEqual(keys);
    flipBitIn(disk.indexFile, 'k101001');
    expect(listed(disk)).toEqual(keys);
    expect(() => [...disk.keyspace.index.scrub()]).toThrow(CORRUPT);
  });

  it('is reported by a background write that meets it', async () => {
    const disk = await filled(keys);
    disk.write(keys, 'second');
    disk.write(keysOf('m', 3000), 'second');
    // Only the batch reads the file from here on, and finds no rows.
    const get = vi.spyOn(IndexDatabase.prototype, 'get').mockReturnValue(undefined);
    onTestFinished(() => get.mockRestore());
    await disk.checkpoint();
    expect(disk.findings.map(({ kind }) => kind)).toEqual(['index']);
  });

  it.each([
    ['a read error', 266, codes.storageCorrupt, 1],
    ['a full disk', 13, codes.storageFailed, 0],
  ])('is told apart from other failures: %s', async (_, errcode, code, findings) => {
    const disk = await filled(keys);
    const prepare = vi.spyOn(DatabaseSync.prototype, 'prepare').mockImplementation(() => {
      throw Object.assign(new Error('failed'), { code: 'ERR_SQLITE_ERROR', errcode });
    });
    onTestFinished(() => prepare.mockRestore());
    expect(() => [...disk.keyspace.index.scrub()]).toThrow(expect.objectContaining({ code }) as Error);
    expect(disk.findings).toHaveLength(findings);
  });
});

describe('opening an index', () => {
  const keys = keysOf('k', 500);

  it('rebuilds a missing file, and one with the tables of release 0.2.0, without a report', async () => {
    const disk = await filled(keys);
    await disk.close();
    rmSync(disk.indexFile);
    await disk.reopen();
    await disk.close();
    {
      using database = new DatabaseSync(disk.indexFile);
      // That release would trust a row in its table `progress`.
      expect(() => database.prepare('SELECT * FROM progress')).toThrow('no such table');
      database.exec('CREATE TABLE keys (key BLOB); CREATE TABLE progress (id INTEGER); DELETE FROM blocks');
    }
    await disk.reopen();
    expect([listed(disk), disk.findings]).toEqual([keys, []]);
    expect(existsSync(`${disk.indexFile}-shm`)).toBe(false);
  });

  it('does not trust a file of the same log that lacks deletes which the checkpoint needs', async () => {
    const disk = await filled(keys);
    disk.write(keys, null);
    disk.write(keysOf('m', 5000), 'v');
    await disk.checkpoint();
    const beforeCompaction = disk.saved;
    disk.execute({ type: 'compact', revision: disk.keyspace.state.revision });
    await disk.checkpoint();
    await disk.reopen(beforeCompaction);
    expect(listed(disk, prefixed('k'), 2)).toEqual(keys);
  });

  it('continues a rebuild that was interrupted', async () => {
    const many = keysOf('k', 10_000);
    const disk = await filled(many);
    await disk.close();
    rmSync(disk.indexFile);
    const opening = expect(disk.reopen()).rejects.toMatchObject({ code: codes.nodeNotRunning });
    while (!existsSync(disk.indexFile)) await endOfTurn();
    await endOfTurn();
    await disk.close();
    await opening;
    await disk.reopen();
    expect([listed(disk), disk.findings]).toEqual([many, []]);
  });
});

describe('a batch', () => {
  /** Takes a checkpoint, and returns the sizes of the slices and syncs of the batch that it starts. */
  async function callsDuringBatch(disk: StoreOnDisk): Promise<{ slices: number[]; blocksPerSync: number[] }> {
    const write = vi.spyOn(IndexFile.prototype, 'write');
    const put = vi.spyOn(IndexDatabase.prototype, 'put');
    const sync = vi.spyOn(IndexDatabase.prototype, 'checkpoint');
    onTestFinished(() => void vi.restoreAllMocks());
    await disk.checkpoint();
    const syncs = sync.mock.invocationCallOrder;
    const putsBefore = (order = 0): number => put.mock.invocationCallOrder.filter((one) => one < order).length;
    return {
      slices: write.mock.calls.map(([{ entries }]) => entries?.changes.length ?? 0),
      blocksPerSync: syncs.map((order, i) => putsBefore(order) - putsBefore(syncs[i - 1])),
    };
  }

  it('is written in short slices while nothing waits for it', async () => {
    const disk = await filled(['first']);
    const keys = keysOf('k', 5000);
    disk.write(keys, 'v');
    const { slices } = await callsDuringBatch(disk);
    expect(slices.reduce((sum, entries) => sum + entries)).toBe(keys.length);
    expect(Math.max(...slices)).toBeLessThan(400);
  });

  it('is synced in parts, so that the disk never has much of it to write', async () => {
    const disk = await filled(['first']);
    const keys = keysOf('k'.repeat(900), 9000);
    disk.write(keys, 'v');
    const { blocksPerSync } = await callsDuringBatch(disk);
    expect(blocksPerSync.length).toBeGreaterThan(1);
    expect(Math.max(...blocksPerSync)).toBeLessThan(2300);
    await disk.reopen();
    expect([listed(disk, prefixed('k')), disk.findings]).toEqual([keys, []]);
  });

  it('gets longer slices and no rests as the next one fills', () => {
    expect([0, 0.5, 1].map(sliceEntries)).toEqual([128, 362, 1024]);
    expect([0, 0.25, 0.5, 1].map((urgency) => restMs(urgency, 4))).toEqual([4, 2, 0, 0]);
    expect(restMs(0, 5000)).toBe(10);
  });
});

it('the scrub reads the whole file in small steps, between which the index may be written or closed', async () => {
  const keys = keysOf('k'.repeat(100), 8000);
  const disk = await filled(keys);
  const { index } = disk.keyspace;
  const steps = [...index.scrub()];
  expect(Math.max(...steps)).toBeLessThan(300_000);
  expect(steps.reduce((sum, bytes) => sum + bytes)).toBeGreaterThan(0.9 * indexBytes(disk));
  const [continued, ended] = [index.scrub(), index.scrub()];
  for (const scrub of [continued, ended]) scrub.next();
  disk.write(keys, 'second', 7);
  await disk.checkpoint();
  expect([...continued].length).toBeGreaterThan(1);
  await disk.close();
  expect([[...ended], disk.findings]).toEqual([[], []]);
});

it('a valid record in the wrong place of a segment is reported, also in the history', async () => {
  const disk = await filled(['a', 'b']);
  const [a, b] = ['a', 'b'].map((key) => disk.keyspace.recordAt(disk.keyspace.get(key)!.locator)!);
  disk.write(['a'], 'later');
  await disk.checkpoint();
  await disk.reopen();
  const { hash } = disk.saved.refs[0]!;
  const bytes = readFileSync(join(disk.directory, hash));
  bytes.copy(bytes, a!.locator % SEGMENT_SPAN, b!.locator % SEGMENT_SPAN);
  writeFileSync(join(disk.directory, hash), bytes);
  expect(disk.value('a')).toBe('later');
  expect(() => listed(disk, prefixed('a'), 2)).toThrow(CORRUPT);
  expect(disk.findings).toMatchObject([{ kind: 'blob', hash }]);
});

describe('deleted keys', () => {
  const keys = keysOf('queue/', 20_000);

  /** Lists the prefix, and returns how many entries and blocks that has looked at. */
  function workOfListing(disk: StoreOnDisk, expected: readonly Key[]): number {
    const spies = [vi.spyOn(Block.prototype, 'key'), vi.spyOn(Memtable.prototype, 'get')];
    const found = listed(disk, prefixed('queue/'), disk.keyspace.state.revision);
    const work = spies.reduce((sum, { mock }) => sum + mock.calls.length, 0);
    for (const spy of spies) spy.mockRestore();
    expect(found).toEqual(expected);
    return work;
  }

  it.each([
    ['in memory', GEOMETRY],
    ['in the file', SMALL],
  ])('are skipped by a scan while their deletes are %s', async (_, geometry) => {
    const disk = await filled(keys, geometry);
    const kept = keys[12_345]!;
    disk.write(keys.toSpliced(12_345, 1), null);
    expect(workOfListing(disk, [kept])).toBeLessThan(1000);
    await disk.checkpoint();
    await disk.reopen();
    expect(workOfListing(disk, [kept])).toBeLessThan(1000);
    expect(listed(disk, ALL_KEYS, 2)).toHaveLength(keys.length);
  });

  it('of the former key space are read by only one scan during a merge', async () => {
    const disk = await filled(keys);
    startMerge(disk);
    const [first, second] = [keys[5000]!, keys[15_000]!];
    const before = disk.keyspace.state.revision;
    const doomed = keys.filter((key) => key !== first && key !== second);
    disk.write(doomed, null);
    workOfListing(disk, [first, second]);
    expect(workOfListing(disk, [first, second])).toBeLessThan(1000);
    disk.write([first], null);
    disk.write([keys[9000]!], 'again');
    expect(listed(disk, prefixed('queue/'))).toEqual([keys[9000], second]);
    expect(listed(disk, prefixed('queue/'), before)).toEqual(keys);
    expect(disk.store.state.isMerging).toBe(true);
  });

  it.each([
    ['in memory', GEOMETRY],
    ['in the file', SMALL],
  ])('leave the file with the checkpoint after a compaction if their deletes are %s', async (_, geometry) => {
    const disk = await filled(keys, geometry);
    const before = indexBytes(disk);
    const isKept = (_key: Key, i: number): boolean => i % 20 === 0;
    const doomed = keys.filter((key, i) => !isKept(key, i));
    disk.write(doomed, null);
    await disk.checkpoint();
    disk.compact();
    await disk.checkpoint();
    expect(indexBytes(disk)).toBeLessThan(before / 3);
    await disk.reopen();
    expect(listed(disk, prefixed('queue/'))).toEqual(keys.filter(isKept));
  });

  it('leave the file when a restore has replaced their key space', async () => {
    const disk = await filled(keys);
    const before = indexBytes(disk);
    startMerge(disk, true);
    await disk.checkpoint();
    expect(indexBytes(disk)).toBeLessThan(before / 5);
    expect(listed(disk)).toEqual(['restored']);
  });
});
