// @module-tag slow
import { fixedClock, sha512Hex, sha512Integrity } from '@hypersync/base';
import { writeVendorTree } from '@hypersync/testkit';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { listSync } from 'tar';
import { expect, test } from 'vitest';
import { createRegistryServer } from '../src/index.ts';
import { openBench, type Bench } from './fixture.ts';

const PACKUMENT = '/@hypersync%2fmetadata';

interface Packument {
  readonly 'dist-tags': { readonly latest: string };
  readonly versions: Record<string, { readonly dist: { readonly tarball: string; readonly integrity: string } }>;
}

/** Follows the packument to the latest tarball, as a mirror does. */
async function latest(bench: Bench, token: string | null, view = '') {
  const packument = (await bench.get(view + PACKUMENT, { token })).json() as unknown as Packument;
  const version = packument['dist-tags'].latest;
  const { tarball = '', integrity } = packument.versions[version]?.dist ?? {};
  const path = new URL(tarball).pathname;
  const { body } = await bench.get(path, { token });
  expect(sha512Integrity(sha512Hex(body))).toBe(integrity);
  const files: string[] = [];
  listSync({ input: body, onEntry: (entry) => void files.push(entry.path.replace('package/', '')) });
  const tiers = files.flatMap((file) => /targets\/(.+)\/manifest\.json$/.exec(file)?.[1] ?? []);
  return { version, path, body, files, tiers };
}

test('each caller gets the manifests and bundles of its own tiers, under a version of its own', async () => {
  await using bench = await openBench();
  const [basicToken, proToken] = [await bench.vendor.license('basic'), await bench.vendor.license('pro')];
  const [pro, basic, core] = [
    await latest(bench, proToken),
    await latest(bench, basicToken),
    await latest(bench, null),
  ];
  expect([core.tiers, basic.tiers, pro.tiers]).toEqual([['core'], ['basic', 'core'], ['basic', 'core', 'pro']]);
  expect([core.version, basic.version, pro.version]).toEqual(['1.1.101', '1.1.102', '1.1.103']);
  expect(pro.files.join()).toContain('bundles/mechanism-paxos');
  expect(basic.files.join()).not.toContain('paxos');
  expect((await bench.get(pro.path, { token: basicToken })).status).toBe(404);
  expect((await bench.get(pro.path)).status).toBe(401);
  expect((await bench.get(PACKUMENT, { token: 'garbage' })).status).toBe(401);
  expect((await latest(bench, proToken, '/tiers/basic')).body).toEqual(basic.body);
  expect((await bench.get(`/tiers/pro${PACKUMENT}`, { token: basicToken })).status).toBe(403);
});

test('a publication or a new root raises the version, and a cached packument still finds its tarball', async () => {
  await using bench = await openBench();
  const first = await latest(bench, null);
  bench.vendor.publish();
  await writeVendorTree(bench.vendor, bench.tree);
  expect((await latest(bench, null)).version).toBe('2.2.101');
  bench.vendor.repository.rotateRoot();
  await writeVendorTree(bench.vendor, bench.tree);
  expect(await latest(bench, null)).toMatchObject({
    version: '2.2.201',
    files: expect.arrayContaining(['tuf/metadata/1.root.json', 'tuf/metadata/2.root.json']),
  });
  expect((await bench.get(first.path)).body).toEqual(first.body);
});

test('another server of the same tree sends the same bytes', async () => {
  await using bench = await openBench();
  const { path, body } = await latest(bench, null);
  const other = await createRegistryServer({ tree: bench.tree, clock: fixedClock(bench.vendor.now + 1000) });
  const bytes = await (await fetch(`${await other.listen()}${path}`)).bytes();
  await other.close();
  expect(Buffer.from(bytes)).toEqual(body);
});

test('a damaged tree gives an error instead of an incomplete package that mirrors would keep', async () => {
  await using bench = await openBench();
  const token = await bench.vendor.license('pro');
  const folder = join(bench.tree, 'tuf/targets/pro');
  for (const file of readdirSync(folder)) rmSync(join(folder, file));
  expect((await bench.get(PACKUMENT, { token })).json()).toMatchObject({ code: 'HS-1807' });
  await writeVendorTree(bench.vendor, bench.tree);
  expect((await latest(bench, token)).tiers).toContain('pro');
});
