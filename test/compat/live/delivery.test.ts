import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { checkOut, CURRENT, type Checkout } from '../harness/checkout.ts';
import {
  currentInstallation,
  currentVersions,
  installedPackages,
  releasedDeployment,
  TIER,
  upgradedDeployment,
  versionsByName,
  type Deployment,
} from '../harness/deployment.ts';
import { output, runtimeOf } from '../harness/programs.ts';
import { NEWEST as release } from '../releases.ts';
import { fieldsOf } from '../surface/json.ts';
import { missing } from '../surface/missing.ts';
import { registrySurface } from '../surface/registry.ts';
import { describedOnce } from '../surface/released.ts';

describe(`the programs of ${release.version}`, () => {
  let released: Deployment;
  beforeAll(async () => void (released = await releasedDeployment(release)));

  it('its installer upgrades to what the current publisher published, and rolls back', async () => {
    using vendor = (await upgradedDeployment(release)).copy();
    // This puts release lines into the tiers' roles.
    await vendor.publish(CURRENT, 'release', 'require', '2');
    // This puts successors into the snapshot, and replaces the license that the host presents.
    await vendor.publish(CURRENT, 'license', 'renew', '--customer', 'Customer');
    using copy = released.copy();
    await copy.shell.withRegistry(CURRENT, vendor.tree, (url) =>
      copy.install(copy.installer, 'upgrade', '--registry', url),
    );
    expect(versionsByName(installedPackages(copy.root))).toEqual(currentVersions());
    await copy.install(copy.installer, 'verify');
    await output(runtimeOf(copy.root), 'list');
    await copy.install(copy.installer, 'rollback', '--to', '1');
    expect(versionsByName(installedPackages(copy.root))).toEqual(versionsByName(released.hostBuilds()));
  });

  it('its installer accepts a license from the current publisher', async () => {
    using copy = released.copy();
    const license = join(copy.directory, 'renewed.jwt');
    await copy.publish(CURRENT, 'license', 'issue', '--customer', 'Customer', '--tier', TIER, '--out', license);
    await copy.install(copy.installer, 'plan', '--tier', TIER, '--license', license, '--offline', copy.bundle);
  });

  it('its installer installs and upgrades from offline bundles whose packages were re-signed', async () => {
    using copy = released.copy();
    await copy.publish(CURRENT, 'license', 'renew', '--customer', 'Customer');
    await copy.publish(CURRENT, 'keys', 'rotate', '--role', 'plugins', '--revoke', 'plugins-1');
    await copy.publish(CURRENT, 'bundle', '--tier', 'core', '--valid-for', '365d', '--out', copy.bundle);
    const root = ['--root', join(copy.directory, 'offline host')];
    const installed = await copy.shell.output(copy.installer, '--tier', 'core', '--offline', copy.bundle, ...root);
    expect(installed).toMatchObject({ selfTest: { ok: true } });
    expect(JSON.stringify(await copy.shell.output(copy.installer, 'verify', ...root))).toContain('plugins-2');

    await copy.publish(CURRENT, 'bundle', '--tier', TIER, '--out', copy.bundle);
    const upgraded = await copy.install(copy.installer, 'upgrade', '--offline', copy.bundle);
    expect(upgraded).toMatchObject({ changed: true, selfTest: { ok: true } });
  });

  it('the current registry answers every route of its registry with the same fields', async () => {
    const surface = (server: Checkout): Promise<readonly string[]> =>
      released.shell.withRegistry(server, released.tree, (url) => registrySurface(url, released));
    const expected = await describedOnce(release, 'registry', async () => surface(await checkOut(release)));
    expect(missing(expected, await surface(CURRENT))).toEqual([]);
  });
});

it.for([
  'list',
  'list --tier PRO',
  'info raft',
  'tier-info',
  'compare raft pbft',
  'recommend --nodes 5',
  'explain HS-1301',
])('hypersync %s prints every JSON field that the newest release printed', async (command) => {
  const args = command.split(' ');
  const current = fieldsOf(await output(runtimeOf(await currentInstallation()), ...args));
  const { root } = await releasedDeployment(release);
  const released = await describedOnce(release, `hypersync ${command}`, () => output(runtimeOf(root), ...args));
  expect(missing(fieldsOf(released), current)).toEqual([]);
});

it(`the installer and runtime of ${release.version} take a hotfix of their line`, async () => {
  using vendor = (await upgradedDeployment(release)).copy();
  using copy = (await releasedDeployment(release)).copy();
  await vendor.publish(CURRENT, 'build', 'gossip', '--version', '1.0.99', '--source', (await checkOut(release)).root);
  await vendor.publish(CURRENT, 'publish', 'gossip@1.0.99', '--from', '1', '--channel', 'lts');
  const before = versionsByName(installedPackages(copy.root));
  await copy.shell.withRegistry(CURRENT, vendor.tree, (url) =>
    copy.install(copy.installer, 'upgrade', '--channel', 'lts', '--registry', url),
  );
  expect(versionsByName(installedPackages(copy.root))).toEqual({
    ...before,
    '@hypersync/mechanism-gossip': '1.0.99',
  });
});
