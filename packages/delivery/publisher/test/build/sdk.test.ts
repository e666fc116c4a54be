// @module-tag slow
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { buildPackages, type BuildOptions, type StoredBuild } from '../../src/index.ts';
import { vendorThat, type VendorBox } from '../test-vendor.ts';
import { cycloneDxViolations } from './cyclonedx.ts';

let vendor: VendorBox;
beforeEach(async () => void (vendor = await vendorThat('built')));
afterEach(() => vendor.remove());

const build = (options: Partial<BuildOptions>) =>
  buildPackages(vendor.workspace, { source: vendor.checkout, ...options });

const libraries = (builds: readonly StoredBuild[]): string[] =>
  builds.filter(({ kind }) => kind === 'library').map(({ name, version }) => `${name}@${version}`);

const fileIn = ({ tarball }: StoredBuild, name: string): string =>
  execFileSync('tar', ['-xzO', `package/${name}`], { input: tarball, encoding: 'utf8' });

function write(path: string, text: string): void {
  mkdirSync(dirname(join(vendor.checkout, path)), { recursive: true });
  writeFileSync(join(vendor.checkout, path), text);
}

/** Adds a package to the SDK of the checkout. Its entry point `./internal` is not published. */
function addLibrary(id: string, source: string, shared: readonly string[] = []): void {
  const published = { '.': './src/index.ts' };
  const exports = { ...published, './internal': './src/internal.ts' };
  const hypersync = { kind: 'library', exports: published, shared };
  const manifest = { name: `@hypersync/${id}`, version: '0.3.0', type: 'module', exports, hypersync };
  write(`packages/sdk/${id}/package.json`, JSON.stringify(manifest));
  write(`packages/sdk/${id}/src/index.ts`, source);
  write(`packages/sdk/${id}/src/internal.ts`, 'export class Internal {}\n');
  mkdirSync(join(vendor.checkout, 'node_modules/@hypersync'), { recursive: true });
  symlinkSync(`../../packages/sdk/${id}`, join(vendor.checkout, 'node_modules/@hypersync', id));
}

it('a checkout without an SDK builds as before, and refuses to build the SDK by name', async () => {
  expect(libraries(await build({ sdk: true }))).toEqual([]);
  await expect(build({ only: ['sdk'] })).rejects.toMatchObject({ code: 'HS-1711' });
});

describe('the SDK', () => {
  beforeEach(() => {
    write(
      'tsconfig.json',
      JSON.stringify({ compilerOptions: { module: 'nodenext', allowImportingTsExtensions: true } }),
    );
    addLibrary('errors', 'export class Failure extends Error {}\n');
    addLibrary('shapes', "export type { Internal } from './internal.ts';\nexport interface Shape {}\n");
    addLibrary('unrelated', 'export const unrelated: number = 1;\n');
    addLibrary(
      'tools',
      "export { Failure } from '@hypersync/errors';\nexport type { Shape } from '@hypersync/shapes';\n",
    );
  });

  it('is built by default only on request', async () => {
    expect(libraries(await build({}))).toEqual([]);
    expect(libraries(await build({ sdk: true }))).toHaveLength(4);
    expect(libraries(await build({ sdk: true, only: ['crdt'] }))).toEqual([]);
  });

  it('declares and builds the packages that the code or the types of a named package import', async () => {
    const builds = await build({ only: ['tools'], version: '2.0.0' });
    expect(libraries(builds)).toEqual(['tools', 'errors', 'shapes'].map((id) => `@hypersync/${id}@2.0.0`));
    const [tools, , shapes] = builds;
    expect(tools!.manifest['dependencies']).toEqual({ '@hypersync/errors': '^2.0.0', '@hypersync/shapes': '^2.0.0' });
    expect(fileIn(tools!, 'index.mjs')).not.toContain('extends Error');
    expect(cycloneDxViolations(fileIn(tools!, 'sbom.cdx.json'))).toEqual([]);
    // A class that is exported only as a type must not be declared as a value.
    expect(fileIn(shapes!, 'index.d.ts')).toContain('export type { Internal');
  });

  it('has the same bytes from any path, and whatever else is built', async () => {
    const moved = join(vendor.box, 'another', 'checkout');
    cpSync(vendor.checkout, moved, { recursive: true, verbatimSymlinks: true });
    const digests = (builds: readonly StoredBuild[]) =>
      builds.filter(({ kind }) => kind === 'library').map(({ sha512 }) => sha512);
    expect(digests(await build({ source: moved, only: ['sdk'] }))).toEqual(digests(await build({ sdk: true })));
  });

  it('imports a name that is not published from an entry point without types', async () => {
    addLibrary('helpers', 'export const published: number = 1;\n', ['./internal']);
    const source =
      "import { Internal } from '@hypersync/helpers/internal';\nexport const one: object = new Internal();\n";
    addLibrary('sharing', source);
    const [sharing, helpers] = await build({ only: ['sharing'] });
    expect(fileIn(sharing!, 'index.mjs')).toContain('"@hypersync/helpers/internal/internal"');
    expect(helpers!.manifest['exports']).toMatchObject({ './internal/internal': './internal-internal.mjs' });
  });

  it('is refused if one package would contain a copy of another’s code', async () => {
    addLibrary('copying', "export { Internal } from '@hypersync/errors/internal';\n");
    await expect(build({ only: ['copying'] })).rejects.toMatchObject({
      code: 'HS-1708',
      message: expect.stringContaining('which @hypersync/errors does not publish'),
    });
  });
});
