import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { toUtf8 } from '@hypersync/base';
import { expect, it, onTestFinished } from 'vitest';
import { writeFiles } from '../../src/build/write-files.ts';
import { manualPlaces, readManual } from '../../src/manual/pages.ts';
import { buildSite } from '../../src/manual/site.ts';
import { ownCheckout } from '../../src/own-checkout.ts';

function folderWith(files: Record<string, string>) {
  const folder = mkdtempSync(join(tmpdir(), 'manual-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFiles(folder, new Map(Object.entries(files).map(([path, text]) => [path, toUtf8(text)])));
  return folder;
}

it('collects what the index leads to, and turns links to sources and tests into text', () => {
  const checkout = folderWith({
    'packages/docs/README.md': '<!-- Generated -->\n[The\n`a[0]`](../../installer/README.md#run) `f[0](x.md)`',
    'installer/README.md': '![chart](../packages/docs/a.svg) [code](a.ts) [tests](test/README.md) [top](#run)',
    'installer/a.ts': '',
    'installer/test/README.md': '',
    'packages/docs/a.svg': '<svg/>',
    'packages/docs/x.md': '',
  });
  const files = [...readManual(checkout)].map(([place, bytes]) => [place, Buffer.from(bytes).toString()]);
  expect(Object.fromEntries(files)).toEqual({
    'index.md': '[The\n`a[0]`](installer/index.md#run) `f[0](x.md)`',
    'installer/index.md': '![chart](../a.svg) code tests [top](#run)',
    'a.svg': '<svg/>',
  });
});

it('gives no two files the same place', () => {
  const places = [...manualPlaces(ownCheckout()).values()].map((place) => place.toLowerCase());
  expect(new Set(places).size).toBe(places.length);
});

it.each([
  ['a directory with other files', { 'index.html': 'mine' }, '/'],
  ['a URL as the base', {}, 'https://vendor.example/'],
  ['a relative base', {}, './'],
])('refuses to build the site with %s', async (_, files, base) => {
  const out = folderWith(files);
  await expect(buildSite(ownCheckout(), { out, base, onProgress() {} })).rejects.toMatchObject({ code: 'HS-1002' });
  expect(readdirSync(out)).toEqual(Object.keys(files));
});

it('keeps the earlier site if npm fails', async () => {
  const checkout = folderWith({ 'packages/docs/site/package.json': '{}' });
  const out = folderWith({ '.hyper-publish-site': 'index.html', 'index.html': '' });
  await expect(buildSite(checkout, { out, base: '/', onProgress() {} })).rejects.toMatchObject({ code: 'HS-1719' });
  expect(readdirSync(out)).toContain('index.html');
});
