import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { copyTree } from '../e2e/harness/vendor.ts';
import { SEED } from '../seed.ts';
import { IS_LONG } from '../strict.ts';
import { BUCKET_TREE, serveBucket } from './harness/bucket.ts';
import { CURRENT } from './harness/checkout.ts';
import {
  currentVersions,
  installedPackages,
  releasedDeployment,
  TIER,
  upgradedDeployment,
  versionsByName,
  type Deployment,
} from './harness/deployment.ts';
import { Scratch } from './harness/fixture.ts';
import { output, runtimeOf } from './harness/programs.ts';
import { NEWEST, isSampled, isSince020, RELEASES } from './releases.ts';

describe.for(RELEASES)('the vendor and the host that $version stored', (release) => {
  let released: Deployment;
  let upgraded: Deployment;
  beforeAll(async () => {
    released = await releasedDeployment(release);
    upgraded = await upgradedDeployment(release);
  });

  it('the current publisher lists the same keys and licenses', async () => {
    using copy = released.copy();
    expect(await copy.publish(CURRENT, 'keys', 'list')).toMatchObject(copy.recordedOutput().keys);
    expect(await copy.publish(CURRENT, 'license', 'show')).toMatchObject(copy.recordedOutput().licenses);
  });

  it('the current installer reports the same packages, evidence and generations', async () => {
    using copy = released.copy();
    for (const command of ['verify', 'generations']) {
      expect(await copy.install(upgraded.installer, command)).toMatchObject(copy.recordedOutput()[command]);
    }
  });

  it('the current programs publish from the workspace and upgrade the installation', async () => {
    await upgraded.shell.outputInProcess('hyper-registry', 'verify', '--tree', upgraded.tree);
    expect(versionsByName(installedPackages(upgraded.root))).toEqual(currentVersions());
  });

  if (isSampled(release, 'later')) {
    it('the current installer rolls the upgrade back', async () => {
      using copy = upgraded.copy();
      await copy.install(copy.installer, 'rollback', '--to', '1');
      expect(versionsByName(installedPackages(copy.root))).toEqual(versionsByName(released.hostBuilds()));
    });
  }

  it('the current installer accepts the offline bundle with the license', async () => {
    using host = new Scratch();
    const flags = ['--tier', TIER, '--license', released.license, '--offline', released.bundle, '--root', host.path];
    expect(await released.shell.output(upgraded.installer, 'plan', ...flags)).toMatchObject({ changed: true });
    if (!isSampled(release, 'oldest')) return;
    expect(await released.shell.output(upgraded.installer, ...flags)).toMatchObject({ selfTest: { ok: true } });
    expect(versionsByName(installedPackages(host.path))).toEqual(versionsByName(released.hostBuilds()));
  });

  it('the current runtime opens the installation, and runs its plugins unless they are too old', async () => {
    using copy = released.copy();
    const plugins = readdirSync(join(copy.root, 'current/plugins')).sort();
    const listed = await output(runtimeOf(upgraded.root), 'list', '--root', copy.root);
    expect(listed.mechanisms).toMatchObject(plugins.map((id) => ({ id })));
    const sample = plugins.filter((_, i) => IS_LONG || i % 5 === SEED % 5);
    const flags = sample.flatMap((id) => ['--mechanism', id]);
    const result = output(runtimeOf(upgraded.root), 'self-test', '--root', copy.root, ...flags);
    if (release !== NEWEST) await expect(result).rejects.toThrow('too old for feature version');
    else expect((await result).mechanisms).toMatchObject(sample.map((mechanism) => ({ mechanism, ok: true })));
  });
});

describe.for(RELEASES.filter(isSince020))('the evidence, bucket and ceremony that $version stored', (release) => {
  it('the stored ML-DSA key and evidence policy admit every package of an upgrade', async () => {
    using copy = (await upgradedDeployment(release)).copy();
    const { runtime, plugins } = await copy.install(copy.installer, 'verify');
    const packages = [runtime, ...plugins];
    expect(packages).toHaveLength(installedPackages(copy.root).length);
    for (const { additionalEvidence } of packages) expect(additionalEvidence.mlDsaKey).toBe('plugins-ml-dsa-1');
  });

  it('the current registry serves every tarball from the bucket, and the current publisher commits to it', async () => {
    const released = await releasedDeployment(release);
    using objects = new Scratch(join(released.directory, 'bucket'));
    using bucket = await serveBucket(objects.path);
    using copy = released.copy(bucket.env);
    copyTree(join(copy.directory, 'vendor-with-bucket'), copy.workspace);
    const [yanked] = copy.hostBuilds();
    await copy.publish(CURRENT, 'yank', `${yanked!.name}@${yanked!.version}`, '--level', 'warn', '--reason', 'a test');
    await copy.shell.outputInProcess('hyper-registry', 'verify', '--tree', BUCKET_TREE);
    await copy.shell.withRegistry(CURRENT, BUCKET_TREE, async (url) => {
      const headers = { authorization: `Bearer ${readFileSync(copy.license, 'utf8').trim()}` };
      expect(await (await fetch(`${url}/${yanked!.name}`, { headers })).text()).toContain('a test');
      for (const { name, version, sha512 } of copy.builds()) {
        const response = await fetch(`${url}/${name}/-/${name.split('/')[1]}-${version}.tgz`, { headers });
        const digest = await crypto.subtle.digest('SHA-512', await response.arrayBuffer());
        expect(Buffer.from(digest).toString('hex'), name).toBe(sha512);
      }
    });
  });

  it('the current publisher adds the missing signature to a ceremony and publishes its change', async () => {
    using copy = (await releasedDeployment(release)).copy();
    copyTree(join(copy.directory, 'vendor-in-ceremony'), copy.workspace);
    const file = join(copy.directory, 'ceremony.json');
    const packument = (): string =>
      readFileSync(join(copy.tree, 'packages/@hypersync/mechanism-gossip/packument.json'), 'utf8');
    expect(packument()).not.toContain('decided in a ceremony');
    const key = join(copy.workspace, 'keys/targets-2.pem');
    await copy.publish(CURRENT, 'keys', 'ceremony', 'sign', file, '--key', key, '--yes');
    await copy.publish(CURRENT, 'keys', 'ceremony', 'finish', file);
    expect(packument()).toContain('decided in a ceremony');
    await copy.shell.outputInProcess('hyper-registry', 'verify', '--tree', copy.tree);
  });
});
