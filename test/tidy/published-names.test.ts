// @module-tag slow
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readSourcePackage } from '../../packages/delivery/publisher/src/build/bundle.ts';
import { buildLibraries, typesOfLibraries } from '../../packages/delivery/publisher/src/build/libraries.ts';
import { buildSdk } from '../../packages/delivery/publisher/src/build/sdk-package.ts';
import { findSdkSources } from '../../packages/delivery/publisher/src/build/sdk-sources.ts';
import { fixture, Scratch } from '../compat/harness/fixture.ts';
import { RELEASES } from '../compat/releases.ts';
import { publishedNames, type PublishedPackage } from './published-names.ts';
import { read, ROOT } from './source-files.ts';

const LIST = 'test/tidy/new-public-names.txt';
const ADVICE = `Mark a new name @internal, or move it to an entry point that is not published. If users need it, add it to ${LIST}`;

/** The error tables. Every error code is public, and has a page in the manual. */
const ERROR_TABLE = /^(codes|ERRORS)\.|^\w+_(CODES|ERRORS)(\.|$)/;

function unpack(tarball: Uint8Array): PublishedPackage {
  using scratch = new Scratch();
  execFileSync('tar', ['-xzf', '-', '--strip-components=1'], { cwd: scratch.path, input: tarball });
  const paths = globSync(['package.json', '*.mjs', '**/*.d.ts'], { cwd: scratch.path });
  const files = new Map(paths.map((path) => [path, readFileSync(join(scratch.path, path), 'utf8')]));
  return { exports: {}, ...JSON.parse(files.get('package.json')!), files };
}

async function releasedPackages(): Promise<readonly PublishedPackage[]> {
  const builds = join(await fixture(RELEASES.at(-1)!, 'delivery'), 'vendor/builds');
  return globSync('*.tgz', { cwd: builds }).map((file) => unpack(readFileSync(join(builds, file))));
}

/** Builds only the libraries of the runtime and the plugins, which is much faster than building those packages. */
async function currentPackages(): Promise<readonly PublishedPackage[]> {
  const checkout = join(ROOT, '.');
  const directories = globSync('packages/{cli,mechanisms/*/}', { cwd: checkout }).map((path) => join(checkout, path));
  const sources = findSdkSources(checkout);
  const types = await typesOfLibraries(
    checkout,
    directories,
    sources.flatMap(({ exports }) => [...exports.values()]),
  );
  const sdk = await buildSdk(sources, { checkout, sources, types, onBuild() {} });
  const packages = sdk.map(({ tarball }) => unpack(tarball));
  for (const directory of directories) {
    const name = readSourcePackage(directory).name.replace('/cli', '/runtime');
    const kind = name.endsWith('/runtime') ? 'program' : 'plugin';
    const { files, exports } = await buildLibraries({
      checkout,
      directory,
      types,
      kind,
      packageName: name,
      replace: new Map(),
    });
    packages.push({ name, files, exports: (exports ?? {}) as PublishedPackage['exports'] });
  }
  return packages;
}

it('every published name that the newest release lacks is listed as public', async () => {
  const released = new Set((await releasedPackages()).flatMap(publishedNames));
  const current = new Set((await currentPackages()).flatMap(publishedNames));
  const added = [...current].filter((name) => !released.has(name) && !ERROR_TABLE.test(name));
  const listed = read(LIST)
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'));
  expect(
    added
      .filter((name) => !listed.includes(name))
      .sort()
      .join('\n'),
    ADVICE,
  ).toBe('');
  expect(
    listed.filter((name) => !added.includes(name)),
    `${LIST} has names that are not new`,
  ).toEqual([]);
});

it('the names include members, re-exported types, and exports that only the code has', () => {
  const files = new Map([
    ['a.mjs', 'const open = 1, hidden = 2; export { open, hidden };'],
    ['a.d.ts', "export * from './types/b.js';"],
    ['types/b.d.ts', "export * from 'c'; export declare function open(options: { wait: number }): void;"],
    ['types.d.ts', "declare module 'c' { interface Queue { size: number } export class Lock { release(): void; } }"],
  ]);
  const exports = { './a': { types: './a.d.ts', default: './a.mjs' } };
  expect(new Set(publishedNames({ name: 'p', files, exports }))).toEqual(
    new Set([
      'p/a: open',
      'p/a: hidden',
      'p/a: Lock',
      'open',
      'open.wait',
      'Queue',
      'Queue.size',
      'Lock',
      'Lock.release',
    ]),
  );
});
