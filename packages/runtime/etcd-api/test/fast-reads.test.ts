import { fromBinary, type MessageInitShape } from '@bufbuild/protobuf';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { StoreReader } from '@hypersync/state';
import { startRunning, type Running } from '../../api/test/running.ts';
import { SegmentLog } from '../../state/src/kv/log/segment-log.ts';
import type { Answer } from '../src/answers/answer.ts';
import { Pieces } from '../src/answers/body.ts';
import { eventOf } from '../src/answers/events.ts';
import { ReturnedEntries, Selection } from '../src/answers/selection.ts';
import type { EntrySource } from '../src/answers/wire.ts';
import { keyValueOf } from '../src/convert.ts';
import * as etcd from '../src/generated/rpc_pb.ts';
import { openEtcdApi, type EtcdApi } from '../src/index.ts';
import { encode } from '../src/methods.ts';
import { GrpcCall } from '../src/transport/grpc-call.ts';
import { bytes, TestClient, text, under } from './client.ts';

describe('the hand-written encoder', () => {
  const number = fc.oneof(fc.nat(200), fc.maxSafeNat());
  const numbers = { createRevision: number, modRevision: number, version: number };
  const content = { key: fc.uint8Array({ minLength: 1 }), value: fc.uint8Array({ maxLength: 300, size: 'max' }) };
  const wideLease = fc.bigInt({ min: -(2n ** 63n), max: -1n }).map(String);
  const entry = fc.oneof(
    fc.record({ ...content, ...numbers, lease: number }),
    fc.record({ ...content, ...numbers, lease: fc.constant(1), wideLease }),
  );

  it('copies entries into pieces of any size as the protobuf library encodes them', async () => {
    const options = fc.record({
      size: fc.integer({ min: 1, max: 1500 }),
      keysOnly: fc.boolean(),
      splits: fc.boolean(),
    });
    const answer = { use: () => {} } as unknown as Answer;
    const property = fc.property(fc.array(entry), options, async (entries, { size, keysOnly, splits }) => {
      const returned = new ReturnedEntries(entries);
      const source: EntrySource = {
        entryAt: (locator) => returned.entryAt(locator),
        readValue: (...part) => returned.readValue(...part),
        viewAt(locator, maxValueBytes) {
          const { key, value } = entries[locator]!;
          const record = Buffer.concat([Buffer.alloc(3), key, value.length > maxValueBytes ? Buffer.of() : value]);
          return { ...returned.entryAt(locator), bytes: record, keyAt: 3, keyLength: key.length };
        },
      };
      const selection = new Selection(answer, source, { keysOnly });
      for (const one of returned.entries) selection.add(one);
      const pieces = new Pieces(await selection.finish(etcd.RangeResponseSchema.field.kvs.number), splits);
      const all: Buffer[] = [];
      while (pieces.left > 0) all.push(pieces.next(size));
      const kvs = entries.map((one) => keyValueOf(keysOnly ? { ...one, value: new Uint8Array() } : one));
      expect(new Uint8Array(Buffer.concat(all))).toEqual(encode(etcd.RangeResponseSchema, { kvs }));
      if (splits) expect(all.filter(({ length }) => length > size)).toEqual([]);
      else expect(all.flatMap((piece) => fromBinary(etcd.RangeResponseSchema, piece).kvs)).toHaveLength(kvs.length);
    });
    await fc.assert(property, { numRuns: 200 });
  });

  it('encodes an event like the protobuf library, and only once', async () => {
    const property = fc.property(
      entry,
      fc.option(entry, { nil: undefined }),
      fc.boolean(),
      (put, previous, deletes) => {
        const changed = deletes ? { ...put, value: new Uint8Array() } : put;
        const change = { type: deletes ? 'delete' : 'put', entry: changed, ...(previous && { previous }) } as const;
        const event: MessageInitShape<typeof etcd.EventSchema> = {
          type: deletes ? 1 : 0,
          kv: keyValueOf(changed),
          ...(previous && { prevKv: keyValueOf(previous) }),
        };
        expect(new Uint8Array(eventOf(change))).toEqual(encode(etcd.WatchResponseSchema, { events: [event] }));
        expect(eventOf(change)).toBe(eventOf(change));
      },
    );
    await fc.assert(property, { numRuns: 200 });
  });
});

describe('a node', () => {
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

  it('answers for one key as it does for the range of only that key', async () => {
    const { id: lease } = await client.grant({ id: -7n, ttl: 60n });
    const first = (await client.put({ key: bytes('changed'), value: bytes('old') })).header!.revision;
    await client.put({ key: bytes('changed'), value: bytes('new'), lease });
    await client.put({ key: bytes('empty') });
    await client.put({ key: bytes('large'), value: Buffer.alloc(20_000, 1) });
    const variants: MessageInitShape<typeof etcd.RangeRequestSchema>[] = [
      {},
      { keysOnly: true },
      { countOnly: true },
      { revision: first },
      { minModRevision: first + 2n },
      { limit: 1n, sortTarget: etcd.RangeRequest_SortTarget.VALUE, keysOnly: true },
    ];
    for (const name of ['changed', 'empty', 'large', 'missing']) {
      for (const variant of variants) {
        const request = { ...variant, key: bytes(name) };
        const [single, ranged] = await Promise.all([
          client.range(request),
          client.range({ ...request, rangeEnd: bytes(`${name}\0`) }),
        ]);
        expect(single).toEqual(ranged);
      }
    }
  });

  it('scans only the keys of a page, and counts the rest at the revision of the list', async () => {
    const puts = Array.from({ length: 128 }, (_, at) => ({ key: bytes(`paged/${100 + at}`) }));
    const { header } = await client.txn({ success: puts.map((value) => ({ request: { case: 'requestPut', value } })) });
    await client.put({ key: bytes('paged/later') });
    const added = vi.spyOn(Selection.prototype, 'add');
    const scans = vi.spyOn(StoreReader.prototype, 'scan');
    onTestFinished(() => void vi.restoreAllMocks());
    const page = await client.range({
      ...under('paged'),
      key: bytes('paged/110'),
      limit: 5n,
      revision: header!.revision,
    });
    expect([page.kvs.length, page.more, page.count]).toEqual([5, true, 118n]);
    expect((await client.range({ ...under('paged'), countOnly: true })).count).toBe(129n);
    expect(added).toHaveBeenCalledTimes(6);
    expect(scans.mock.calls.map(([, , , limit]) => limit)).toEqual([6]);
  });

  it('answers the requests of a watch stream in order, although the watches start together', async () => {
    const { call, received } = await client.watch();
    const create = (value: MessageInitShape<typeof etcd.WatchCreateRequestSchema>): void =>
      void call.write({ requestUnion: { case: 'createRequest', value } });
    create({ key: bytes('a'), watchId: 1n });
    create({ key: bytes('a'), watchId: 1n });
    create({ key: bytes('b'), watchId: 2n });
    call.write({ requestUnion: { case: 'cancelRequest', value: { watchId: 2n } } });
    create({ key: bytes('c'), watchId: 2n });
    await expect.poll(() => received.length).toBe(5);
    expect(received.map(({ watchId, created, canceled }) => [watchId, created, canceled])).toEqual([
      [1n, true, false],
      [-1n, true, true],
      [2n, true, false],
      [2n, false, true],
      [2n, true, false],
    ]);
    call.cancel();
  });

  it('reads and writes an event once for all watches of a stream, and gives each what it has asked for', async () => {
    const key = bytes('shared/key');
    await client.put({ key, value: bytes('0') });
    const kinds = [
      { key },
      { ...under('shared'), prevKv: true },
      { key, filters: [etcd.WatchCreateRequest_FilterType.NOPUT] },
    ];
    const { call, received } = await client.watch(...Array.from({ length: 90 }, (_, at) => kinds[at % 3]!));
    // The answer shows that every watch is up to date.
    call.write({ requestUnion: { case: 'progressRequest', value: {} } });
    await expect.poll(() => received.length).toBe(91);
    const reads = vi.spyOn(SegmentLog.prototype, 'readRecordBytes');
    onTestFinished(() => void vi.restoreAllMocks());
    const writes = vi.spyOn(GrpcCall.prototype, 'sendPiece');
    await client.put({ key, value: bytes('1') });
    const events = (): string[] =>
      received.flatMap((one) =>
        one.events.map(({ kv, prevKv }) => `${one.watchId % 3n} ${text(prevKv?.value)}>${text(kv?.value)}`),
      );
    await expect.poll(() => events().length).toBe(60);
    expect(new Set(events())).toEqual(new Set(['0 >1', '1 0>1']));
    expect(reads).toHaveBeenCalledTimes(2);
    expect(writes.mock.calls.length).toBeLessThan(5);
    call.cancel();
  });
});
