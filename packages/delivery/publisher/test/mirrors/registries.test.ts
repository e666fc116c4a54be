// Each registry's peculiarities, from the first upload to a recall.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { packTarball } from '../../src/build/tarball.ts';
import { runCli, runSigning } from '../run-cli.ts';
import { addMirror, asHost, testVendor } from './as-host.ts';
import { StandIn, TRAITS } from './stand-ins.ts';

const RECALL = ['recall', 'gossip@1.1.0', '--level', 'block', '--reason', 'Loses writes.'];

it.for(Object.keys(TRAITS) as (keyof typeof TRAITS)[])('%s gets a release, a fix and a recall', async (kind) => {
  const [vendor, registry] = [await testVendor(), await StandIn.start(TRAITS[kind])];
  expect(await addMirror(vendor, 'core', registry)).toMatchObject({ code: 0 });
  await vendor.build('1.1.0', ['gossip']);
  expect(await runSigning(vendor, 'publish')).toMatchObject({ code: 0 });
  const upgraded = await asHost(vendor, registry);
  expect(await upgraded.install()).toContain('@hypersync/mechanism-gossip@1.1.0');
  expect(upgraded.address).toBe(registry.address);

  const recall = await runSigning(vendor, ...RECALL);
  expect(recall).toMatchObject({ code: 0 });
  const recalled = await asHost(vendor, registry);
  expect(recalled.catalog.revocations.yanked).toMatchObject([{ version: '1.1.0' }]);
  expect(await recalled.install()).toContain('@hypersync/mechanism-gossip@1.0.0');
  const { versions, 'dist-tags': tags } = registry.packument('mechanism-gossip')!;
  const { cannotDeprecate = false, ownsLatest = false } = registry.traits;
  expect(tags).toMatchObject({ stable: '1.0.0', latest: ownsLatest ? '1.1.0' : '1.0.0' });
  expect(versions['1.1.0']?.deprecated).toBe(cannotDeprecate ? undefined : 'Recalled: Loses writes.');
  expect(recall.stderr.includes('cannot deprecate')).toBe(cannotDeprecate);
  expect(recall.stderr.includes('cannot move the tag latest')).toBe(ownsLatest);
  expect((await runCli(vendor, ['mirror', 'list'])).stdout).toContain('up to date');
  expect(registry.forwarded).toEqual([]);
});

it.for(['Azure Artifacts', 'CodeArtifact'] as const)(
  'a version that %s has lost keeps no recall away',
  async (kind) => {
    const [vendor, registry] = [await testVendor(), await StandIn.start(TRAITS[kind])];
    await addMirror(vendor, 'core', registry);
    await vendor.build('1.1.0', ['gossip', 'crdt']);
    await runSigning(vendor, 'publish');
    registry.remove('mechanism-crdt', '1.0.0');
    const stderr = expect.stringMatching(/cannot serve pinned hosts.*mechanism-crdt@1\.0\.0/);
    expect(await runCli(vendor, ['mirror', 'sync'])).toMatchObject({ code: 0, stderr });

    registry.remove('mechanism-crdt', '1.1.0');
    expect(await runSigning(vendor, ...RECALL)).toMatchObject({
      code: 69,
      stderr: expect.stringMatching(/The mirror core .* is behind.*mechanism-crdt@1\.1\.0/),
    });
    expect((await asHost(vendor, registry)).catalog.revocations.yanked).toHaveLength(1);
    expect((await runCli(vendor, ['status'])).stdout).toContain('behind: it lacks @hypersync/mechanism-crdt@1.1.0');
  },
);

it('refuses a registry that names another address for its tarballs than the one that hosts use', async () => {
  const [vendor, registry] = [await testVendor(), await StandIn.start()];
  const address = registry.address.replace('127.0.0.1', 'localhost');
  const added = await runCli(vendor, [
    'mirror',
    'add',
    'one',
    address,
    '--tier',
    'core',
    '--token-command',
    'echo secret',
  ]);
  expect(added).toMatchObject({ code: 80, stderr: expect.stringContaining('HS-1418') });
  expect(await addMirror(vendor, 'one', registry)).toMatchObject({ code: 0 });
});

it('asks the token command anew for each update', async () => {
  const [vendor, registry] = [await testVendor(), await StandIn.start(TRAITS.CodeArtifact)];
  const file = join(vendor.box, 'short-lived');
  writeFileSync(file, 'secret\n');
  const add = ['mirror', 'add', 'aws', registry.address, '--tier', 'core', '--token-command', `cat '${file}'`];
  expect(await runCli(vendor, add)).toMatchObject({ code: 0 });
  registry.traits.authorization = 'Bearer tomorrow';
  const expired = await runCli(vendor, ['mirror', 'sync']);
  expect(expired).toMatchObject({ code: 69, stderr: expect.stringContaining('mirror add') });
  expect(expired.stderr).not.toContain('secret');
  writeFileSync(file, 'tomorrow\n');
  expect(await runCli(vendor, ['mirror', 'sync'])).toMatchObject({ code: 0 });
});

it('a host refuses a renamed package that carries another tarball than the signed one', async () => {
  const [vendor, registry] = [await testVendor(), await StandIn.start(TRAITS['GitHub Packages'])];
  await addMirror(vendor, 'core', registry);
  const forged = await packTarball(new Map([['signed.tgz', Buffer.from('forged')]]));
  registry.tarballs.set('@acme-pro/hypersync-runtime@0.1.0', Buffer.from(forged.bytes));
  const { dist } = registry.packument('runtime')!.versions['0.1.0']!;
  delete dist['integrity'];
  delete dist['shasum'];
  await expect((await asHost(vendor, registry)).install()).rejects.toMatchObject({ code: 'HS-1408' });
});
