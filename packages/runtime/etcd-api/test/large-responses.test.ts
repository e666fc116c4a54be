// @module-tag slow
import { crc32 } from 'node:zlib';
import { fromBinary, type MessageInitShape } from '@bufbuild/protobuf';
import { status } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { fieldBytes } from '@hypersync/network/protobuf';
import { StoreReader } from '@hypersync/state';
import { startRunning, type Running } from '../../api/test/running.ts';
import { join, nest, Pieces } from '../src/answers/body.ts';
import { entryChunks, entryBytes, type EntrySource } from '../src/answers/wire.ts';
import * as etcd from '../src/generated/rpc_pb.ts';
import { openEtcdApi, type EtcdApi } from '../src/index.ts';
import { encode } from '../src/methods.ts';
import { bytes, TestClient, text, under } from './client.ts';
import { connectRaw, frameOf, RawCall } from './raw-client.ts';

const { DESCEND } = etcd.RangeRequest_SortOrder;
const { VALUE, MOD } = etcd.RangeRequest_SortTarget;
const SLOW = { timeout: 60_000 };

let running: Running;
let api: EtcdApi;
let client: TestClient;
beforeAll(async () => {
  running = await startRunning({ nodes: 1 });
  api = await openEtcdApi({ node: running.nodes[0]!, listen: '127.0.0.1:0', insecure: true, tokens: null });
  client = new TestClient(api.address);
});
afterAll(async () => {
  client[Symbol.dispose]();
  await api.close();
  await running[Symbol.asyncDispose]();
});

/** Values share their first 1000 bytes, and are in the reverse order of their keys. */
const valueAt = (at: number, size: number): Buffer => Buffer.alloc(size, 255 - at).fill(7, 0, 1000);
const digest = ({ key, value }: Pick<etcd.KeyValue, 'key' | 'value'>): string => `${text(key)} ${crc32(value)}`;

/** Returns the digests of the entries, in key order. */
async function fill(name: string, count: number, size: number): Promise<string[]> {
  const digests: string[] = [];
  for (let at = 0; at < count; at++) {
    const entry = { key: bytes(`${name}/${100 + at}`), value: valueAt(at, size) };
    await client.put(entry);
    digests.push(digest(entry));
  }
  return digests;
}

async function startRange(
  request: MessageInitShape<typeof etcd.RangeRequestSchema>,
  session = connectRaw(api.address),
) {
  const call = new RawCall(session, 'KV/Range');
  call.stream.end(frameOf(encode(etcd.RangeRequestSchema, request)));
  await call.answered;
  return call;
}

describe('a prefix of 70 MB', () => {
  const BIG = under('big');
  let stored: string[];
  beforeAll(async () => void (stored = await fill('big', 100, 700_000)), 120_000);

  it('is listed, also sorted and filtered, and inside a transaction', async () => {
    const [sorted, { responses }] = await Promise.all([
      client.range({ ...BIG, sortTarget: VALUE, minModRevision: 1n }),
      client.txn({ success: [{ request: { case: 'requestRange', value: BIG } }] }),
    ]);
    expect(sorted.kvs.map(digest)).toEqual(stored.toReversed());
    expect((responses[0]!.response.value as etcd.RangeResponse).kvs.map(digest)).toEqual(stored);
  });

  it('is read from the store only as fast as its clients read, and those that stop delay nobody', async () => {
    const reads = vi.spyOn(StoreReader.prototype, 'readValue');
    onTestFinished(() => reads.mockRestore());
    const session = connectRaw(api.address);
    await Promise.all(Array.from({ length: 30 }, () => startRange(BIG, session)));
    expect(reads.mock.calls.reduce((sum, [, , length]) => sum + length, 0)).toBeLessThan(40_000_000);
    reads.mockRestore();
    const { response } = await (await startRange({ ...BIG, limit: 5n }, session)).finish(etcd.RangeResponseSchema);
    expect(response?.kvs.map(digest)).toEqual(stored.slice(0, 5));
  });

  it('is returned by its delete, by a watch and by a list that began before it was compacted', async () => {
    const listing = await startRange(BIG);
    const { received } = await client.watch({ ...BIG, prevKv: true });
    const remove = client.method(
      '/etcdserverpb.KV/DeleteRange',
      etcd.DeleteRangeRequestSchema,
      etcd.DeleteRangeResponseSchema,
    );
    expect((await remove({ ...BIG, prevKv: true })).prevKvs.map(digest)).toEqual(stored);
    await expect.poll(() => received.length, SLOW).toBe(2);
    expect(received[1]!.events.map(({ prevKv }) => digest(prevKv!))).toEqual(stored);
    const { store } = running.nodes[0]!;
    await client.compact({ revision: (await client.put({ key: bytes('other') })).header!.revision });
    await expect.poll(() => store.status?.logBytes, SLOW).toBeLessThan(20_000_000);
    // Enough checkpoints for the node to delete the files that the earlier ones need.
    await fill('later', 30, 700_000);
    expect((await listing.finish(etcd.RangeResponseSchema)).response?.kvs.map(digest)).toEqual(stored);
  });
});

it('sorts more keys than it keeps at a time, with ties in key order', async () => {
  const keys = Array.from({ length: 5120 }, (_, at) => `many/${10_000 + at}`);
  for (let at = 0; at < keys.length; at += 128)
    await client.txn({
      success: keys.slice(at, at + 128).map((key) => ({ request: { case: 'requestPut', value: { key: bytes(key) } } })),
    });
  const { kvs, more, count } = await client.range({
    ...under('many'),
    sortTarget: MOD,
    sortOrder: DESCEND,
    limit: 130n,
  });
  expect(kvs.map(({ key }) => text(key))).toEqual([...keys.slice(-128), ...keys.slice(-256, -254)]);
  expect([more, count]).toEqual([true, 5120n]);
});

it('refuses a response beyond the size of a gRPC message, and says so', async () => {
  await fill('huge', 3, 1000);
  const scan = vi.spyOn(StoreReader.prototype, 'scan').mockImplementation(function* () {
    const version = {
      locator: 1,
      space: 1,
      createRevision: 1,
      modRevision: 1,
      version: 1,
      lease: 0,
      size: 10 * 2 ** 20,
    };
    yield Array.from({ length: 410 }, (_, at) => [`huge/${at}`, version] as const);
  });
  onTestFinished(() => scan.mockRestore());
  await expect(client.range(under('huge'))).rejects.toMatchObject({
    code: status.RESOURCE_EXHAUSTED,
    details: expect.stringContaining('would exceed 4 GiB'),
  });
});

it('delivers a large change, live and from the history, to all watches of a client that reads', async () => {
  const key = bytes('routes');
  const live = await client.watch(...Array.from({ length: 50 }, () => ({ key })));
  const streams = await Promise.all(Array.from({ length: 50 }, () => client.watch({ key })));
  const startRevision = (await client.put({ key, value: valueAt(0, 800_000) })).header!.revision;
  const late = await client.watch();
  for (let at = 0; at < 20; at++)
    late.call.write({ requestUnion: { case: 'createRequest', value: { key, startRevision } } });
  await expect.poll(() => [live, late, ...streams].flatMap(({ keys }) => keys()).length, SLOW).toBe(120);
  for (const { call } of [live, late, ...streams]) call.cancel();
});

describe('the pieces of a response', () => {
  const value = valueAt(1, 3000);
  const numbers = { createRevision: 2 ** 40, modRevision: 128, version: 1 };
  const entry = { locator: 0, key: 'k\xff', size: value.length, ...numbers, lease: 1, wideLease: '-5' };
  const source: EntrySource = { entryAt: () => entry, readValue: (_, at, length) => value.subarray(at, at + length) };
  const field = { length: fieldBytes(entryBytes(entry)), chunks: () => [...entryChunks(2, source, entry), null] };
  const kv = {
    key: Uint8Array.of(107, 255),
    value,
    createRevision: 2n ** 40n,
    modRevision: 128n,
    version: 1n,
    lease: -5n,
  };

  function cut(pieces: Pieces, size: number): Buffer[] {
    const all: Buffer[] = [];
    while (pieces.left > 0) all.push(pieces.next(size));
    return all;
  }

  it.each([1, 7, 1000, 10_000])('of %i bytes add up to what the protobuf library encodes', (size) => {
    const pieces = cut(new Pieces(nest(1, join(field, field)), true), size);
    const expected = encode(etcd.ResponseOpSchema, { response: { case: 'responseRange', value: { kvs: [kv, kv] } } });
    expect(Buffer.concat(pieces).equals(expected)).toBe(true);
    expect(pieces.every(({ length }) => length <= size)).toBe(true);
  });

  it('are whole fields for a transport that needs them so', () => {
    const pieces = cut(new Pieces(join(field, field), false), 100);
    expect(pieces.map((piece) => fromBinary(etcd.RangeResponseSchema, piece).kvs.length)).toEqual([1, 1]);
  });
});
