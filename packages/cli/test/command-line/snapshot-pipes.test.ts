// @module-tag slow
import { execFileSync } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { put, snapshotOf } from '../../../runtime/etcd-api/test/etcd-database.ts';
import { startKeyed, type KeyedCluster } from '../data/keyed-cluster.ts';

const cwd = mkdtempSync(join(tmpdir(), 'hypersync-pipes-'));
const env = { TMPDIR: mkdtempSync(join(cwd, 'tmp-')) };
let cluster: KeyedCluster;
let saved: Buffer;

const piped = (bytes: Buffer) => ({ env, stdin: () => Readable.from([bytes.subarray(0, 5), bytes.subarray(5)]) });
const color = async (): Promise<string> => (await cluster.run('get color')).out;

beforeAll(async () => {
  execFileSync('mkfifo', ['fifo'], { cwd });
  cluster = await startKeyed(['raft']);
  await cluster.json('put color blue');
  for (const key of ['a', 'b']) await cluster.json(`put ${key} ${'x'.repeat(200_000)}`);
  saved = Buffer.from((await cluster.run('snapshot save -')).out);
});
beforeEach(async () => {
  await cluster.json('put color red');
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  rmSync(cwd, { recursive: true });
});

it('writes only the snapshot to standard output, and verifies it without a copy', async () => {
  const { out, err } = await cluster.run('snapshot save - --output json');
  expect(JSON.parse(err)).toMatchObject({ action: 'save', file: '/dev/stdout' });
  const verified = await cluster.run('snapshot verify -', {
    ...piped(Buffer.from(out)),
    env: { TMPDIR: `${cwd}/absent` },
  });
  expect(verified.out).toContain('/dev/stdin is intact');
  expect(await cluster.run('snapshot save - --exact --output json')).toMatchObject({ code: 64, out: '' });
});

it('restores from standard input through a copy that has no name', async () => {
  const names: string[] = [];
  async function* stdin() {
    yield saved;
    names.push(...readdirSync(env.TMPDIR));
  }
  expect((await cluster.run('snapshot restore -', { env, stdin })).code).toBe(0);
  expect([await color(), names]).toEqual(['blue', []]);
});

it.for([0, 20, 300_000, -10])('changes nothing if the input ends at byte %d', async (end) => {
  const { code } = await cluster.run('snapshot restore - --exact', piped(saved.subarray(0, end)));
  expect([code, await color()]).toEqual([65, 'red']);
});

it('takes a snapshot of etcd only with its checksum', async () => {
  const etcd = await snapshotOf({ key: [put(2, 'color', 'green')] });
  for (const end of [-32, -5000]) {
    const { err } = await cluster.run('snapshot restore -', piped(etcd.subarray(0, end)));
    expect([err, await color()]).toEqual([expect.stringMatching(/HS-2029.*\/dev\/stdin/s), 'red']);
  }
  await cluster.run('snapshot restore -', piped(etcd));
  expect(await color()).toBe('green');
});

it('refuses a terminal on either side', async () => {
  const stdout = { isTTY: true, write: () => expect.unreachable() };
  const stdin = () => Object.assign(Readable.from([]), { isTTY: true });
  for (const action of ['save', 'restore'])
    expect((await cluster.run(`snapshot ${action} -`, { stdout, stdin })).err).toContain('a terminal');
});

it('passes a snapshot through a named pipe', async () => {
  const ends = ['save', 'restore'].map((action) => cluster.run(`snapshot ${action} fifo`, { cwd, env }));
  expect(await Promise.all(ends)).toMatchObject([{ code: 0 }, { code: 0 }]);
});

it.for(['save', 'verify'])('%s can be interrupted while a named pipe has no other end', async (action) => {
  expect((await cluster.run(`snapshot ${action} fifo`, { cwd, interrupted: AbortSignal.timeout(50) })).code).toBe(130);
});

it('fails if the reader closes the pipe', async () => {
  const saving = cluster.run('snapshot save fifo', { cwd });
  await (await open(join(cwd, 'fifo'))).close();
  expect(await saving).toMatchObject({ code: 73, err: expect.stringContaining('closed the pipe') });
  const stdout = new Writable({ write: (_chunk, _encoding, done) => done(new Error('closed')) }).on('error', () => {});
  expect((await cluster.run('snapshot save -', { stdout })).code).toBe(73);
});

it('makes a redirected file private', async () => {
  const file = join(cwd, 'redirected');
  const stdout = { fd: openSync(file, 'w', 0o644), write: () => expect.unreachable() };
  await cluster.run('snapshot save -', { stdout });
  closeSync(stdout.fd);
  expect(statSync(file).mode & 0o777).toBe(0o600);
  expect((await cluster.run('snapshot verify -', piped(readFileSync(file)))).code).toBe(0);
});
