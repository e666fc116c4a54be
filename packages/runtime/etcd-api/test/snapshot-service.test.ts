// @module-tag slow
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readlinkSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { status } from '@grpc/grpc-js';
import { codes, HyperSyncError, sha256Hex } from '@hypersync/base';
import type { AuditedAct, AuditLog, Node } from '@hypersync/host';
import { RESERVED_PREFIX } from '@hypersync/kv-model';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { startRunning, type Running } from '../../api/test/running.ts';
import * as etcd from '../src/generated/rpc_pb.ts';
import { openEtcdApi } from '../src/index.ts';
import { EtcdSnapshotFile } from '../src/snapshot/index.ts';
import { Spool } from '../src/snapshot/spool.ts';
import { bytes, TestClient, text } from './client.ts';
import { collect } from './etcd-database.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcd-spool-'));
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => void vi.restoreAllMocks());
const { signal } = new AbortController();

/** The number of files without a name that this process has open in the folder. */
function openSpools(): number {
  const targets = readdirSync('/proc/self/fd', { withFileTypes: true }).map(({ parentPath, name }) => {
    try {
      return readlinkSync(join(parentPath, name));
    } catch {
      return 'closed meanwhile';
    }
  });
  return targets.filter((target) => target.startsWith(folder) && target.endsWith('(deleted)')).length;
}

async function fileHandlePrototype(): Promise<Awaited<ReturnType<typeof open>>> {
  await using handle = await open(folder, 'r');
  return Object.getPrototypeOf(handle);
}

describe('the spool', () => {
  it('sorts records of any size across runs, and keeps the order within a revision', async () => {
    const records = Array.from({ length: 2000 }, (_, i) => ({
      revision: (i * 7919) % 97,
      bytes: Buffer.from(String(i).repeat(i % 500 === 1 ? 100_000 : i % 7)),
    }));
    await using spool = await Spool.create(folder, 0, 4000);
    await spool.add(records);
    await spool.flush();
    const describeAll = (all: readonly { revision: number; bytes: Uint8Array }[]): string[] =>
      all.map((record) => `${record.revision} ${text(record.bytes)}`);
    const expected = describeAll(records.toSorted((a, b) => a.revision - b.revision));
    expect(describeAll(await collect(spool.sorted(signal)))).toEqual(expected);
  });

  it('has no name, and removes the empty file of a process that was killed', async () => {
    writeFileSync(join(folder, 'etcd-snapshot-spool-earlier'), '');
    await using _spool = await Spool.create(folder, 0);
    expect(readdirSync(folder)).toEqual([]);
  });

  it('does not fill the disk', async () => {
    const { blocks, bsize } = statfsSync(folder);
    await expect(Spool.create(folder, blocks * bsize)).rejects.toMatchObject({ code: codes.noSpace });
  });

  it('passes on nothing that the disk has changed', async () => {
    await using spool = await Spool.create(folder, 0);
    const prototype = await fileHandlePrototype();
    const { writeFile } = prototype;
    vi.spyOn(prototype, 'writeFile').mockImplementation(function (this: unknown, data) {
      return writeFile.call(this, (data as Buffer).fill('b', 16));
    });
    await spool.add([{ revision: 1, bytes: bytes('aaaa') }]);
    await spool.flush();
    await expect(collect(spool.sorted(signal))).rejects.toMatchObject({ code: codes.diskError });
  });
});

describe('Snapshot', () => {
  const KEYS = 600;
  const WIDE_LEASE = 0x694d_7a1b_2c3d_4e5fn;
  const acts: AuditedAct[] = [];
  const record = vi.fn(async (act: AuditedAct) => void acts.push(act));
  let running: Running;
  let node: Node;
  let api: Awaited<ReturnType<typeof openEtcdApi>>;

  function connect(role = 'admin'): TestClient {
    const client = new TestClient(api.address, { token: role });
    onTestFinished(() => client[Symbol.dispose]());
    return client;
  }

  function start(role?: string) {
    const stream = connect(role).stream(
      '/etcdserverpb.Maintenance/Snapshot',
      etcd.SnapshotRequestSchema,
      etcd.SnapshotResponseSchema,
    );
    stream.call.end({});
    return stream;
  }

  async function save() {
    const { call, received } = start();
    await once(call, 'end');
    const [path, snapshot] = [join(folder, 'saved.db'), Buffer.concat(received.map(({ blob }) => blob))];
    writeFileSync(path, snapshot);
    await using file = await EtcdSnapshotFile.open(path, signal);
    rmSync(path);
    return { ...file.facts, snapshot, keys: await collect(file.keys()) };
  }

  beforeAll(async () => {
    running = await startRunning({ nodes: 1 });
    node = running.nodes[0]!;
    const tokens = (['write', 'admin'] as const).map((role) => ({ name: role, role, sha256: sha256Hex(bytes(role)) }));
    const audit = { record, note: () => {} } as unknown as AuditLog;
    api = await openEtcdApi({ node, listen: '127.0.0.1:0', insecure: true, tokens, audit, spoolDirectory: folder });
    await node.readBarrier({ timeoutMs: 20_000 });
  });
  afterAll(async () => {
    await api.close();
    await running[Symbol.asyncDispose]();
  });

  it('of an empty store is at a revision that etcd can start from', async () => {
    expect(await save()).toMatchObject({ hasChecksum: true, revision: 1, keys: [], leases: [] });
  });

  it('has all keys and leases, and neither reserved keys nor the leases of backups and restores', async () => {
    const client = connect();
    await client.grant({ id: WIDE_LEASE, ttl: 900n });
    await client.grant({ id: 5n, ttl: 800n });
    await client.put({ key: bytes('leased'), lease: WIDE_LEASE });
    for (let first = 0; first < KEYS; first += 50) {
      const puts = Array.from({ length: 50 }, (_, i) => ({ key: bytes(`k${first + i}`), value: Buffer.alloc(15_000) }));
      const success = puts.map((one) => ({ type: 'put', ...one }) as const);
      await node.store.execute({ type: 'txn', compare: [], success, failure: [] });
    }
    await node.store.execute({ type: 'put', key: bytes(`${RESERVED_PREFIX}0a`), value: bytes('personal') });
    await node.store.execute({ type: 'restore-begin', id: 9, exact: true, revision: 0 });
    const { keys, leases, revision, snapshot } = await save();
    await node.store.execute({ type: 'revoke', lease: 9 });
    const { kvs, header } = await client.range({ key: Buffer.of(0), rangeEnd: Buffer.of(0), keysOnly: true });
    const describeKey = (kv: (typeof keys | typeof kvs)[number]): string =>
      [text(kv.key), kv.createRevision, kv.modRevision, kv.version, kv.lease].join();
    expect(keys.map(describeKey).sort()).toEqual(kvs.map(describeKey).sort());
    expect([BigInt(revision), snapshot.includes('personal')]).toEqual([header?.revision, false]);
    expect(leases).toMatchObject([
      { id: WIDE_LEASE, ttlSeconds: 900 },
      { id: 5n, ttlSeconds: 800 },
    ]);
    expect(acts.at(-1)).toEqual({
      by: 'admin',
      event: 'snapshot.taken',
      facts: { epoch: node.epoch.number, revision },
    });
  });

  it('is of one revision in spite of writes and a compaction, and then lets the history go', async () => {
    const before = await save();
    record.mockImplementationOnce(async () => {
      await node.store.execute({ type: 'put', key: bytes('k1'), value: bytes('later') });
      const { revision } = await node.store.execute({ type: 'delete', key: bytes('k99') });
      await node.store.execute({ type: 'compact', revision });
    });
    expect((await save()).sha256).toBe(before.sha256);
    expect(node.store.status?.leases).toBe(2);
  });

  it('needs the admin role, and an entry in the audit log', async () => {
    expect(await start('write').failure).toMatchObject({ code: status.PERMISSION_DENIED });
    record.mockRejectedValueOnce(new HyperSyncError(codes.auditUnavailable, 'The audit log is full.'));
    const { failure, received } = start();
    expect([(await failure).details, received]).toEqual([expect.stringContaining('audit log is full'), []]);
  });

  it('reports a full disk, and leaves neither its file nor its lease', async () => {
    const full = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' });
    vi.spyOn(await fileHandlePrototype(), 'writeFile').mockRejectedValueOnce(full);
    expect((await start().failure).details).toContain(codes.noSpace);
    expect([openSpools(), node.store.status?.leases]).toEqual([0, 2]);
  });

  it('waits for clients that do not read, two at a time, and goes on with the next when they cancel', async () => {
    const stalled = [start(), start()];
    for (const { call } of stalled) call.pause();
    await expect.poll(() => stalled.every(({ call }) => call.readableLength > 0)).toBe(true);
    const [started, next] = [acts.length, save()];
    await expect.poll(() => api.metrics()).toMatch(/open_calls\{method="[^"]*Snapshot"\} 3/);
    await node.store.execute({ type: 'keep-alive', lease: 5 });
    expect([openSpools(), acts.length]).toEqual([2, started]);
    for (const { call } of stalled) call.cancel();
    expect((await next).keys).toHaveLength(KEYS);
    await expect.poll(openSpools).toBe(0);
  });
});
