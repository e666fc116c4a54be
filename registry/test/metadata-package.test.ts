// @module-tag slow
import { fixedClock, sha512Hex, sha512Integrity } from '@hypersync/base';
import { isSuccessorPath } from '@hypersync/manifest';
import { writeVendorTree } from '@hypersync/testkit';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { listSync } from 'tar';
import { expect, test } from 'vitest';
import { createRegistryServer } from '../src/index.ts';
import { createMetadataPackages } from '../src/metadata-package.ts';
import { readTree } from '../src/tree/tree.ts';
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

test('a revocation withdraws earlier versions, and the successors that a copied tree still holds', async () => {
  await using bench = await openBench();
  const { vendor } = bench;
  const publish = async (): Promise<readonly string[]> => {
    const before = new Set(vendor.repository.files.keys());
    vendor.publish();
    await writeVendorTree(vendor, bench.tree);
    const added = [...vendor.repository.files.keys()].filter((path) => !before.has(path) && isSuccessorPath(path));
    return [...added.map((path) => `/-/hypersync/tuf/${path}`), (await latest(bench, null)).path];
  };
  const token = await vendor.license('pro', { serial: 'L-9' });
  const statuses = (paths: readonly string[]) =>
    Promise.all(paths.map(async (path) => (await bench.get(path, { token })).status));
  vendor.successors.push([
    await vendor.license('pro', { serial: 'L-1' }),
    await vendor.license('pro', { serial: 'L-2' }),
  ]);
  const first = await publish();
  expect((await bench.get(first[0] ?? '')).headers['cache-control']).toBe('public, no-cache');
  expect(await statuses(first)).toEqual([200, 200, 200]);
  vendor.revokedSerials.push('L-1');
  const second = await publish();
  expect(await statuses([...first, ...second])).toEqual([404, 404, 404, 200, 200, 200]);
});

test('the cache of built versions is limited in bytes', async () => {
  await using bench = await openBench();
  const tree = await readTree(bench.tree, null);
  const packages = createMetadataPackages((await createMetadataPackages().current(tree, 'pro')).tarball.length);
  const made = [await packages.current(tree, 'core'), await packages.current(tree, 'pro')];
  expect(made.map(({ version }) => packages.built(tree, version)?.tier)).toEqual([undefined, 'pro']);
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
