// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes, LIMITS, systemClock, toUtf8 } from '@hypersync/base';
import type { Node } from '@hypersync/host';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startRunning, tokenFor } from '../../../runtime/api/test/running.ts';
import { serveNode } from '../../src/library/host.ts';
import { program, programWith } from '../program.ts';
import { targetOf, writeUnversioned } from './snapshot-files.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync snapshots '));
afterAll(() => rmSync(folder, { recursive: true }));
let files = 0;
const newPath = (): string => join(folder, String(files++));
const unversionedFile = (values: Record<string, string>): string => writeUnversioned(newPath(), values);
const ALL = { key: new Uint8Array(), end: new Uint8Array() };

async function startServed() {
  const running = await startRunning({ nodes: 1 });
  const [node, auditDir] = [running.nodes[0]!, newPath()];
  const addresses = { clientAddress: '127.0.0.1:0', apiAddress: '127.0.0.1:0' };
  const services = await serveNode(node, { host: running.host, credentials: null, auditDir, ...addresses });
  await node.readBarrier({ timeoutMs: 20_000 });
  const target = ['--api', services.apiUrl!, '--clients', services.clientAddress!];
  return {
    node,
    host: running.host,
    target,
    snapshot: (...argv: string[]) =>
      program(null, 'snapshot', ...argv, ...targetOf(argv[0]!, services.apiUrl!, services.clientAddress!)),
    entries: async () => (await node.store.execute({ type: 'range', ...ALL })).entries,
    async [Symbol.asyncDispose]() {
      await services.close();
      await running[Symbol.asyncDispose]();
    },
  };
}

describe.each(['verify', 'restore'])('snapshot %s', (action) => {
  async function errorFor(content: string | Uint8Array): Promise<string> {
    const file = newPath();
    writeFileSync(file, content);
    return (await program(null, 'snapshot', action, file)).err;
  }

  it('says that a file is truncated, wherever it was cut', async () => {
    const bytes = readFileSync(unversionedFile({ clé: 'value' }));
    const lengths = Array.from({ length: Math.floor(bytes.length / 7) }, (_, i) => 7 * i);
    for (const length of [...lengths, bytes.indexOf('é') + 1, bytes.length - 2])
      expect(await errorFor(bytes.subarray(0, length)), `${length} bytes`).toMatch(/HS-2029.*is truncated/s);
  });

  it('names a damaged line', async () => {
    const text = readFileSync(unversionedFile({ a: '1', b: '2' }), 'utf8');
    expect(await errorFor(text.replace('"b"', '\0\0\0'))).toMatch(/HS-2029.*damaged in line 3/s);
  });

  it.each([
    ['a key backup', () => 'hypersync data key backup 1\n{}\n', /HS-2029.*backup of the data keys.*keys restore/s],
    ['text', () => 'consensus:\n  node_id: n1\n', /HS-2029.*is not a snapshot/s],
    ['other JSON', () => '{\n  "periods": []\n}\n', /HS-2029.*is not a snapshot/s],
    ['binary data without lines', () => Buffer.alloc(LIMITS.answerBytes + 1, 0xfe), /HS-2029.*is not a snapshot/s],
  ])('recognizes %s', async (_case, content, expected) => {
    expect(await errorFor(content())).toMatch(expected);
  });
});

it('a rebuilt cluster passes the revisions of the old one and of an earlier rebuild, and refuses their watches', async () => {
  const write = async ({ store }: Node): Promise<number> =>
    (await store.execute({ type: 'put', key: toUtf8('k'), value: toUtf8('v') })).revision;
  const file = newPath();
  await using old = await startServed();
  await write(old.node);
  await old.snapshot('save', file);
  let issued = Math.max(...(await Promise.all(Array.from({ length: 20 }, () => write(old.node)))));
  for (const source of [[file], [file, '--exact'], [unversionedFile({ k: 'v' })]]) {
    await using rebuilt = await startServed();
    const restored = await programWith(
      { clock: systemClock },
      null,
      'snapshot',
      'restore',
      ...source,
      ...rebuilt.target,
    );
    expect(restored.code).toBe(0);
    const resumed = rebuilt.node.store.watch({ ...ALL, revision: issued + 1 });
    await expect(resumed.next()).rejects.toMatchObject({ code: codes.revisionCompacted });
    const revision = await write(rebuilt.node);
    expect(revision).toBeGreaterThan(issued);
    issued = revision;
  }
});

describe('a restore with only the write role', () => {
  const write = async ({ store }: Node): Promise<number> =>
    (await store.execute({ type: 'put', key: toUtf8('k'), value: toUtf8('v') })).revision;
  const file = newPath();
  let issued = 0;

  beforeAll(async () => {
    await using old = await startServed();
    await write(old.node);
    await old.snapshot('save', file);
    issued = Math.max(...(await Promise.all(Array.from({ length: 20 }, () => write(old.node)))));
  });

  async function restoreAs(role: 'read' | 'write', { node, host }: Awaited<ReturnType<typeof startServed>>) {
    const options = { host, credentials: null, clientAddress: '127.0.0.1:0', tokens: [tokenFor(role)] };
    const [services, token] = [await serveNode(node, options), newPath()];
    writeFileSync(token, `secret-${role}`, { mode: 0o600 });
    const target = ['--token-file', token, '--clients', services.clientAddress!];
    const result = await programWith({ clock: systemClock }, null, 'snapshot', 'restore', file, ...target);
    await services.close();
    return result;
  }

  it('passes the revisions of the old cluster and refuses its watches, also when it is repeated', async () => {
    await using rebuilt = await startServed();
    expect((await restoreAs('read', rebuilt)).code).not.toBe(0);
    expect(rebuilt.node.store.status!.revision).toBeLessThan(issued);

    const open = rebuilt.node.store.watch({ ...ALL, revision: 1 });
    for (const _run of [1, 2]) {
      const { code, err } = await restoreAs('write', rebuilt);
      expect([code, err]).toEqual([0, expect.stringContaining('not atomic')]);
      expect(err).not.toContain('fencing tokens');
    }

    expect((await rebuilt.entries())[0]!.createRevision).toBeGreaterThan(issued);
    for (const watch of [open, rebuilt.node.store.watch({ ...ALL, revision: issued + 1 })])
      await expect(watch.next()).rejects.toMatchObject({ code: codes.revisionCompacted });
  });

  it('keeps the history of a cluster that has keys, and warns', async () => {
    await using used = await startServed();
    const revision = await write(used.node);
    expect(await restoreAs('write', used)).toMatchObject({ code: 0, err: expect.stringContaining('fencing tokens') });
    expect((await used.node.store.execute({ type: 'range', ...ALL, revision })).entries).toHaveLength(1);
  });
});
