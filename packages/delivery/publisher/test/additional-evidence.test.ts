// @module-tag slow
import { existsSync, globSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { codes } from '@hypersync/base';
import type { TierId } from '@hypersync/manifest';
import { memoryMetadataStore } from '@hypersync/trust';
import { expect, test, vi } from 'vitest';
import { changeCatalog } from '../src/publication/change-catalog.ts';
import { currentAnchor, publish, rotateKeys, yank } from '../src/index.ts';
import { openKeyring, readKeys } from '../src/keyring.ts';
import { packagePath } from '../src/tree/npm-metadata.ts';
import { makeOfflineBundle } from '../src/offline-bundle.ts';
import { renew } from '../src/publication/publish.ts';
import { runSigning } from './run-cli.ts';
import { NOW, type VendorBox } from './test-vendor.ts';
import { RAFT, admit, open } from './tier-admission.ts';

const DAY = 86_400_000;

vi.setConfig({ testTimeout: 120_000 });

const mlDsaPath = ({ workspace }: VendorBox, version = '1.0.0'): string =>
  join(workspace.paths.tree, packagePath(RAFT, version, 'ml-dsa.sigstore.json'));

/** Takes key files away, and returns a function that brings them back. */
function unmount({ workspace }: VendorBox, ...ids: readonly string[]): () => void {
  const paths = ids.map((id) => join(workspace.paths.keys, `${id}.pem`));
  for (const path of paths) renameSync(path, `${path}.away`);
  return () => paths.forEach((path) => renameSync(`${path}.away`, path));
}

test('only the QM tiers demand ML-DSA, and publish names the evidence that the sold tiers lack', async () => {
  const vendor = await open('built every tier');
  const anchor = currentAnchor(vendor.workspace);
  expect((await runSigning(vendor, 'publish')).stderr).not.toMatch(/without a timestamp|HSM/);
  for (const tier of ['advanced', 'qm-imperium'])
    await runSigning(vendor, 'license', 'issue', '--customer', tier, '--tier', tier);
  const { stderr } = await runSigning(vendor, 'publish');
  expect(stderr).toContain('advanced, qm-imperium: packages are published without a timest');
  expect(stderr).toContain('qm-imperium: the package key is not in an HSM');
  expect(await admit(vendor, 'advanced', { anchor })).toMatchObject({ mlDsaKey: null });
  expect(await admit(vendor, 'qm-venture', { anchor })).toMatchObject({ mlDsaKey: 'plugins-ml-dsa-1' });
  const demand = { mlDsa: true, timestamp: false, log: false, keyless: false, hsm: false };
  expect((await admit(vendor, 'qm-imperium')).demand).toEqual(demand);
  const runtime = gunzipSync(readFileSync(join(vendor.workspace.paths.builds, 'runtime-0.1.0.tgz')));
  expect(anchor.mlDsaKey).toBe(readKeys(vendor.workspace).find(({ role }) => role === 'root-ml-dsa')?.spki);
  expect(runtime.includes(anchor.mlDsaKey!)).toBe(true);
});

test('a release, a yank and a renewal do not need the ML-DSA anchor key', async () => {
  const vendor = await open();
  const { workspace, passphrase } = vendor;
  unmount(vendor, 'root-ml-dsa-1');
  const mount = unmount(vendor, 'targets-1', 'targets-2');
  await vendor.build('1.1.0', ['raft']);
  await publish(workspace, passphrase);
  expect((await publish(workspace, null)).written).toBe(false);
  mount();
  await yank(workspace, passphrase, { package: 'raft@1.0.0', level: 'warn', reason: 'slow', replacement: null });
  vendor.clock.set(NOW + 100 * DAY);
  expect((await renew(workspace, passphrase)).written).toBe(true);
  expect(await admit(vendor, 'qm-venture')).toMatchObject({ version: 1, mlDsaKey: 'plugins-ml-dsa-1' });
});

/** Reissues the tree as release 0.1.0 wrote it: without ML-DSA keys, their bundles or `evidence.json`. */
async function stripEvidence({ workspace, passphrase }: VendorBox): Promise<void> {
  const records = readKeys(workspace).filter(({ algorithm }) => algorithm !== 'ml-dsa-87');
  await changeCatalog(
    workspace,
    passphrase,
    {},
    async ({ schemaVersion, kind, vendor, release, packages, yanked, revokedSerials, keys }) => ({
      state: { schemaVersion, kind, vendor, release, packages, yanked, revokedSerials, keys },
      artifacts: [],
      isMetadataRenewal: true,
      resign: new Map([['targets', []]]),
      keyring: openKeyring(workspace, passphrase, records),
    }),
  );
  for (const path of globSync('**/*ml-dsa*', { cwd: workspace.directory })) rmSync(join(workspace.directory, path));
}

test('a workspace without ML-DSA keys signs its earlier versions once the targets keys are mounted', async () => {
  const vendor = await open();
  const { workspace, passphrase } = vendor;
  await stripEvidence(vendor);
  const host = { anchor: currentAnchor(workspace), store: memoryMetadataStore() };
  const mount = unmount(vendor, 'targets-1', 'targets-2');
  rmSync(workspace.paths.builds, { recursive: true });
  await vendor.build('1.1.0', ['raft']);
  expect(await runSigning(vendor, 'publish')).toMatchObject({ code: 0, stderr: expect.stringContaining('no ML-DSA') });
  expect((await admit(vendor, 'qm-venture', host)).demand).toBeUndefined();
  mount();
  await publish(workspace, passphrase);
  expect(await admit(vendor, 'qm-venture', host)).toMatchObject({ mlDsaKey: 'plugins-ml-dsa-1' });
  expect(existsSync(mlDsaPath(vendor, '1.0.0'))).toBe(true);
});

test.each([
  [{ role: 'root-ml-dsa' }, 'plugins-ml-dsa-1', 2],
  [{ role: 'root-ml-dsa', revoke: ['root-ml-dsa-1'] }, 'plugins-ml-dsa-1', 2],
  [{ role: 'plugins-ml-dsa' }, 'plugins-ml-dsa-1', 2],
  [{ role: 'plugins-ml-dsa', revoke: ['plugins-ml-dsa-1'] }, 'plugins-ml-dsa-2', 2],
  [{ role: 'plugins', revoke: ['plugins-1'] }, 'plugins-ml-dsa-1', 1],
] as const)('old and new hosts accept every package after the rotation %j', async (request, mlDsaKey, version) => {
  const vendor = await open();
  const host = { anchor: currentAnchor(vendor.workspace), store: memoryMetadataStore() };
  await admit(vendor, 'qm-venture', host);
  rmSync(vendor.workspace.paths.builds, { recursive: true });
  await rotateKeys(vendor.workspace, vendor.passphrase, request);
  expect(await admit(vendor, 'qm-venture', host)).toMatchObject({ mlDsaKey, version });
  expect(await admit(vendor, 'qm-venture')).toMatchObject({ mlDsaKey, version });
});

test('the anchor key cannot be replaced without its file, which is not needed afterwards', async () => {
  const vendor = await open();
  const anchor = currentAnchor(vendor.workspace);
  const rotate = () => rotateKeys(vendor.workspace, vendor.passphrase, { role: 'root-ml-dsa' });
  const mount = unmount(vendor, 'root-ml-dsa-1');
  await expect(rotate()).rejects.toMatchObject({ hint: expect.stringContaining('Only root-ml-dsa-1 can endorse') });
  mount();
  await rotate();
  unmount(vendor, 'root-ml-dsa-1');
  await rotate();
  expect(await admit(vendor, 'qm-venture', { anchor })).toMatchObject({ version: 3 });
});

test('a lost ML-DSA bundle is signed again only if the workspace has the build', async () => {
  const vendor = await open();
  const build = join(vendor.workspace.paths.builds, 'mechanism-raft-1.0.0');
  rmSync(mlDsaPath(vendor));
  await publish(vendor.workspace, vendor.passphrase);
  expect(await admit(vendor, 'qm-venture')).toMatchObject({ mlDsaKey: 'plugins-ml-dsa-1' });
  for (const path of [mlDsaPath(vendor), `${build}.tgz`, `${build}.json`]) rmSync(path);
  await vendor.build('1.1.0', ['gossip']);
  const { stderr } = await runSigning(vendor, 'publish');
  expect(stderr).toContain(`${RAFT}@1.0.0 gets no additional bundles: no ML-DSA key has signed it`);
  expect(stderr).toContain(codes.publicationCheckFailed);
  expect(existsSync(mlDsaPath(vendor))).toBe(false);
});

test('a version whose name ends like an additional bundle is refused', async () => {
  const vendor = await open();
  await vendor.build('1.1.0-rc.ml-dsa', ['raft']);
  await expect(publish(vendor.workspace, vendor.passphrase)).rejects.toThrow('names a kind of bundle');
});

test('an offline bundle has the policy, and the additional bundles that its tier demands', async () => {
  const { workspace, passphrase, box } = await open();
  const packed = async (tier: TierId): Promise<Buffer> => {
    const { file } = await makeOfflineBundle(workspace, passphrase, { tier, days: 1, out: join(box, tier) });
    return gunzipSync(readFileSync(file));
  };
  const [venture, pro] = [await packed('qm-venture'), await packed('pro')];
  const bundle = 'package/bundles/mechanism-raft-1.0.0.ml-dsa.sigstore.json';
  expect([venture.includes(bundle), pro.includes(bundle)]).toEqual([true, false]);
  expect([venture, pro].map((tar) => tar.includes('package/tuf/targets/evidence.json'))).toEqual([true, true]);
});
