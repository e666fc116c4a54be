// @module-tag slow
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { nodeLockFiles } from '@hypersync/store';
import { createFakeVendor, type FakeVendor } from '@hypersync/testkit';
import { beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { spawnSelfTest } from '../src/index.ts';
import { RealHost } from './real-host.ts';

let vendor: FakeVendor;
let host: RealHost;
beforeAll(async () => {
  vendor = await createFakeVendor({ mechanisms: ['gossip'], tiers: ['core'] });
});
beforeEach(() => {
  host = new RealHost(vendor);
});

const use = (overrides: RealHost['overrides']): void => void (host.overrides = { ...host.overrides, ...overrides });
const script = (name: string): string => readFileSync(join(host.root, 'bin', name), 'utf8');
const runKept = (...argv: string[]): string =>
  execFileSync(join(host.root, 'bin/hyper-install'), argv, { env: { PATH: '/nowhere' }, encoding: 'utf8' }).trim();

/** Writes a stand-in for a Node.js binary, and returns its path. */
function nodeAt(name: string): string {
  const path = join(host.box, name);
  writeFileSync(path, `#!/bin/sh\nexec '${process.execPath}' "$@"\n`, { mode: 0o755 });
  return path;
}

describe('the copy of the installer', () => {
  it('works without the original and without PATH, and defaults to its own root', async () => {
    writeFileSync(join(host.box, 'first/license.jwt'), 'secret');
    await host.run('--tier', 'core');
    rmSync(join(host.box, 'first'), { recursive: true });
    expect(runKept('verify')).toBe(`first ${host.root} verify`);
    expect(readdirSync(join(host.root, 'installer'), { recursive: true }).join()).not.toContain('license.jwt');
  });

  it('is replaced by a newer installer, but not by an older one', async () => {
    await host.run('--tier', 'core');
    use({ programDirectory: host.installer('second'), anchor: { ...vendor.anchor, floor: 1 } });
    await host.run('upgrade');
    expect(runKept()).toMatch(/^second /);
    use({ programDirectory: host.installer('older'), anchor: { ...vendor.anchor, floor: 0 } });
    expect((await host.run('upgrade')).code).toBe(0);
    expect(runKept()).toMatch(/^second /);
    expect(readdirSync(join(host.root, 'installer'))).toHaveLength(1);
  });

  it("is not replaced by another vendor's installer", async () => {
    await host.run('--tier', 'core');
    const other = await createFakeVendor({ mechanisms: ['gossip'], tiers: ['core'] });
    use({ programDirectory: host.installer('foreign'), anchor: { ...other.anchor, floor: 9 } });
    await host.run('prune');
    expect(runKept()).toMatch(/^first /);
  });
});

describe('a Node.js that has moved', () => {
  it.each([['--tier core'], ['upgrade'], ['rollback --to 1'], ['rollback'], ['prune'], ['validate']])(
    'is replaced in both launchers by "%s"',
    async (command) => {
      const old = nodeAt("old's node");
      use({ nodePath: old });
      await host.run('--tier', 'core');
      rmSync(old);
      use({ nodePath: nodeAt('new') });
      expect((await host.run('status')).stdout).toContain('bin/hypersync');
      await host.run(...command.split(' '));
      expect(script('hypersync')).toContain(`node='${host.box}/new'`);
      expect(runKept()).toMatch(/^first /);
    },
  );

  it('is kept by gc while it exists, and replaced by an installation that has nothing else to do', async () => {
    use({ nodePath: nodeAt("old's node") });
    await host.run('--tier', 'core');
    use({ nodePath: nodeAt('new') });
    expect((await host.run('prune')).stderr).toBe('');
    expect(script('hypersync')).toContain('old');
    expect((await host.json('upgrade')).json).toMatchObject({ changed: true, generation: 1 });
    expect(script('hypersync')).toContain(`node='${host.box}/new'`);
  });

  it('is not written into the launchers by an installer that still runs on it', async () => {
    use({ nodePath: nodeAt('new') });
    await host.run('--tier', 'core');
    use({ nodePath: join(host.box, 'removed'), canExecute: existsSync });
    expect((await host.run('upgrade')).code).toBe(0);
    expect(script('hypersync')).toContain(`node='${host.box}/new'`);
  });

  it('does not make validate wait or fail while another command holds the lock', async () => {
    await host.run('--tier', 'core');
    rmSync(join(host.root, 'bin/hypersync'));
    const release = nodeLockFiles.acquire(join(host.root, 'lock/write'), 'exclusive');
    expect((await host.run('validate')).code).toBe(0);
    release?.();
    expect(existsSync(join(host.root, 'bin/hypersync'))).toBe(false);
  });
});

it('refuses an installation whose launcher cannot start the runtime', async () => {
  const broken = join(host.box, 'broken');
  writeFileSync(broken, '#!/bin/sh\necho this Node.js does not start >&2\nexit 9\n', { mode: 0o755 });
  use({ nodePath: broken, spawnSelfTest });
  const { code, stderr } = await host.run('--tier', 'core');
  expect(code).not.toBe(0);
  expect(stderr).toMatch(/HS-1608[^]*exited with code 9[^]*this Node.js does not start/);
  expect(existsSync(join(host.root, 'current'))).toBe(false);
});

it('restores its bundled Node.js, and keeps it and its license while running on it', async () => {
  const [brought, own] = [nodeAt('brought'), join(host.root, 'bin/nodejs')];
  writeFileSync(`${brought}.LICENSE`, 'The license of Node.js.');
  use({ nodePath: brought, bringsNode: true });
  await host.run('--tier', 'core');
  writeFileSync(own, 'damaged');
  await host.run('upgrade');
  rmSync(brought);
  use({ nodePath: own });
  for (const command of ['upgrade', 'prune']) expect((await host.run(command)).code).toBe(0);
  expect(runKept()).toMatch(/^first /);
  expect(readFileSync(`${own}.LICENSE`, 'utf8')).toBe('The license of Node.js.');
});
