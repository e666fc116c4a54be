import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { nodeLockFiles } from '@hypersync/store';
import { createFakeVendor, faultyDisk, type FakeVendor } from '@hypersync/testkit';
import { beforeAll, expect, it } from 'vitest';
import { Host, ROOT, writeSecret } from './fixture.ts';
import { RealHost } from './real-host.ts';

let vendor: FakeVendor;
beforeAll(async () => {
  vendor = await createFakeVendor({ mechanisms: ['gossip'], tiers: ['core', 'pro'] });
});

async function installed(): Promise<RealHost> {
  const host = new RealHost(vendor);
  await host.run('--tier', 'pro', '--license', writeSecret(await vendor.license('pro')));
  return host;
}

function put(path: string): string {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, 'mine');
  return path;
}

it('removes everything, and succeeds when it is repeated', async () => {
  const host = await installed();
  expect((await host.json('uninstall', '--yes')).json).toMatchObject({ changed: true, kept: [] });
  expect(existsSync(host.root)).toBe(false);
  expect(await host.json('uninstall')).toMatchObject({ code: 0, json: { changed: false } });
});

it('keeps and lists what it did not create', async () => {
  const host = await installed();
  const names = ['bin/.profile', 'bin/my-tool', 'config-backups/1.tar.gz', 'data/n1/wal', 'license/renewed.jwt'];
  const mine = names.map((name) => put(join(host.root, name)));
  const { kept } = (await host.json('uninstall', '--yes')).json;
  expect(mine.filter((path) => !existsSync(path))).toEqual([]);
  expect(kept).toEqual([mine[0], mine[1], join(host.root, 'config-backups'), join(host.root, 'data'), mine[4]]);
});

it('needs --yes or a confirmation', async () => {
  const host = await installed();
  expect((await host.json('uninstall')).json.error.code).toBe('HS-1612');
  for (const answer of [false, true]) {
    host.overrides = { ...host.overrides, confirm: async () => answer };
    expect((await host.run('uninstall')).code).toBe(answer ? 0 : 64);
    expect(existsSync(join(host.root, 'current'))).toBe(!answer);
  }
});

it.each(['notes.txt', 'bin/hypersync', 'generations/1/photo.jpg', 'trust/family.json', 'license'])(
  'refuses a directory that only has %s',
  async (name) => {
    const host = new RealHost(vendor);
    put(join(host.root, name));
    const before = readdirSync(host.root, { recursive: true });
    expect((await host.json('uninstall', '--yes')).json.error.code).toBe('HS-1507');
    expect(readdirSync(host.root, { recursive: true })).toEqual(before);
  },
);

it.each([
  ['a node uses a generation', 'lock/generation-1', 'shared', 'HS-1511'],
  ['another command runs', 'lock/write', 'exclusive', 'HS-1502'],
] as const)('removes nothing while %s', async (_, lock, mode, code) => {
  const host = await installed();
  const release = nodeLockFiles.acquire(join(host.root, lock), mode);
  expect((await host.json('uninstall', '--yes')).json.error.code).toBe(code);
  release?.();
  expect((await host.run('status')).code).toBe(0);
});

it('can be killed at any point and then be repeated, and never leaves a damaged generation active', async () => {
  const host = new Host(vendor);
  await host.run('--tier', 'core');
  host.file(`${ROOT}/lock/write`, '');
  const start = host.disk;
  for (let at = 0, fired = true; fired; at++) {
    host.disk = start.clone();
    const fs = faultyDisk(host.disk, { at, kind: 'kill' });
    host.overrides = { fs };
    await host.run('uninstall', '--yes');
    fired = fs.fired;
    host.overrides = {};
    if (host.current !== null) expect((await host.run('verify')).code, `killed at ${at}`).toBe(0);
    expect((await host.run('uninstall', '--yes')).code, `killed at ${at}`).toBe(0);
    expect(host.disk.stat(ROOT) === null ? [] : host.disk.readDirectory(ROOT), `killed at ${at}`).toEqual([]);
  }
});

it.each(['verify', 'validate', 'rollback', 'upgrade', 'prune', 'license', 'self-update'])(
  '%s fails if nothing is installed',
  async (command) => {
    const { code, stderr } = await new Host(vendor).run(command);
    expect([code === 0, stderr]).toEqual([false, expect.stringContaining('HS-1501')]);
  },
);
