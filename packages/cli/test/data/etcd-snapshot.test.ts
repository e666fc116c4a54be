// @module-tag slow
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS, toUtf8 } from '@hypersync/base';
import type { CreateNodeOptions } from '@hypersync/host';
import { etcdLeaseId, RESERVED_PREFIX, type StoreRequest } from '@hypersync/kv-model';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { startRunning } from '../../../runtime/api/test/running.ts';
import { encodeRevision } from '../../../runtime/etcd-api/src/snapshot/records.ts';
import { deletion, lease, named, put, snapshotOf, type Buckets } from '../../../runtime/etcd-api/test/etcd-database.ts';
import { serveNode } from '../../src/library/host.ts';
import { program } from '../program.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync etcd snapshots '));
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => void vi.restoreAllMocks());

const ALL = { key: new Uint8Array(), end: new Uint8Array() };
const WIDE = 0x694d_7a1b_2c3d_4e5fn;
const MIB = 1024 * 1024;

let files = 0;
async function fileOf(buckets: Buckets, edit = (bytes: Buffer): Buffer => bytes): Promise<string> {
  const file = join(folder, String(files++));
  writeFileSync(file, edit(await snapshotOf(buckets)));
  return file;
}

async function run(...argv: string[]) {
  const { code, out, err } = await program(null, 'snapshot', ...argv, '--output', 'json');
  const json = JSON.parse(out);
  checkOutput(json);
  return { code, json, err };
}

async function startServed(options: Partial<CreateNodeOptions>) {
  const running = await startRunning({ nodes: 1, node: () => options });
  const node = running.nodes[0]!;
  const services = await serveNode(node, { host: running.host, credentials: null, clientAddress: '127.0.0.1:0' });
  await node.readBarrier({ timeoutMs: 20_000 });
  const { store } = node;
  return {
    store,
    restore: (...argv: string[]) => run('restore', ...argv, '--clients', services.clientAddress!),
    write: (key: string) => store.execute({ type: 'put', key: toUtf8(key), value: toUtf8('live') }),
    keys: async () =>
      (await store.execute({ type: 'range', ...ALL, keysOnly: true })).entries.map((entry) =>
        [Buffer.from(entry.key), entry.createRevision, entry.modRevision, entry.version, etcdLeaseId(entry)].join(' '),
      ),
    leases: async () =>
      new Map((await store.execute({ type: 'leases' })).leases.map((one) => [etcdLeaseId(one), one.ttlSeconds])),
    async [Symbol.asyncDispose]() {
      await services.close();
      await running[Symbol.asyncDispose]();
    },
  };
}

const GROWN: Buckets = {
  key: [
    put(2, 'a', 'old'),
    put(3, 'a', 'new', { created: 2, version: 2 }),
    put(4, 'leased', '', { lease: WIDE }),
    put(4, 'orphan', '', { lease: 99n, position: 1 }),
    put(5, 'deleted', ''),
    deletion(6, 'deleted'),
  ],
  lease: [lease(7n, 700), lease(WIDE, 900, 5), lease(-2n, 200)],
  meta: [named('scheduledCompactRev', encodeRevision(5000))],
  auth: [named('authEnabled', '\x01')],
  authUsers: [named('root'), named('shop')],
  authRoles: [named('root')],
  members: [named('8e9e05c52164694d')],
  alarm: [named('full')],
  'plug\x1bin': [],
};
/** The import of an etcd with authentication needs these flags. */
const KEEP = ['--security', 'keep'];
const GROWN_KEYS = ['a 2 3 2 0', `leased 4 4 1 ${WIDE}`, 'orphan 4 4 1 0'];

describe('at the newest feature version', () => {
  let served: Awaited<ReturnType<typeof startServed>>;
  beforeAll(async () => void (served = await startServed({ store: { quotaBytes: 4 * MIB } })));
  afterAll(() => served[Symbol.asyncDispose]());
  beforeEach(async () => {
    await served.store.execute({ type: 'delete', ...ALL, all: true });
  });

  /** Calls `step` before the store gets each chunk of an upload. */
  function beforeChunks(step: (offset: number) => unknown): void {
    const execute = served.store.execute.bind(served.store);
    vi.spyOn(served.store, 'execute').mockImplementation(async (request: StoreRequest, options) => {
      if (request.type === 'restore-chunk') await step(request.offset);
      return execute(request, options);
    });
  }

  it('keeps revisions, versions and leases in a cluster without keys, and says what it leaves out', async () => {
    expect(await served.restore(await fileOf(GROWN))).toMatchObject({ json: { error: { code: 'HS-2947' } } });
    const { json, err } = await served.restore(await fileOf(GROWN), ...KEEP);
    expect(await served.keys()).toEqual(GROWN_KEYS);
    expect(await served.leases()).toEqual(
      new Map([
        [7n, 700],
        [WIDE, 900],
        [-2n, 200],
      ]),
    );
    expect(served.store.status?.revision).toBeGreaterThan(5000);
    expect(json).toMatchObject({ mechanism: 'etcd', entries: 3, revision: 5000, exact: true, security: 'absent' });
    const counts = { history: 3, users: 2, roles: 1, members: 1, alarms: 1, remainingTtls: 1, missingLeases: 1 };
    expect(json.etcd.leftOut).toEqual({ ...counts, buckets: ['plug\\x1bin'] });
    expect(err).toMatch(/history.*2 users and 1 role.*1 member.*1 alarm.*plug\\x1bin.*TTL.*is gone.*access policy/s);
  });

  it('warns that a merge loses the revisions, and that --exact deletes personal data', async () => {
    const file = await fileOf(GROWN);
    await served.write('stays');
    const merged = await served.restore(file, ...KEEP);
    expect(merged).toMatchObject({ json: { exact: false }, err: expect.stringMatching(/revisions .* are lost/) });
    expect((await served.keys()).map((key) => key.split(' ')[0])).toEqual(['a', 'leased', 'orphan', 'stays']);
    expect((await served.restore(file, ...KEEP, '--exact')).err).toMatch(/--exact deletes.*personal data/);
    expect(await served.keys()).toEqual(GROWN_KEYS);
  });

  it('does not delete a key that is written during the import, unless it has --exact', async () => {
    beforeChunks(() => served.write('meanwhile'));
    expect((await served.restore(await fileOf(GROWN), ...KEEP)).err).toContain('Keys were written during the import');
    expect(await served.keys()).toEqual([expect.stringContaining('meanwhile')]);
  });

  it('names every key that it cannot take before it writes, and goes on with --skip-unfit', async () => {
    const longest = 'k'.repeat(LIMITS.storeKeyBytes);
    const file = await fileOf({
      key: [
        put(2, `${longest}!`, ''),
        put(3, Buffer.from(`${RESERVED_PREFIX}\x1b[2J\n\xff"`, 'latin1'), ''),
        put(4, 'huge', Buffer.alloc(LIMITS.storeRequestBytes)),
        put(5, longest, Buffer.alloc(2 * MIB)),
        put(6, `${RESERVED_PREFIX}deleted`, ''),
        deletion(7, `${RESERVED_PREFIX}deleted`),
      ],
    });
    const execute = vi.spyOn(served.store, 'execute');
    const { json, err } = await served.restore(file, '--exact');
    const unfitKeys = [
      { key: 'huge', reason: 'value-too-large' },
      { key: `${RESERVED_PREFIX}\\x1b[2J\\x0a\\xff\\x22`, reason: 'reserved' },
      { key: expect.stringMatching(/^k{200}…k+!$/), reason: 'key-too-long', keyBytes: 4097, modRevision: 2 },
    ];
    expect(json.error).toMatchObject({ code: codes.limitExceeded, details: { unfitKeys } });
    expect(err).toMatch(/"huge".*\\x1b\[2J.*4097 bytes.*--skip-unfit/s);
    expect(execute).not.toHaveBeenCalled();
    expect((await run('verify', file)).json).toMatchObject({ entries: 4, etcd: { unfitKeys } });
    const skipped = await served.restore(file, '--skip-unfit');
    expect(skipped).toMatchObject({
      json: { entries: 1, etcd: { unfitKeys } },
      err: expect.stringContaining('--request-size'),
    });
    expect(await served.keys()).toEqual([`${longest} 5 5 1 0`]);
  });

  it('sends nothing if the quota is too small, the revision too high or the file damaged', async () => {
    const execute = vi.spyOn(served.store, 'execute');
    const large = await fileOf({ key: [put(2, 'a', Buffer.alloc(4 * MIB - 16))] });
    expect((await served.restore(large)).err).toMatch(/HS-2060.*hypersync quota set 6MiB/s);
    const high = await fileOf({ key: [put(LIMITS.savedRevision + 1, 'a', '')] });
    expect((await served.restore(high)).err).toMatch(/HS-1008.*revision/s);
    const cut = await fileOf(GROWN, (bytes) => bytes.subarray(0, 20_000));
    expect((await served.restore(cut, '--exact')).err).toMatch(/HS-2029.*is truncated/s);
    expect(execute).not.toHaveBeenCalled();
  });

  it('continues an interrupted import where it stopped', async () => {
    const file = await fileOf({ key: [2, 3, 4].map((revision) => put(revision, `k${revision}`, Buffer.alloc(MIB))) });
    beforeChunks((offset) => {
      if (offset >= MIB) throw new HyperSyncError(codes.storageFailed, 'The upload breaks off.');
    });
    expect((await served.restore(file)).code).not.toBe(0);
    expect(await served.keys()).toEqual([]);
    vi.restoreAllMocks();
    const offsets: number[] = [];
    beforeChunks((offset) => offsets.push(offset));
    expect(await served.restore(file)).toMatchObject({ code: 0, err: expect.stringContaining('Continuing') });
    expect([Math.min(...offsets), await served.keys()]).toEqual([MIB, ['k2 2 2 1 0', 'k3 3 3 1 0', 'k4 4 4 1 0']]);
  });
});

it('verifies a database without a checksum, and warns of what that cannot show', async () => {
  const { json, err } = await run('verify', await fileOf(GROWN, (bytes) => bytes.subarray(0, -32)));
  expect([json.entries, json.etcd.checksum, err]).toEqual([3, false, expect.stringContaining('has no checksum')]);
});
