import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toUtf8 } from '@hypersync/base';
import { expect, it, onTestFinished } from 'vitest';
import { thirdPartyNotices } from '../../src/build/notices.ts';
import { writeFiles } from '../../src/build/write-files.ts';
import { ownCheckout } from '../../src/own-checkout.ts';

/** Writes a package to `folder` in a new directory, and returns the path of its module. */
function moduleOf(folder: string, manifest: object, files: Readonly<Record<string, string>> = {}): string {
  const box = mkdtempSync(join(tmpdir(), 'hypersync-notices-'));
  onTestFinished(() => rmSync(box, { recursive: true }));
  const texts = {
    'package.json': JSON.stringify({ name: 'kit', version: '1.0.0', ...manifest }),
    'index.js': '',
    ...files,
  };
  writeFiles(join(box, folder), new Map(Object.entries(texts).map(([name, text]) => [name, toUtf8(text)])));
  return join(box, folder, 'index.js');
}

const KIT = 'node_modules/kit';

it('has the license and notice files of each version, whatever the order of the modules', async () => {
  const modules = [
    moduleOf(KIT, { version: '2.0.0', license: 'Apache-2.0' }, { 'LICENSE.txt': 'Second\r\nterms', NOTICE: 'Credit' }),
    moduleOf(KIT, { license: { type: 'MIT' } }, { 'licence.md': 'First terms' }),
    moduleOf('vendored', { name: 'linked' }, { LICENSE: 'Linked terms' }),
  ];
  const text = await thirdPartyNotices(modules, () => expect.unreachable());
  expect(text).toMatch(/kit 1.0.0\nLicense: MIT\n\nFirst terms[^]*Second\nterms\n\nCredit[^]*Linked terms/);
  expect(await thirdPartyNotices(modules.toReversed())).toBe(text);
});

it('finds the license of a package that has another package.json in a subfolder', async () => {
  const module = moduleOf(KIT, {}, { LICENSE: 'Terms', 'esm/package.json': '{"name":"kit","version":"1.0.0"}' });
  expect(await thirdPartyNotices([join(module, '../esm/index.js')])).toContain('Terms');
});

it('leaves out HyperSync and the private packages of the vendor', async () => {
  const modules = [moduleOf('base', { name: '@hypersync/base' }), moduleOf('shared', { private: true }), '\0virtual'];
  expect(await thirdPartyNotices(modules)).toBeNull();
});

it.for([
  [{ license: 'ISC', author: 'Ada <ada@example.org>' }, '', /Copyright Ada\n\nISC License:\n\nPermission to use/],
  [{ license: '(MIT AND BSD-3-Clause)' }, '// Copyright 2008 Bob', /2008 Bob[^]*hereby granted[^]*Neither the name/],
  [{ license: 'GPL-3.0-only OR MIT' }, '', /hereby granted/],
  [{ private: true }, '', /grants no license/],
] as const)('reports a package %j without a license file', async ([manifest, code, expected]) => {
  const notes: string[] = [];
  const text = await thirdPartyNotices([moduleOf(KIT, manifest, { 'index.js': code })], (note) => notes.push(note));
  expect(text).toMatch(expected);
  expect(notes).toEqual([expect.stringContaining('kit 1.0.0 is bundled, but has no license file')]);
});

it.for(['MPL-2.0', 'MIT AND Zlib', 'SEE LICENSE IN EULA'])(
  'refuses a package that lacks the text of %s',
  async (license) => {
    await expect(thirdPartyNotices([moduleOf(KIT, { license })])).rejects.toMatchObject({ code: 'HS-1713' });
  },
);

it('HyperSync depends on no other packages without a license file than these', async () => {
  const lock = JSON.parse(readFileSync(join(ownCheckout(), 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { dev?: true; optional?: true; peer?: true; devOptional?: true; link?: true }>;
  };
  const modules = Object.entries(lock.packages)
    .filter(
      ([path, flags]) =>
        path.includes('node_modules/') &&
        !(flags.dev ?? flags.optional ?? flags.devOptional ?? flags.peer ?? flags.link),
    )
    .map(([path]) => join(ownCheckout(), path, 'package.json'));
  const lacking = new Set<string | undefined>();
  await thirdPartyNotices(modules, (note) => lacking.add(note.split(' ')[0]));
  expect([...lacking]).toEqual([
    '@aws-sdk/credential-provider-http',
    '@aws-sdk/nested-clients',
    '@bufbuild/protobuf',
    '@nodable/entities',
    '@npmcli/agent',
    '@sigstore/verify',
    'abstract-logging',
    'commenting',
    'spdx-exceptions',
    'spdx-license-ids',
    'yuku',
  ]);
});
