// @module-tag slow
import { execFileSync } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { buildPackages, ownCheckout, publish, readBuilds, type ProgressEvent } from '../../src/index.ts';
import { cycloneDxViolations } from './cyclonedx.ts';
import { replaceIn, writeSequencer } from '../mechanism-folder.ts';
import { runCli } from '../run-cli.ts';
import { vendorThat, type VendorBox } from '../test-vendor.ts';

let vendor: VendorBox;
let folder = '';
let events: ProgressEvent[] = [];
beforeEach(async () => {
  vendor = await vendorThat('built');
  folder = writeSequencer(join(vendor.box, 'my mechanism'));
  events = [];
});
afterEach(() => vendor.remove());

async function build(path = folder) {
  const workspace = { ...vendor.workspace, onProgress: (event: ProgressEvent) => void events.push(event) };
  const [built] = await buildPackages(workspace, { source: ownCheckout(), only: [path] });
  return built!;
}

const fileIn = ({ tarball }: { readonly tarball: Uint8Array }, name: string): string =>
  execFileSync('tar', ['-xzO', `package/${name}`], { input: tarball, encoding: 'utf8' });

const edit = (name: string, old: string, text: string) => (): void => replaceIn(join(folder, name), old, text);
const append = (text: string) => (): void => appendFileSync(join(folder, 'src/index.ts'), text);

function saveOnWindows(name: string, encoding: BufferEncoding): void {
  const path = join(folder, name);
  writeFileSync(path, `\uFEFF${readFileSync(path, 'utf8').replaceAll('\n', '\r\n')}`, encoding);
}

describe('a mechanism in a folder outside the checkout', () => {
  it('joins its tiers, and publishing no longer needs the folder', async () => {
    await build();
    rmSync(folder, { recursive: true });
    await publish(vendor.workspace, vendor.passphrase);
    const { manifest } = await (await vendor.client()).tierManifest('core');
    expect(manifest.plugins.map(({ name }) => name)).toContain('@hypersync/mechanism-sequencer');
  });

  it('is pointed out by a recovery if its catalog entry was lost', async () => {
    await build();
    await publish(vendor.workspace, vendor.passphrase);
    rmSync(join(vendor.workspace.directory, 'catalog'), { recursive: true });
    expect((await runCli(vendor, ['recover'])).stderr.match(/catalog\/\S+/g)).toEqual(['catalog/sequencer.json']);
  });

  const notes = () => events.filter(({ step }) => step === 'note').map(({ detail }) => detail);

  it('does not ask a vendor with a current runtime for a new one', async () => {
    await build();
    expect(notes()).toEqual([]);
  });

  it('is built with a note if it has an unknown capability', async () => {
    edit('src/descriptor.ts', 'maxFeatureVersion', 'maxFeatureVerison')();
    await build();
    const detail = expect.stringMatching(/"capabilities.maxFeatureVerison".*did you mean "maxFeatureVersion"/);
    expect(events).toContainEqual({ step: 'note', detail });
  });

  it('is refused if its defaults use the former name of a setting', async () => {
    edit('src/descriptor.ts', '  capabilities: {', "  formerSettings: { beatMs: 'heartbeatMs' },\n  capabilities: {")();
    edit('mechanism.yaml', 'defaults: {}', 'defaults: { beatMs: 50 }')();
    await expect(build()).rejects.toMatchObject({ code: 'HS-1713', hint: expect.stringContaining('to heartbeatMs') });
  });

  it('is reproducible from any path, with typed libraries and third-party code', async () => {
    const complete = (path: string): string => {
      mkdirSync(join(path, 'node_modules/old'), { recursive: true });
      const library = { name: 'old', version: '3.0.0', license: 'MIT OR ISC', main: 'main.js' };
      writeFileSync(join(path, 'node_modules/old/package.json'), JSON.stringify(library));
      writeFileSync(join(path, 'node_modules/old/main.js'), 'exports.answer = 42;\n');
      writeFileSync(
        join(path, 'src/extra.ts'),
        "import { answer } from 'old';\nexport type { Descriptor } from '@hypersync/interface';\nexport const n: number = answer;\n",
      );
      replaceIn(join(path, 'package.json'), '"type"', '"exports": { "./extra": "./src/extra.ts" }, "type"');
      return path;
    };
    const built = await build(complete(folder));
    expect((await build(complete(writeSequencer(join(vendor.box, 'a', 'b', 'c'))))).sha512).toBe(built.sha512);
    expect(fileIn(built, 'extra.d.ts')).toContain('const n: number');
    const sbom = fileIn(built, 'sbom.cdx.json');
    expect(cycloneDxViolations(sbom)).toEqual([]);
    expect(sbom).toContain('pkg:npm/old@3.0.0');
    expect(fileIn(built, 'THIRD-PARTY-NOTICES')).toMatch(/^old 3.0.0\nLicense: MIT OR ISC$[^]*Permission is hereby/m);
    expect(sbom).toContain('pkg:npm/%40hypersync/consensus-kit@');
  });

  it('keeps the vendor’s license separate from that of HyperSync', async () => {
    edit('package.json', '"license": "UNLICENSED",', '')();
    writeFileSync(join(folder, 'LICENSE'), 'All rights reserved.\n');
    const built = await build();
    expect(built.manifest['license']).toBe('UNLICENSED');
    expect(fileIn(built, 'LICENSE')).toBe('All rights reserved.\n');
    expect(fileIn(built, 'HYPERSYNC-LICENSE')).toContain('Apache License');
  });

  it('may have files with byte-order marks, and its entry in UTF-16', async () => {
    const { sha512 } = await build();
    saveOnWindows('package.json', 'utf8');
    saveOnWindows('mechanism.yaml', 'utf16le');
    expect((await build()).sha512).toBe(sha512);
  });

  it.each([
    ['no catalog entry', () => rmSync(join(folder, 'mechanism.yaml')), 'HS-1713', 'mechanism.yaml does not exist'],
    ['an unknown tier', edit('mechanism.yaml', 'firstTier: core', 'firstTier: gold'), 'HS-1103', '$.firstTier'],
    ['too many nodes', edit('mechanism.yaml', 'minNodes: 3', 'minNodes: 9'), 'HS-1106', '$.profile.minNodes'],
    ['another guarantee', edit('mechanism.yaml', 'total-order', 'causal'), 'HS-1713', 'guarantee'],
    ['invalid defaults', edit('mechanism.yaml', '{}', '{ leaseMs: -1 }'), 'HS-1713', 'leaseMs'],
    ['another name', edit('package.json', '@hypersync', '@acme'), 'HS-1713', 'package.json'],
    ['no version', edit('package.json', '1.0.0', '../1'), 'HS-1713', 'version'],
    ['a package.json in UTF-16', () => saveOnWindows('package.json', 'utf16le'), 'HS-1713', 'UTF-8'],
    ['a syntax error', append('const = ;'), 'HS-1707', 'index.ts'],
    ['an import of Node.js', append("import 'node:fs';"), 'HS-1708', 'node:fs'],
    ['code that throws', append("if (plugin) throw new Error('early');"), 'HS-1708', 'early'],
    [
      'the ID of a built-in mechanism',
      () => ['mechanism.yaml', 'package.json'].forEach((name) => edit(name, 'sequencer', 'raft')()),
      'HS-1106',
      'already has a mechanism "raft"',
    ],
  ])('is refused with %s, and changes nothing', async (_name, corrupt, code, words) => {
    const before = readBuilds(vendor.workspace).length;
    corrupt();
    await expect(build()).rejects.toMatchObject({ code, message: expect.stringContaining(words) });
    expect(readBuilds(vendor.workspace)).toHaveLength(before);
    expect(existsSync(join(vendor.workspace.directory, 'catalog'))).toBe(false);
  });
});
