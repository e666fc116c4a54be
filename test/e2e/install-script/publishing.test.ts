// @module-tag slow
import { appendFileSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { sha256Hex } from '@hypersync/base';
import { backup, fsck } from '@hypersync/registry';
import { expect, it } from 'vitest';
import { workspaceStatus } from '../../../packages/delivery/publisher/src/index.ts';
import { cycloneDxViolations } from '../../../packages/delivery/publisher/test/build/cyclonedx.ts';
import { runCli, runSigning } from '../../../packages/delivery/publisher/test/run-cli.ts';
import { PLATFORM, publishInstaller, serve, setInstaller, toyVendor } from './toy-installer.ts';

const download = async (url: string): Promise<Uint8Array> => (await fetch(url)).bytes();

it('one command publishes install.sh and the installer, which need no license, and another withdraws them', async () => {
  const vendor = await toyVendor();
  const url = await serve(vendor);
  expect((await fetch(`${url}/install.sh`)).status).toBe(404);
  expect((await publishInstaller(vendor, '--dry-run')).json()).toMatchObject({ changed: true, written: false });

  const published = (await publishInstaller(vendor)).json();
  expect(published).toMatchObject({
    fingerprint: sha256Hex(await download(`${url}/-/hypersync/tuf/metadata/1.root.json`)),
    downloads: [{ platform: PLATFORM, sha256: sha256Hex(await download(`${url}/hyper-install-${PLATFORM}`)) }],
  });
  expect((await fetch(`${url}/install.sh`)).headers.get('cache-control')).toBe('public, no-cache');
  expect((await publishInstaller(vendor)).json()).toMatchObject({ changed: false, written: false, sequence: 1 });

  const { stdout: sbom } = await runCli(vendor, ['release', 'sbom', '1']);
  expect(cycloneDxViolations(sbom)).toEqual([]);
  expect(JSON.parse(sbom).dependencies).toContainEqual({
    ref: 'pkg:npm/%40hypersync/installer@0.1.0',
    dependsOn: [`pkg:generic/node@26.0.0?platform=${PLATFORM}`],
  });

  const withdrawn = await publishInstaller(vendor, '--platforms', 'none');
  expect(withdrawn.json()).toMatchObject({ changed: true, sequence: 1, downloads: [] });
  for (const path of ['install.sh', `hyper-install-${PLATFORM}`])
    expect((await fetch(`${url}/${path}`)).status).toBe(404);
  expect(readdirSync(join(vendor.workspace.paths.tree, 'installers'))).toEqual([]);
});

it('a platform is never dropped because its Node.js is missing, and an unknown one is refused', async () => {
  const vendor = await toyVendor();
  await publishInstaller(vendor);
  expect((await publishInstaller(vendor, '--platforms', 'windows')).code).toBe(64);
  rmSync(join(vendor.checkout, 'node_modules'), { recursive: true });
  expect((await publishInstaller(vendor)).json()).toMatchObject({ error: { code: 'HS-1716' } });
});

it('a backup has the installer, fsck finds a damaged one, and publishing again repairs it', async () => {
  const vendor = await toyVendor();
  const { tree } = vendor.workspace.paths;
  await publishInstaller(vendor);
  const path = `installers/${PLATFORM}.node`;
  await backup(tree, join(vendor.box, 'backup'), { clock: vendor.clock });
  expect(readFileSync(join(vendor.box, 'backup', path))).toEqual(readFileSync(join(tree, path)));

  appendFileSync(join(tree, path), 'x');
  expect((await fsck(tree, vendor.clock)).faults).toMatchObject([
    { kind: 'changed', message: expect.stringContaining(path) },
  ]);
  expect((await fetch(`${await serve(vendor)}/hyper-install-${PLATFORM}`)).ok).toBe(false);
  await publishInstaller(vendor);
  expect((await fsck(tree, vendor.clock)).faults).toEqual([]);
});

it('install.sh outlasts a rotation of the root, and the installer that replaces it has the new fingerprint', async () => {
  const vendor = await toyVendor();
  const url = await serve(vendor);
  await publishInstaller(vendor);
  const script = await (await fetch(`${url}/install.sh`)).text();
  expect((await runSigning(vendor, 'keys', 'rotate', '--role', 'root')).stderr).toContain('installer publish');
  expect(await (await fetch(`${url}/install.sh`)).text()).toBe(script);

  const old = `${url}/-/hypersync/tuf/targets/${/digest=(\w+)/.exec(script)?.[1]}.hyper-install-${PLATFORM}`;
  expect((await fetch(old)).status).toBe(200);
  const node = (): Buffer => readFileSync(join(vendor.workspace.paths.tree, `installers/${PLATFORM}.node`));
  const shared = node();
  setInstaller(vendor, 'second');
  const fingerprint = sha256Hex(await download(`${url}/-/hypersync/tuf/metadata/2.root.json`));
  expect((await publishInstaller(vendor)).json()).toMatchObject({ fingerprint, sequence: 2 });
  expect((await fetch(old)).status).toBe(404);
  expect(node(), 'Git stores Node.js once').toEqual(shared);
  const whole = await download(`${url}/hyper-install-${PLATFORM}`);
  const first = whole.length - shared.length - 3;
  const range = await fetch(`${url}/hyper-install-${PLATFORM}`, { headers: { range: `bytes=${first}-${first + 9}` } });
  expect(await range.bytes()).toEqual(whole.subarray(first, first + 10));
});

it('a ceremony publishes install.sh', async () => {
  const vendor = await toyVendor();
  const file = join(vendor.box, 'ceremony.json');
  const command = ['--', 'installer', 'publish', '--source', vendor.checkout];
  const passphrase = `${vendor.passphrase.reveal()}\n`;
  const started = await runCli(
    vendor,
    ['keys', 'ceremony', 'start', file, '--passphrase-stdin', ...command],
    passphrase,
  );
  expect(started.code, started.stderr).toBe(0);
  const { keys } = vendor.workspace.paths;
  for (const name of readdirSync(keys).filter((key) => /^targets-\d+\.pem$/.test(key)))
    await runSigning(vendor, 'keys', 'ceremony', 'sign', file, '--key', join(keys, name), '--yes');
  const finished = await runSigning(vendor, 'keys', 'ceremony', 'finish', file);
  expect(finished.code, finished.stderr).toBe(0);
  expect((await fetch(`${await serve(vendor)}/hyper-install-${PLATFORM}`)).status).toBe(200);
});

it('status says why install.sh would not work, and names the command after which it does', async () => {
  const vendor = await toyVendor();
  const { tree } = vendor.workspace.paths;
  const status = async () => (await runCli(vendor, ['status', '--output', 'json'])).json();
  const works = { installScript: { platforms: [PLATFORM], problem: null }, warnings: [] };
  expect((await runCli(vendor, ['status'])).stdout).toMatch(/no install.sh.*Run: hyper-publish installer publish$/m);
  await publishInstaller(vendor, '--platforms', 'none');
  expect(await status()).toMatchObject({
    installScript: { problem: expect.stringContaining('--platforms') },
    warnings: [],
  });
  await publishInstaller(vendor, '--platforms', PLATFORM);
  expect(await status()).toMatchObject(works);

  const download = join(tree, `installers/${PLATFORM}.head`);
  for (const damage of [() => appendFileSync(download, 'x'), () => rmSync(download)]) {
    damage();
    expect((await status())['warnings']).toEqual([expect.stringMatching(/missing or damaged.*installer publish$/)]);
    await publishInstaller(vendor);
    expect(await status()).toMatchObject(works);
  }
  const moved = workspaceStatus({ ...vendor.workspace, registry: 'http://127.0.0.1:1' });
  expect(moved.installScript?.problem).toContain('another registry');
  vendor.clock.set(vendor.clock.now() + 31 * 86_400_000);
  expect((await status())['warnings']).toContainEqual(expect.stringMatching(/^install.sh fails.*--renew$/));
});
