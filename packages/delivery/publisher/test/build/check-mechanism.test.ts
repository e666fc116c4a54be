// @module-tag slow
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { buildPackages, ownCheckout } from '../../src/index.ts';
import { replaceIn } from '../mechanism-folder.ts';
import { runCli } from '../run-cli.ts';
import { vendorThat, type VendorBox } from '../test-vendor.ts';

let vendor: VendorBox;
let folder = '';
let tarball = '';
beforeAll(async () => {
  vendor = await vendorThat('built');
  [folder, tarball] = [join(vendor.box, 'my map'), join(vendor.box, 'first.tgz')];
  await runCli(vendor, ['new', 'my-map', '--keyed', '--out', join(vendor.box, 'first')]);
  const [built] = await buildPackages(vendor.workspace, { source: ownCheckout(), only: [join(vendor.box, 'first')] });
  writeFileSync(tarball, built!.tarball);
});
beforeEach(() => cpSync(join(vendor.box, 'first'), folder, { recursive: true }));
afterAll(() => vendor.remove());

const check = (...flags: string[]) => runCli(vendor, ['check', folder, ...flags]);
const upgrade = (config: object, ...flags: string[]) =>
  check('--previous', tarball, '--previous-config', JSON.stringify(config), ...flags);
const edit = (file: string, old: string, text: string): void => replaceIn(join(folder, file), old, text);

it.each(['Buffer.from(bytes)', 'console.log(bytes)', 'structuredClone(bytes)'])(
  '%s fails with its source line',
  async (code) => {
    const anchor = '  const seen = list(';
    const line = readFileSync(join(folder, 'src/formats.ts'), 'utf8').split(anchor)[0]!.split('\n').length;
    edit('src/formats.ts', anchor, `  ${code};\n${anchor}`);
    const { code: exit, stderr } = await check();
    expect([exit, stderr]).toEqual([
      65,
      expect.stringMatching(new RegExp(`is not defined.*src/formats.ts:${line}\\b`)),
    ]);
  },
);

it('an import of Node.js is refused as in a build', async () => {
  edit('src/index.ts', 'import {', "import 'node:fs';\nimport {");
  expect(await check()).toMatchObject({ code: 65, stderr: expect.stringContaining('node:fs') });
});

it('a renamed setting passes once it is a former setting, and the previous build must get its own name', async () => {
  for (const file of ['src/index.ts', 'src/index.ts', 'mechanism.yaml']) edit(file, 'gossipMs', 'intervalMs');
  expect((await upgrade({ gossipMs: 100 })).stderr).toContain('rejects the previous setting "gossipMs"');
  edit('src/descriptor.ts', '  formats:', "  formerSettings: { gossipMs: 'intervalMs' },\n  formats:");
  const passed = await upgrade({ gossipMs: 100 }, '--output', 'json');
  expect([passed.json(), passed.stderr]).toMatchObject([{ id: 'my-map', previous: '0.1.0' }, '']);
  expect((await upgrade({ intervalMs: 100 })).stderr).toContain('0.1.0 rejects the setting "intervalMs"');
});

it('a changed encoding passes alone, and fails beside the previous build', async () => {
  edit('src/formats.ts', 'const out = new ByteWriter();', 'const out = new ByteWriter().varint(0);');
  edit('src/formats.ts', 'const seen =', 'reader.varint();\n  const seen =');
  expect(await check()).toMatchObject({ code: 0 });
  expect(await upgrade({})).toMatchObject({ code: 65, stderr: expect.stringContaining('new format') });
});

it('a file that is no build of the mechanism is refused', async () => {
  const other = join(vendor.workspace.paths.builds, 'mechanism-gossip-1.0.0.tgz');
  for (const file of [other, join(folder, 'README.md')])
    expect((await check('--previous', file)).stderr).toContain('is not a build of my-map');
});
