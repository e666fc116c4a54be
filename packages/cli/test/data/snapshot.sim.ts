import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import { startBackup, type Node } from '@hypersync/host';
import { encodeSavedEntry, type RestoreChunkRequest } from '@hypersync/network';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import { FOUR_NODES, inServedCluster, type ServedCluster } from '../../../../test/world/served-cluster.ts';
import { tokenFor } from '../../../runtime/api/test/running.ts';
import { shareCluster } from '../../../runtime/api/test/simulated.ts';
import { localState } from '../../../runtime/host/src/service/local-store.ts';
import { serveNode } from '../../src/library/host.ts';
import { Upload } from '../../src/snapshot/upload.ts';
import { program } from '../program.ts';
import { targetOf, writeUnversioned } from './snapshot-files.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync snapshots '));
afterAll(() => rmSync(folder, { recursive: true }));
let files = 0;
const newPath = (): string => join(folder, String(files++));
const unversionedFile = (values: Record<string, string>): string => writeUnversioned(newPath(), values);
const ONE_NODE = { mechanisms: ['raft'], nodes: ['n1'] };
const ALL = { key: new Uint8Array(), end: new Uint8Array() };

function servedBy({ world, members: [{ node, api, clientAddress, configuration }] }: ServedCluster) {
  return {
    node,
    host: world.installed.host,
    auditDir: join(dirname(configuration), 'data', 'audit'),
    snapshot: (...argv: string[]) => program(null, 'snapshot', ...argv, ...targetOf(argv[0]!, api, clientAddress)),
    entries: async () => (await node.store.execute({ type: 'range', ...ALL })).entries,
  };
}

const many = (count: number, bytes: number): Record<string, string> =>
  Object.fromEntries(Array.from({ length: count }, (_, i) => [`k${i}`, 'x'.repeat(bytes)]));

const valueOf = async (node: Node, key: string): Promise<string> =>
  Buffer.concat((await node.read(key)).values).toString();

describe('with the built-in store', () => {
  let served: ReturnType<typeof servedBy>;
  shareCluster(
    { mechanisms: ['raft'], store: { quotaBytes: 1_000_000, historyRevisions: 2 }, audited: true },
    async (cluster) => {
      served = servedBy(cluster);
      expect(await served.snapshot('restore', unversionedFile(many(600, 1000)))).toMatchObject({ code: 0, err: '' });
    },
  );

  const write = async (...values: string[]): Promise<void> => {
    for (const value of values) await served.node.propose({ key: 'k599', value });
  };
  const leases = async () => (await served.node.store.execute({ type: 'leases' })).leases;

  /** Leaves a partial file as an interrupted run does: with the header, 255 keys and a part of a line. */
  async function interruptedSave(edit = (text: string): string => text): Promise<string> {
    const file = newPath();
    const lines: string[] = [];
    for await (const part of (await startBackup(served.node, 'earlier')).text)
      if (lines.push(...part.split(/(?<=\n)/)) > 256) break;
    writeFileSync(`${file}.partial`, edit(lines.slice(0, 257).join('').slice(0, -100)));
    return file;
  }

  it('reproduces keys, revisions and leases with --exact, and otherwise merges', async () => {
    const { node, snapshot, entries } = served;
    for (const lease of [7, 8]) await node.store.execute({ type: 'grant', lease, ttlSeconds: 100 * lease });
    await node.store.execute({ type: 'put', key: Uint8Array.of(0xff, 0), value: toUtf8('binary'), lease: 7 });
    await write('one', 'two');
    const [file, saved] = [newPath(), await entries()];
    expect(await snapshot('save', file)).toMatchObject({ code: 0, out: expect.stringContaining('601 keys') });
    for (const lease of [7, 8]) await node.store.execute({ type: 'revoke', lease });
    await node.propose({ key: 'newer', value: 'stays' });
    await write('three');
    expect(JSON.parse((await snapshot('restore', file, '--output', 'json')).out)).toMatchObject({ atomic: true });
    expect([await valueOf(node, 'k599'), await valueOf(node, 'newer')]).toEqual(['two', 'stays']);
    expect(await snapshot('restore', file, '--exact')).toMatchObject({ code: 0 });
    expect(await entries()).toEqual(saved);
    expect((await leases()).map(({ lease, ttlSeconds }) => [lease, ttlSeconds])).toEqual([
      [7, 700],
      [8, 800],
    ]);
    const audit = () => readFileSync(join(served.auditDir, readdirSync(served.auditDir)[0]!), 'utf8');
    await eventually(() => expect(audit()).toMatch(/snapshot\.taken[^]*restore\.asked[^]*restore\.done/));
  });

  it('restores nothing if the file does not fit into the quota', async () => {
    const before = await served.entries();
    const { code, err } = await served.snapshot('restore', unversionedFile(many(3000, 1000)));
    expect([code === 0, err]).toEqual([false, expect.stringMatching(/HS-2060[^]*Nothing was restored/)]);
    expect(await served.entries()).toEqual(before);
  });

  it('lets a writer merge key by key, but not replace the state', async () => {
    const options = { host: served.host, credentials: null, clientAddress: '127.0.0.1:0', tokens: [tokenFor('write')] };
    const [services, token] = [await serveNode(served.node, options), newPath()];
    writeFileSync(token, 'secret-write', { mode: 0o600 });
    const long = 'k'.repeat(4096);
    const argv = ['snapshot', 'restore', unversionedFile({ k599: 'merged', [long]: 'too' }), '--token-file', token];
    const restore = (...flags: string[]) => program(null, ...argv, '--clients', services.clientAddress!, ...flags);
    expect((await restore('--exact')).err).toContain('HS-2211');
    expect(await restore()).toMatchObject({ code: 0, err: expect.stringMatching(/needs the admin role.*not atomic/s) });
    expect(await valueOf(served.node, 'k599')).toBe('merged');
    expect(await valueOf(served.node, long)).toBe('too');
    await served.node.propose({ key: long, value: null });
    await services.close();
  });

  it('continues an interrupted backup at its revision, in spite of automatic compaction', async () => {
    await write('saved');
    const [held, file] = [(await leases()).length, await interruptedSave()];
    await write('1', '2', '3', '4');
    expect(await served.snapshot('save', file)).toMatchObject({
      err: expect.stringContaining('after 255 keys'),
      out: expect.stringContaining('as of earlier'),
    });
    expect([existsSync(`${file}.partial`), (await leases()).length]).toEqual([false, held]);
    await served.snapshot('restore', file);
    expect(await valueOf(served.node, 'k599')).toBe('saved');
  });

  it.each([
    ['was damaged', (text: string) => text.replace('eHh4', 'eHh5')],
    ['has a compacted revision', (text: string) => text.replace(/"revision":\d+/, '"revision":1')],
    ['is not a snapshot', () => 'other\n'],
  ])('starts again if the partial file %s', async (_case, edit) => {
    const file = await interruptedSave(edit);
    expect(await served.snapshot('save', file)).toMatchObject({
      code: 0,
      err: expect.stringContaining('starts again'),
    });
    expect(readFileSync(file, 'utf8')).not.toMatch(/earlier|eHh5/);
  });

  it('replaces only an earlier snapshot of its cluster, and never a key backup or a directory', async () => {
    const file = newPath();
    await served.snapshot('save', file);
    const own = readFileSync(file, 'utf8');
    for (const content of [own, own.slice(0, 60), '']) {
      writeFileSync(file, content);
      expect(await served.snapshot('save', file)).toMatchObject({ code: 0, err: '' });
    }
    for (const [content, reason] of [
      ['consensus: {}\n', 'is not a snapshot'],
      [own.replace('"cluster":"', '$&0'), 'another cluster'],
      [own.replace('"index":', '$&9999'), 'later state'],
      [own.replace('"at":', '"partial":true,$&'), 'migration'],
    ] as const) {
      writeFileSync(file, content);
      expect(await served.snapshot('save', file)).toMatchObject({ code: 64, err: expect.stringContaining(reason) });
      expect([readFileSync(file, 'utf8') === content, existsSync(`${file}.partial`)]).toEqual([true, false]);
    }
    expect(await served.snapshot('save', file, '--force')).toMatchObject({ code: 0 });

    const unnamed = readFileSync(writeUnversioned(file, { a: '1' }));
    const [, copy = ''] = /kept as (.+)\. Delete/.exec((await served.snapshot('save', file)).err) ?? [];
    expect(readFileSync(copy)).toEqual(unnamed);
    writeFileSync(file, 'hypersync data key backup 1\n');
    expect((await served.snapshot('save', file)).err).toContain('is a backup of the data keys');
    expect((await served.snapshot('save', folder)).err).toContain('is not a regular file');
  });

  it('does not present an old partial file as a new backup', async () => {
    const file = await interruptedSave();
    utimesSync(`${file}.partial`, 1, 1);
    expect((await served.snapshot('save', file)).out).toMatch(/was saved: 601 keys as of \d/);
  });

  it('continues an interrupted upload, and rewinds when chunks overtake each other', async () => {
    const { store } = served.node;
    const unversioned = { createRevision: 0, modRevision: 0, version: 0, lease: 0, ttlSeconds: 0 };
    const parts = ['a', 'b', 'c'].map((key) =>
      encodeSavedEntry({ key: toUtf8(key), value: Buffer.alloc(300_000, key), ...unversioned }),
    );
    const begin = async () => (await store.execute({ type: 'restore-begin', id: 9, exact: true, revision: 0 })).offset;
    await begin();
    await store.execute({ type: 'restore-chunk', id: 9, offset: 0, bytes: parts[0]!.subarray(0, 1234) });
    const sent: number[] = [];
    const execute = async (request: RestoreChunkRequest) => {
      if (sent.push(request.offset) === 1) await store.execute({ type: 'keep-alive', lease: 9 });
      return store.execute(request);
    };
    const upload = new Upload({ execute } as Pick<Client, 'execute'>, 9, await begin());
    const length = await upload.send(ReadableStream.from(parts));
    expect([Math.min(...sent), sent.length > new Set(sent).size]).toEqual([1234, true]);
    expect(await valueOf(served.node, 'a')).toBe('');
    expect(await store.execute({ type: 'restore-commit', id: 9, length })).toMatchObject({ keys: 3 });
    expect(await valueOf(served.node, 'c')).toBe('c'.repeat(300_000));
  });
});

it('an empty state neither replaces a backup nor is restored without --force', () =>
  inServedCluster(ONE_NODE, async (cluster) => {
    const { snapshot } = servedBy(cluster);
    expect((await snapshot('save', unversionedFile({ a: '1' }))).err).toContain('the cluster has none');
    const empty = unversionedFile({});
    expect(await snapshot('restore', empty, '--exact')).toMatchObject({ code: 78 });
    expect(await snapshot('restore', empty, '--exact', '--force')).toMatchObject({ code: 0 });
  }));

it('a backup fails if the store does in the middle of it, and leaves no file that verifies', () =>
  inServedCluster(ONE_NODE, async (cluster) => {
    const served = servedBy(cluster);
    await Promise.all(Object.entries(many(600, 10)).map(([key, value]) => served.node.propose({ key, value })));
    const { keyspace } = localState(served.node);
    const recordAt = keyspace.recordAt.bind(keyspace);
    let reads = 0;
    vi.spyOn(keyspace, 'recordAt').mockImplementation((locator) => {
      if (++reads > 550) throw new HyperSyncError(codes.storageCorrupt, 'A segment is corrupt.');
      return recordAt(locator);
    });
    const file = newPath();
    expect((await served.snapshot('save', file)).code).not.toBe(0);
    expect([reads > 550, existsSync(file)]).toEqual([true, false]);
    expect((await served.snapshot('verify', `${file}.partial`)).err).toContain('is truncated');
    vi.restoreAllMocks();
    expect((await served.snapshot('save', file)).code).toBe(0);
    expect((await served.snapshot('verify', file)).out).toContain('600 keys');
  }));

it('a restore stays below the value limit of the mechanism', () =>
  inServedCluster({ mechanisms: ['pbft'], nodes: FOUR_NODES, config: { maxValueBytes: 4096 } }, async (cluster) => {
    const [member] = cluster.members;
    writeUnversioned(join(cluster.folder, 'backup'), many(50, 1000));
    expect(await member.run('snapshot restore backup')).toMatchObject({ code: 0, stderr: '' });
    expect(await member.keys()).toHaveLength(50);
  }));
