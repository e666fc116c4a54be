/** @file The working tree's published libraries, as a developer's project has them. */
import { execFileSync } from 'node:child_process';
import { globSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readSourcePackage } from '../../../packages/delivery/publisher/src/build/bundle.ts';
import { buildLibraries, typesOfLibraries } from '../../../packages/delivery/publisher/src/build/libraries.ts';
import { buildSdk } from '../../../packages/delivery/publisher/src/build/sdk-package.ts';
import { findSdkSources } from '../../../packages/delivery/publisher/src/build/sdk-sources.ts';
import { ownCheckout } from '../../../packages/delivery/publisher/src/own-checkout.ts';

/**
 * Writes the SDK, and the libraries of the runtime and the plugins, to a project's `node_modules`. Building only those
 * libraries is much faster than building their packages.
 */
export async function installLibraries(project: string): Promise<void> {
  const checkout = join(ownCheckout(), '.');
  const directories = globSync('packages/{cli,mechanisms/*/}', { cwd: checkout }).map((path) => join(checkout, path));
  const sources = findSdkSources(checkout);
  const entries = sources.flatMap(({ exports }) => [...exports.values()]);
  const types = await typesOfLibraries(checkout, directories, entries);
  const folderOf = (name: string): string => {
    mkdirSync(join(project, 'node_modules', name), { recursive: true });
    return join(project, 'node_modules', name);
  };
  for (const { name, tarball } of await buildSdk(sources, { checkout, sources, types, onBuild() {} }))
    execFileSync('tar', ['-xzf', '-', '--strip-components=1'], { cwd: folderOf(name), input: tarball });
  for (const directory of directories) {
    const name = readSourcePackage(directory).name.replace('/cli', '/runtime');
    const kind = name.endsWith('/runtime') ? 'program' : 'plugin';
    const { files, exports } = await buildLibraries({ checkout, directory, types, kind, replace: new Map() });
    if (exports === null) continue;
    const folder = folderOf(name);
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ name, type: 'module', exports }));
    for (const [path, text] of files) writeFileSync(join(folder, path), text);
  }
}
