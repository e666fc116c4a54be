import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { openStore, readVersion } from '@hypersync/object-store';
import { moveTree } from '@hypersync/publisher';
import { runProgram } from '@hypersync/registry';
import { expect, it } from 'vitest';
import { startSeaweed } from '../../../packages/delivery/object-store/test/servers.ts';
import { cloneOf } from '../../../packages/delivery/publisher/test/licenses/clones.ts';
import { deprecate } from '../../../packages/delivery/publisher/test/published-vendor.ts';
import { runToCompletion } from '../../harness/process.ts';
import { PLATFORM, publishInstaller, serve, setInstaller, sh, toyVendor, writeFile } from './toy-installer.ts';

it('a bucket serves install.sh, keeps only the last installer, and needs none in a clone', async () => {
  await using service = await startSeaweed();
  const [{ env }, location] = [service, service.newLocation()];
  const vendor = await toyVendor(env);
  const registry = async (...args: string[]): Promise<{ readonly files: string[]; readonly ok: boolean }> => {
    let out = '';
    const [stdout, stderr] = [{ write: (text: string) => (out += text) }, { write: () => {} }];
    const argv = [...args, '--tree', location, '--output', 'json'];
    await runProgram({ argv, stdout, stderr, clock: vendor.clock, env, stop: async () => {} });
    return JSON.parse(out);
  };
  await moveTree(vendor.workspace, { location });
  for (const build of ['first', 'second', 'third']) {
    setInstaller(vendor, build);
    await publishInstaller(vendor);
  }

  const isInstaller = (path: string): boolean => path.endsWith(PLATFORM);
  const { files } = await readVersion(await openStore({ location, env }));
  expect([...files.keys()].filter(isInstaller)).toHaveLength(1);
  const clone = cloneOf(vendor);
  expect(readdirSync(join(clone.workspace.paths.tree, 'tuf/targets')).filter(isInstaller)).toEqual([]);
  expect(await deprecate(clone, 'slow')).toMatchObject({ written: true });
  expect((await registry('prune', '--keep', '2')).files.filter(isInstaller)).toEqual([]);
  expect(await registry('verify')).toMatchObject({ ok: true });
  const url = await serve(vendor, { store: { location, env } });
  expect((await fetch(`${url}/hyper-install-${PLATFORM}`, { redirect: 'manual' })).status).toBe(307);
  const input = await (await fetch(`${url}/install.sh`)).text();
  const { stdout } = await sh(vendor, ['-s', '--', '--registry', url], { input });
  expect(JSON.parse(stdout)).toMatchObject({ build: 'third' });
});

it('install.sh passes shellcheck', async () => {
  const vendor = await toyVendor();
  await publishInstaller(vendor);
  const file = writeFile(
    join(vendor.box, 'install.sh'),
    await (await fetch(`${await serve(vendor)}/install.sh`)).text(),
  );
  expect(await runToCompletion('shellcheck', ['--shell', 'sh', file])).toMatchObject({ code: 0, stdout: '' });
});
