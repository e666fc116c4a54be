import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes } from '@hypersync/base';
import { afterAll, describe, expect, it } from 'vitest';
import { withBlockCache } from '../src/snapshot/block-cache.ts';
import { decodeMeta, encodeMeta } from '../src/snapshot/bolt-format.ts';
import { FormatError, type BoltSource } from '../src/snapshot/bolt-reader.ts';
import { layOutDatabase } from '../src/snapshot/bolt-writer.ts';
import { KeyScan, readOverview } from '../src/snapshot/database.ts';
import { EtcdSnapshotFile } from '../src/snapshot/index.ts';
import { encodeRevision } from '../src/snapshot/records.ts';
import { text } from './client.ts';
import { collect, deletion, lease, named, put, snapshotOf, withoutChecksum } from './etcd-database.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcd files '));
afterAll(() => rmSync(folder, { recursive: true }));
const path = join(folder, 'etcd.db');
const PAGE = 4096;

function open(bytes: Buffer): Promise<EtcdSnapshotFile> {
  writeFileSync(path, bytes);
  return EtcdSnapshotFile.open(path, new AbortController().signal);
}

async function read(bytes: Buffer) {
  await using file = await open(bytes);
  const entries = await collect(file.keys());
  const show = ({ key, value }: (typeof entries)[number]) => `${text(key)}=${text(value)}`;
  const keys = entries.map(show);
  const sorted = entries.toSorted((a, b) => Buffer.compare(a.key, b.key));
  expect((await collect(file.sortedKeys())).map(show)).toEqual(sorted.map(show));
  return { ...file.facts, history: file.history, keys: keys.sort() };
}

const corrupt = (message: RegExp) => ({ code: codes.snapshotCorrupt, message: expect.stringMatching(message) });

/** Returns the offsets of the pages with these flags. */
function pagesWith(database: Buffer, flags: number): number[] {
  const offsets: number[] = [];
  for (let at = 0; at + PAGE <= database.length; at += PAGE * (1 + database.readUInt32LE(at + 12)))
    if (database.readUInt16LE(at + 8) === flags) offsets.push(at);
  return offsets;
}

/** Keys in several leaves, below one branch. */
const LARGE = { key: Array.from({ length: 9 }, (_, i) => put(2 + i, `k${i}`, 'x'.repeat(12_000))), meta: [] };

describe('reading', () => {
  it.each([1024, 4096, 65_536])(
    'yields the last value of each key that exists, with pages of %i bytes',
    async (size) => {
      const large = 'x'.repeat(200_000);
      const key = [
        put(2, 'a', 'old'),
        put(3, 'deleted', '1'),
        put(3, 'again', '1', { position: 1 }),
        put(4, 'a', large, { created: 2, version: 2 }),
        deletion(5, 'deleted'),
        deletion(6, 'again'),
        put(7, 'again', ''),
        deletion(8, 'compacted'),
      ];
      const keys = [`a=${large}`, 'again='];
      expect(await read(await snapshotOf({ key }, size))).toMatchObject({ keys, revision: 8, history: 6 });
    },
  );

  it('tells many keys apart', async () => {
    const key = Array.from({ length: 6000 }, (_, i) => put(2 + i, `k${i % 3000}`, String(i)));
    const keys = Array.from({ length: 3000 }, (_, i) => `k${i}=${3000 + i}`).sort();
    expect(await read(await snapshotOf({ key }))).toMatchObject({ keys, history: 3000 });
  });

  it.each([
    ['an empty store', { key: [] }, 1],
    ['a finished compaction', { key: [put(2, 'a', '')], meta: [named('finishedCompactRev', encodeRevision(9))] }, 9],
    ['an unfinished one', { key: [put(2, 'a', '')], meta: [named('scheduledCompactRev', encodeRevision(9))] }, 9],
    ['a bumped revision', { key: [put(2, 'a', ''), { key: encodeRevision(2 ** 40), value: Buffer.of() }] }, 2 ** 40],
  ])('finds the revision of %s', async (_case, buckets, revision) => {
    expect(await read(await snapshotOf(buckets))).toMatchObject({
      revision,
      keys: buckets.key.length > 0 ? ['a='] : [],
    });
  });

  it('takes a database without a checksum and with unused space, and uses its newer intact meta page', async () => {
    const database = Buffer.concat([withoutChecksum(await snapshotOf(LARGE)), Buffer.alloc(8 * PAGE)]);
    encodeMeta(0, { ...decodeMeta(database)!, root: 1e6, transaction: 0 }).copy(database);
    expect(await read(database)).toMatchObject({ hasChecksum: false, lacksMetaPage: false, revision: 10 });
    database.fill(0xff, 24, 80);
    expect(await read(database)).toMatchObject({ lacksMetaPage: true, revision: 10 });
  });
});

describe('a damaged file', () => {
  it('is refused if its checksum differs, or if it is cut or extended anywhere', async () => {
    const snapshot = await snapshotOf(LARGE);
    for (const length of [20, 80, PAGE, 3 * PAGE + 32, snapshot.length - 32 - PAGE, snapshot.length - 1])
      await expect(read(snapshot.subarray(0, length)), `${length}`).rejects.toMatchObject(corrupt(/is truncated/));
    await expect(read(Buffer.concat([snapshot, Buffer.of(10)]))).rejects.toMatchObject(corrupt(/after its end/));
    snapshot.write('y', snapshot.indexOf('xxx'));
    await expect(read(snapshot)).rejects.toMatchObject(corrupt(/does not match its checksum/));
  });

  it.each<[string, (file: Buffer, branch: number, leaf: number) => unknown, RegExp]>([
    ['a cycle', (file, branch) => file.writeUInt32LE(branch / PAGE, branch + 24), /page \d+ twice/],
    ['a page beyond its end', (file, branch) => file.writeUInt32LE(1e9, branch + 24), /refers to page 1000000000/],
    ['a lost child', (file, branch) => file.writeUInt16LE(2, branch + 10), /damaged in page/],
    ['a lost key', (file, _, leaf) => file.writeUInt16LE(2, leaf + 10), /damaged in page 3/],
    ['an endless page', (file, _, leaf) => file.writeUInt32LE(2 ** 32 - 1, leaf + 12), /damaged in page 3/],
    ['a misplaced page', (file, _, leaf) => file.writeUInt32LE(4, leaf), /damaged in page 3/],
    ['keys out of order', (file) => encodeRevision(9).copy(file, file.indexOf(encodeRevision(3))), /out of order/],
    [
      'a key at another revision',
      (file) => encodeRevision(1).copy(file, file.indexOf(encodeRevision(2))),
      /damaged key/,
    ],
    ['no keys of etcd', (file) => file.write('kex', file.lastIndexOf('key')), /not a database of etcd/],
  ])('is refused without a checksum if it has %s', async (_case, damage, message) => {
    const file = withoutChecksum(await snapshotOf(LARGE));
    damage(file, pagesWith(file, 1)[0]!, pagesWith(file, 2)[0]!);
    await expect(read(file)).rejects.toMatchObject(corrupt(message));
  });

  it('is read or refused, but causes no other error, whichever byte of its structure is wrong', async () => {
    const buckets = { ...LARGE, lease: [lease(7n, 60)], meta: [named('finishedCompactRev', encodeRevision(2))] };
    const file = withoutChecksum(await snapshotOf(buckets));
    const source: BoltSource = { size: file.length, read: (at, length) => file.subarray(at, at + length) };
    let refused = 0;
    for (const page of [...pagesWith(file, 1), ...pagesWith(file, 2)]) {
      for (let at = page; at < page + 128; at++) {
        for (const bits of [1, 0xff]) {
          file[at]! ^= bits;
          try {
            readOverview(source);
            Array.from(new KeyScan().read(source));
          } catch (thrown) {
            if (!(thrown instanceof FormatError)) throw thrown;
            refused++;
          }
          file[at]! ^= bits;
        }
      }
    }
    expect(refused).toBeGreaterThan(800);
  });

  it('is refused if it changes between two passes, even if its time does not', async () => {
    const database = withoutChecksum(await snapshotOf(LARGE));
    const write = (): void => {
      writeFileSync(path, database);
      utimesSync(path, 1, 1);
    };
    write();
    await using file = await EtcdSnapshotFile.open(path, new AbortController().signal);
    await collect(file.keys());
    database.write('y', database.indexOf('xxx'));
    write();
    await expect(collect(file.sortedKeys())).rejects.toMatchObject(corrupt(/changed while/));
  });
});

it.each([121, 122, 241])('writes %i leaves below branches that each have two children or more', async (leaves) => {
  const value = Buffer.alloc(32 * 1024);
  const key = Array.from({ length: leaves }, (_, i) => put(2 + i, `k${i}`, value));
  const { size, pages } = await layOutDatabase([{ name: 'key', entries: () => key }]);
  const database = Buffer.concat(await collect(pages));
  const children = pagesWith(database, 1).map((at) => database.readUInt16LE(at + 10));
  expect([database.length, Math.min(...children) >= 2]).toEqual([size, true]);
  expect((await read(database)).keys).toHaveLength(leaves);
});

it('reads adjacent pages in blocks, also backwards, and scattered ones singly', () => {
  const file = Buffer.from(Uint32Array.from({ length: 2 ** 20 - 1024 }, (_, i) => i).buffer);
  const lengthsFor = (step: number): number[] => {
    const lengths: number[] = [];
    const read = (at: number, length: number): Buffer => file.subarray(at, at + lengths[lengths.push(length) - 1]!);
    const cached = withBlockCache({ size: file.length, read });
    for (let at = file.length - 2 * PAGE; at >= 0; at -= step)
      expect(cached.read(at, 2 * PAGE).equals(file.subarray(at, at + 2 * PAGE))).toBe(true);
    return lengths;
  };
  expect(lengthsFor(PAGE).length).toBeLessThan(100);
  expect(Math.max(...lengthsFor(50 * PAGE))).toBe(2 * PAGE);
});
