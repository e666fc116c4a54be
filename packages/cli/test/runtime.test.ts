// @module-tag slow
import { execFile } from 'node:child_process';
import { chmodSync, cpSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { systemClock } from '@hypersync/base';
import { nodeFileSystem, openStore } from '@hypersync/store';
import { createFakeVendor, installFake } from '@hypersync/testkit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openHost } from '@hypersync/host';
import { sharedInstallation, standInPlugin } from './shared-installation.ts';

/** A real installation: signed, stored, linked; its runtime is the bundled one, started as a process. */
const root = mkdtempSync(join(tmpdir(), 'hypersync host '));
const run = promisify(execFile);

async function runtime(...args: string[]): Promise<{ code: number; stdout: string; stderr: string }> {
  const entry = join(root, 'current', 'runtime', 'runtime.mjs');
  try {
    return { code: 0, ...(await run(process.execPath, [entry, ...args])) };
  } catch (error) {
    return error as { code: number; stdout: string; stderr: string };
  }
}

beforeAll(async () => cpSync(await sharedInstallation(), root, { recursive: true, verbatimSymlinks: true }));
afterAll(() => rmSync(root, { recursive: true, force: true }));

it('refuses a runtime without its worker, which plugins need for their sandbox', async () => {
  const bare = await createFakeVendor({ mechanisms: [], tiers: ['core'] });
  const other = join(root, 'bare');
  await installFake(bare, 'core', other);
  await expect(openHost({ root: other, anchor: bare.anchor })).rejects.toMatchObject({ code: 'HS-2002', exitCode: 80 });
});

it('keeps the installer from removing the generation while it is open', async () => {
  const vendor = await createFakeVendor({ mechanisms: [], tiers: ['core'] });
  const names = ['runtime.mjs', 'worker.mjs', 'prelude.mjs'];
  const files = new Map(names.map((name) => [name, readFileSync(join(root, 'current/runtime', name))]));
  await vendor.addPlugin('simple-bft', '1.0.0', { files: standInPlugin() });
  await vendor.addRuntime('1.0.1', { files });
  vendor.publish();
  const own = join(root, 'own');
  await installFake(vendor, 'core', own);
  const store = openStore({ root: own, fs: nodeFileSystem, clock: systemClock });
  const gc = () => store.write('gc', (session) => session.collectGarbage(0));
  const host = await openHost({ root: own, anchor: vendor.anchor });
  vendor.publish();
  await installFake(vendor, 'core', own);
  expect((await gc()).generations).toEqual([]);
  host.close();
  expect((await gc()).generations).toEqual([host.generation]);
});

it('lists the mechanisms of the installation that contains it', async () => {
  const { code, stdout } = await runtime('list', '--output', 'json');
  expect(JSON.parse(stdout)).toMatchObject({ tier: 'core', runtime: '1.0.1', mechanisms: [{ id: 'simple-bft' }] });
  expect(code).toBe(0);
});

it('reports the version under which it was published', async () => {
  expect(await runtime('--version')).toMatchObject({ code: 0, stdout: '1.0.1\n' });
});

it('passes its self-test in sandboxed workers built from verified bytes', async () => {
  const { code, stdout, stderr } = await runtime('self-test', '--output', 'json');
  expect(JSON.parse(stdout)).toMatchObject({
    ok: true,
    mechanisms: [{ mechanism: 'simple-bft', nodes: 4, decided: 3 }],
  });
  expect(stderr).toMatch(/^ok .*agreed on 3 values in \d+ ms\n$/);
  expect(code).toBe(0);
});

it.each([
  'plugins/simple-bft/plugin.mjs',
  'plugins/simple-bft/descriptor.json',
  'runtime/prelude.mjs',
  'runtime/worker.mjs',
])('exits with 80 before running any code if one byte of %s changed', async (path) => {
  const file = realpathSync(join(root, 'current', path));
  const before = readFileSync(file);
  const after = Buffer.from(before);
  after[after.length - 2] = (after[after.length - 2] ?? 0) ^ 1;
  chmodSync(file, 0o644);
  writeFileSync(file, after);
  try {
    const { code, stdout } = await runtime('self-test', '--output', 'json');
    expect(JSON.parse(stdout)).toMatchObject({ kind: 'error', error: { code: expect.stringMatching(/^HS-15/) } });
    expect(code).toBe(80);
  } finally {
    writeFileSync(file, before);
    chmodSync(file, 0o444);
  }
});
