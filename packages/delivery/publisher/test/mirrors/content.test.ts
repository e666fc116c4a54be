// What a mirror gets, and what it must never get.
import { openSuccessors, parseLicenseKeys, verifyLicense } from '@hypersync/entitlement';
import { expect, it } from 'vitest';
import { packArtifact } from '../../src/build/artifact.ts';
import { SBOM_FILE, softwareBillOfMaterials } from '../../src/build/sbom.ts';
import { storeBuild } from '../../src/builds.ts';
import { licenseToken } from '../../src/licenses.ts';
import { consentOfToNpm } from '../../src/mirrors/commands.ts';
import { runCli, runSigning } from '../run-cli.ts';
import { makeVendorBox } from '../test-vendor.ts';
import { addMirror, asHost, testVendor, unpack } from './as-host.ts';
import { StandIn, TRAITS } from './stand-ins.ts';

const HIGHER = /paxos|pbft|tendermint|hotstuff|proof-of-stake|riemannian|geometric/;

function metadataOf(registry: StandIn) {
  return unpack(
    registry.tarballs.get(`@hypersync/metadata@${registry.packument('metadata')?.['dist-tags']['latest']}`)!,
  );
}

it('publish --to-npm fills a registry once, and registers it', async () => {
  const [vendor, registry] = [await testVendor(), await StandIn.start({ ...TRAITS.plain, authorization: null })];
  const copy = async (...flags: string[]) =>
    (await runCli(vendor, ['publish', '--to-npm', registry.address, '--output', 'json', ...flags])).json();
  expect(await copy()).toMatchObject({ error: { exitCode: 64 } });
  expect(await runSigning(vendor, 'publish', '--tier', 'pro')).toMatchObject({ code: 64 });
  expect(await copy('--tier', 'all', '--dry-run')).toMatchObject({ planned: { length: 7 } });
  expect(registry.writes).toBe(0);
  expect(await copy('--tier', 'all')).toMatchObject({ published: { length: 7 } });
  expect(await copy('--tier', 'all')).toMatchObject({ published: [], existing: { length: 7 } });
  expect([...(await metadataOf(registry)).keys()]).toEqual(
    expect.arrayContaining([
      'package/tuf/targets/evidence.json',
      'package/bundles/mechanism-gossip-1.0.0.ml-dsa.sigstore.json',
    ]),
  );
  await vendor.build('1.1.0', ['gossip']);
  await runSigning(vendor, 'publish');
  expect(await (await asHost(vendor, registry)).install()).toContain('@hypersync/mechanism-gossip@1.1.0');
});

it('publish --to-npm does not consent to an open registry on another machine', async () =>
  expect(await consentOfToNpm('https://npm.example/')).toEqual({}));

it('gets each version of a library, also without a new release, and moves latest after its recall', async () => {
  const [vendor, registry] = [await testVendor(), await StandIn.start()];
  await addMirror(vendor, 'core', registry);
  const publish = async (version: string, ...flags: string[]) => {
    const subject = { name: '@hypersync/client', version };
    const files = new Map([
      ['package.json', Buffer.from(JSON.stringify(subject))],
      [SBOM_FILE, Buffer.from(softwareBillOfMaterials(subject, []))],
    ]);
    const about = { kind: 'library', ...subject, mechanism: null, interface: '^1.0.0' } as const;
    storeBuild(vendor.workspace, await packArtifact(about, files));
    expect(await runSigning(vendor, 'publish', ...flags)).toMatchObject({ code: 0 });
    return registry.packument('client')?.['dist-tags'];
  };
  for (const version of ['0.1.0', '0.1.1']) expect(await publish(version)).toEqual({ latest: version });
  await runSigning(vendor, 'recall', '@hypersync/client@0.1.1', '--level', 'warn', '--reason', 'Slow.');
  const versions = { '0.1.1': { deprecated: 'Recalled: Slow.' } };
  expect(registry.packument('client')).toMatchObject({ 'dist-tags': { latest: '0.1.0' }, versions });
  expect((await runCli(vendor, ['release', 'sbom', '1'])).stdout).toContain('client@0.1.0');
  // Only hosts read signature bundles, and they install nothing outside a release.
  expect([...(await metadataOf(registry)).keys()].join()).not.toContain('bundles/client');

  const last = ['recall', '@hypersync/client@0.1.0', '--level'];
  expect((await runSigning(vendor, ...last, 'warn', '--reason', 'Slow.')).stderr).toContain('Every stable version of');
  await runSigning(vendor, ...last, 'none');

  // A library of another channel becomes stable with its runtime, or when it is promoted.
  await vendor.build('0.2.0', ['runtime']);
  expect(await publish('0.2.0', '--channel', 'beta', '--name', 'next')).toEqual({
    latest: '0.1.0',
    candidate: '0.2.0',
  });
  await runSigning(vendor, 'channel', 'set', 'stable', 'next');
  expect(await publish('0.2.1', 'client@0.2.1', '--channel', 'beta')).toEqual({ latest: '0.2.0', candidate: '0.2.1' });
  await runSigning(vendor, 'promote', 'client@0.2.1');
  expect(registry.packument('client')?.['dist-tags']).toEqual({ latest: '0.2.1' });
});

it('carries the successor of a license as soon as it is renewed', async () => {
  const [vendor, registry] = [await testVendor(), await StandIn.start()];
  await addMirror(vendor, 'core', registry);
  await runSigning(vendor, 'license', 'issue', '--customer', 'Globex', '--tier', 'PRO', '--serial', 'L-1');
  await runSigning(vendor, 'license', 'renew', 'L-1', '--serial', 'L-2');
  const { licenseKeys, successors } = (await asHost(vendor, registry)).catalog;
  const [token, keys] = [licenseToken(vendor.workspace, 'L-1'), parseLicenseKeys(licenseKeys, 'keys')];
  const held = { token, license: await verifyLicense(token, keys) };
  expect(await openSuccessors(held, keys, successors.entriesNear)).toMatchObject([{ license: { serial: 'L-2' } }]);
});

it('sends older releases and channels, and nothing of a higher tier, a quarantine or a candidate', async () => {
  const [vendor, registry] = [await testVendor('published every tier'), await StandIn.start()];
  for (const [version, ...flags] of [
    ['1.1.0'],
    ['1.2.0'],
    ['2.0.0-rc.1', '--channel', 'v2'],
    ['3.0.0', '--stage', 'candidate'],
  ]) {
    await vendor.build(version, ['raft', 'paxos']);
    expect(await runSigning(vendor, 'publish', ...flags)).toMatchObject({ code: 0 });
  }
  await runSigning(vendor, 'recall', 'raft@1.1.0', '--level', 'quarantine', '--reason', 'Bad.');
  expect(await addMirror(vendor, 'basic', registry, 'Basic')).toMatchObject({ code: 0 });
  const raft = registry.packument('mechanism-raft');
  expect(Object.keys(raft!.versions)).toEqual(['1.0.0', '1.2.0', '2.0.0-rc.1']);
  const tags = { latest: '1.2.0', stable: '1.2.0', candidate: '2.0.0-rc.1', 'channel-v2': '2.0.0-rc.1' };
  expect(raft).toMatchObject({ 'dist-tags': tags });
  expect([...registry.packuments.keys()].join()).not.toMatch(HIGHER);
  const files = [...(await metadataOf(registry))];
  const naming = files.filter(([path, bytes]) => HIGHER.test(path + Buffer.from(bytes).toString()));
  // The signed list of who may sign which package is one file for all tiers.
  expect(naming.map(([path]) => path)).toEqual(['package/tuf/targets/policy.json']);
  expect(await (await asHost(vendor, registry)).install()).toContain('@hypersync/mechanism-gossip@1.0.0');
});

it('widens a registry only with consent, and never narrows it', async () => {
  const [vendor, registry] = [await testVendor('published every tier'), await StandIn.start()];
  const add = async (tier: string, ...flags: string[]) =>
    (await addMirror(vendor, 'one', registry, tier, ...flags)).json();
  await add('basic');
  for (const [tier = '', ...flags] of [['all'], ['core', '--widen'], ['pro']])
    expect(await add(tier, ...flags)).toMatchObject({ error: { hint: expect.stringContaining('--tier basic') } });
  expect(registry.packument('mechanism-paxos')).toBeUndefined();
  expect(await runCli(vendor, ['mirror', 'sync'])).toMatchObject({ code: 0, stdout: expect.stringContaining('Basic') });
  const published = expect.arrayContaining(['@hypersync/mechanism-paxos@1.0.0', '@hypersync/metadata@1.1.103']);
  expect(await add('pro', '--widen')).toMatchObject({ tier: 'pro', published });
  // An update that has ended before the metadata leaves no record of its tier.
  registry.packuments.delete('@hypersync/metadata');
  expect(await add('basic')).toMatchObject({
    error: { message: expect.stringContaining('which Basic does not include') },
  });
});

it('sends no paid plugin to a registry that anybody can read, unless the vendor consents', async () => {
  const vendor = await testVendor('published every tier');
  const registry = await StandIn.start({ ...TRAITS.plain, authorization: null });
  const refused = await addMirror(vendor, 'pro', registry, 'pro');
  expect(refused).toMatchObject({ code: 78, stderr: expect.stringContaining('--allow-anonymous') });
  expect((await runCli(vendor, ['mirror', 'sync'])).stdout).toContain('There are no mirrors');
  expect([...registry.packuments.keys()]).toEqual(['@hypersync/runtime']);
  expect(await addMirror(vendor, 'pro', registry, 'pro', '--allow-anonymous')).toMatchObject({ code: 0 });
  expect(registry.packument('mechanism-paxos')).toBeDefined();
});

it('refuses a registry that another workspace has filled', async ({ onTestFinished }) => {
  const [vendor, other, registry] = [await testVendor(), await makeVendorBox(), await StandIn.start()];
  onTestFinished(() => other.remove());
  await addMirror(vendor, 'core', registry);
  await other.build();
  await runSigning(other, 'publish');
  const { writes } = registry;
  expect((await addMirror(other, 'core', registry)).stderr).toContain('Another workspace has filled this registry');
  expect(registry.writes).toBe(writes);
  expect((await runCli(other, ['mirror', 'list'])).stdout).toContain('There are no mirrors');
});
