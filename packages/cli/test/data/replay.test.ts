import { generateKeyPairSync } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createNode } from '@hypersync/host';
import { freePort } from '@hypersync/network';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { decodeChunks, encodeChunk } from '../../../runtime/host/src/replay/record-format.ts';
import { SEQUENCER } from '../../../runtime/host/test/fixture-host.ts';
import { sandboxedHost } from '../../../runtime/host/test/sandboxed-host.ts';
import { checkOutput } from '../../../delivery/manifest/src/output-schemas.ts';
import { program, programWith } from '../program.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync replay '));
const [dataDir, file] = [join(folder, 'data'), join(folder, 'a.record')];
const host = sandboxedHost();
const replay = (...args: string[]) => program(host, 'replay', ...args);
let saved: Awaited<ReturnType<typeof program>>;

beforeAll(async () => {
  const bindAddress = `127.0.0.1:${await freePort()}`;
  const options = { nodeId: 'a', bindAddress, peers: [], mechanism: 'sequencer', dataDir, credentials: null };
  const signingKey = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' });
  const node = await createNode({ ...options, signingKey, host: await host, record: true }).start();
  await node.propose({ key: 'before', value: 'the fault' });
  await node.restart();
  await node.propose({ key: 'after', value: 'it' });
  await node.stop({ drainMs: 0 });
  saved = await program(null, 'replay', '--save', file, dataDir, '--output', 'json');
});
afterAll(() => rmSync(folder, { recursive: true }));

it('saves a recording without an installation, readable only by its owner, and never overwrites a file', async () => {
  const told: unknown = JSON.parse(saved.out);
  checkOutput(told);
  const { size, mode } = statSync(file);
  expect(told).toMatchObject({ file, bytes: size, plugin: 'sequencer', incarnations: [1, 2] });
  expect(mode & 0o777).toBe(0o600);
  expect([(await replay('--save', file, dataDir)).code, statSync(file).size]).toEqual([73, size]);
  expect((await replay('--save', join(folder, 'again'), dataDir)).out).toContain('NOT redacted');
  expect((await replay('--save', join(folder, 'two'), dataDir, dataDir)).code).toBe(64);
});

it('replays a saved file like the data directory, including earlier runs', async () => {
  const [ofFolder, last, first] = [await replay(dataDir), await replay(file), await replay(file, '--incarnation', '1')];
  expect([last.code, last.out]).toEqual([0, ofFolder.out]);
  expect(last.out).toContain('decides {"index":2}');
  expect(first.out).toContain('decides {"index":1}');
  expect(first.out).not.toContain('decides {"index":2}');
  expect(first.err).toMatch(/runs 1 to 2. Replaying run 1:\n[1-9]\d* results match the recording, 0 differ/);
});

it('does not report an interrupted replay as a success', async () => {
  expect((await programWith({ interrupted: AbortSignal.abort() }, host, 'replay', file)).code).toBe(130);
});

it('does not report a recording without calls as a success', async () => {
  const headOnly = join(folder, 'head only');
  cpSync(dataDir, headOnly, { recursive: true });
  const path = join(headOnly, 'epochs/1/record/000002-000001.record');
  const [head] = decodeChunks(readFileSync(path));
  writeFileSync(path, encodeChunk(head!));
  expect(await replay(headOnly)).toMatchObject({ code: 64, err: expect.stringContaining('no result') });
});

it('refuses a plugin build other than the recorded one', async () => {
  const other = sandboxedHost([{ ...SEQUENCER, source: `${SEQUENCER.source}\n` }]);
  expect(await program(other, 'replay', file)).toMatchObject({
    code: 65,
    out: '',
    err: expect.stringContaining('is a different build'),
  });
});

it.each([
  ['is truncated or corrupt: only 1 of 2', (bytes: Buffer) => bytes.subarray(0, -1)],
  [
    'is truncated or corrupt: only 0 of 2',
    (bytes: Buffer) => Buffer.from(bytes.toString('latin1').replace('before', 'BEFORE'), 'latin1'),
  ],
  ['is not a saved recording', () => Buffer.from('{ "a": "support bundle" }')],
  ['is not a saved recording', () => Buffer.alloc(64)],
])('refuses a file that %s', async (words, change) => {
  const changed = join(folder, 'changed');
  writeFileSync(changed, change(readFileSync(file)));
  expect(await replay(changed)).toMatchObject({ code: 65, out: '', err: expect.stringContaining(words) });
});

it('rejects malformed content with valid checksums, and saves nothing if nothing was recorded', async () => {
  const forged = join(folder, 'forged');
  cpSync(dataDir, forged, { recursive: true });
  writeFileSync(join(forged, 'epochs/1/record/000002-000001.record'), encodeChunk(Buffer.of(0, 99, 200)), {
    flag: 'a',
  });
  expect(await replay(forged)).toMatchObject({ code: 65, err: expect.stringMatching(/HS-2028[^]*malformed/) });
  const [empty, nothing] = [join(folder, 'empty'), join(folder, 'nothing')];
  mkdirSync(empty);
  expect([(await replay('--save', nothing, empty)).code, existsSync(nothing)]).toEqual([65, false]);
});
