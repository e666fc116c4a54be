import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { checkOut, CURRENT, readPackage, type Checkout } from './checkout.ts';
import { releasedDeployment, temporaryDirectory, TIER, upgradedDeployment, type Deployment } from './deployment.ts';
import { output, runtimeOf, withRegistry } from './programs.ts';
import { RELEASES } from './releases.ts';
import { fieldsOf } from './surface/json.ts';
import { missing } from './surface/missing.ts';
import { breakingTypeChanges } from './surface/types.ts';

function installedPackages(root: string) {
  const directories = ['runtime', ...globSync('plugins/*', { cwd: join(root, 'current') })];
  return directories.map((directory) => readPackage(join(root, 'current', directory)));
}

function installedVersions(root: string) {
  return Object.fromEntries(installedPackages(root).map(({ name, version }) => [name, version]));
}

/** The version of each published package according to the sources. */
function sourceVersions(checkout: Checkout) {
  const packages = checkout.packages().map(({ name, version }) => [name.replace('/cli', '/runtime'), version] as const);
  return Object.fromEntries(packages.filter(([name]) => /\/(runtime|mechanism-.+)$/.test(name)));
}

/** The status and the JSON fields of the response to each registry route, with and without a license. */
async function registrySurface(url: string, { license, root }: Deployment) {
  const version = installedVersions(root)['@hypersync/mechanism-raft'];
  const npmRoutes = [
    '/@hypersync%2fmechanism-raft',
    '/@hypersync/mechanism-raft',
    `/@hypersync/mechanism-raft/-/mechanism-raft-${version}.tgz`,
    `/-/npm/v1/attestations/@hypersync%2fmechanism-raft@${version}`,
    '/-/npm/v1/keys',
    '/-/ping',
    '/-/whoami',
    '/-/v1/search?text=raft',
  ];
  const routes = [
    ...npmRoutes,
    ...npmRoutes.map((route) => `/tiers/pro${route}`),
    `/-/hypersync/bundles/mechanism-raft-${version}.sigstore.json`,
    '/-/hypersync/tuf/metadata/1.root.json',
    '/-/hypersync/tuf/metadata/timestamp.json',
  ];
  const callers = { anonymous: {}, licensed: { authorization: `Bearer ${readFileSync(license, 'utf8').trim()}` } };
  const lines = [];
  for (const [caller, headers] of Object.entries(callers)) {
    for (const route of routes) {
      const response = await fetch(url + route, { headers });
      const body = await response.text();
      const isJson = response.headers.get('content-type')?.includes('json');
      lines.push(...fieldsOf(isJson ? JSON.parse(body) : null, `${caller} ${route} ${response.status} $`));
    }
  }
  return lines;
}

describe.for(RELEASES)('a vendor and a host on $version', (release) => {
  let checkout: Checkout;
  let released: Deployment;
  beforeAll(async () => {
    checkout = await checkOut(release);
    released = await releasedDeployment(release);
  });

  /** Builds the current installer for a workspace. It accepts that workspace's latest release and newer ones. */
  async function currentInstaller(deployment: Deployment) {
    const directory = temporaryDirectory();
    await deployment.publish(CURRENT, 'installer', '--out', directory);
    return join(directory, 'hyper-install/hyper-install.mjs');
  }

  it('the current publisher publishes from its workspace, and its installer upgrades and rolls back', async () => {
    const { installer, root, tree } = (await upgradedDeployment(release)).copy();
    await output(CURRENT.program('hyper-registry'), 'fsck', '--tree', tree);
    expect(installedVersions(root)).toEqual(sourceVersions(CURRENT));
    await output(installer, 'verify', '--root', root);
    await output(installer, 'rollback', '--to', '1', '--root', root);
    expect(installedVersions(root)).toEqual(sourceVersions(checkout));
  });

  it('the installed libraries keep their exports and types', async () => {
    const { root } = await upgradedDeployment(release);
    expect(breakingTypeChanges(installedPackages(released.root), installedPackages(root))).toEqual([]);
  });

  it('the current publisher lists its keys and licenses, and its installer accepts a new license', async () => {
    const copy = released.copy();
    for (const command of [
      ['keys', 'list'],
      ['license', 'show'],
    ]) {
      expect(await copy.publish(CURRENT, ...command)).toMatchObject(await copy.publish(checkout, ...command));
    }
    const license = join(copy.directory, 'renewed.jwt');
    await copy.publish(CURRENT, 'license', 'issue', '--customer', 'Customer', '--tier', TIER, '--out', license);
    const flags = ['--tier', TIER, '--license', license, '--offline', copy.bundle, '--root', copy.root];
    await output(copy.installer, 'plan', ...flags);
  });

  it('the current registry serves its tree on the same routes with the same fields', async () => {
    const surface = (server: Checkout) => withRegistry(server, released.tree, (url) => registrySurface(url, released));
    expect(missing(await surface(checkout), await surface(CURRENT))).toEqual([]);
  });

  it('the current installer verifies, upgrades and rolls back its installation', async () => {
    const copy = released.copy();
    const installer = await currentInstaller(copy);
    for (const command of ['verify', 'generations']) {
      const before = await output(copy.installer, command, '--root', copy.root);
      expect(await output(installer, command, '--root', copy.root)).toMatchObject(before);
    }
    const { tree } = await upgradedDeployment(release);
    await withRegistry(CURRENT, tree, (url) => output(installer, 'upgrade', '--registry', url, '--root', copy.root));
    expect(installedVersions(copy.root)).toEqual(sourceVersions(CURRENT));
    await output(installer, 'rollback', '--to', '1', '--root', copy.root);
    expect(installedVersions(copy.root)).toEqual(sourceVersions(checkout));
  });

  it('the current installer installs its offline bundle with its license', async () => {
    const copy = released.copy();
    const root = join(copy.directory, 'offline host');
    const flags = ['--tier', TIER, '--license', copy.license, '--offline', copy.bundle, '--root', root];
    expect(await output(await currentInstaller(copy), ...flags)).toMatchObject({ selfTest: { ok: true } });
    expect(installedVersions(root)).toEqual(sourceVersions(checkout));
  });

  it('the current runtime opens its installation and runs its plugins', async () => {
    const { root } = await upgradedDeployment(release);
    const result = await output(runtimeOf(root), 'self-test', '--root', released.copy().root);
    expect(result.mechanisms).toHaveLength(installedPackages(released.root).length - 1);
  });

  it.for([
    'list',
    'list --tier PRO',
    'info raft',
    'tier-info',
    'compare raft pbft',
    'recommend --nodes 5',
    'explain HS-1301',
  ])('hypersync %s prints every JSON field that it printed', async (command) => {
    const args = command.split(' ');
    const { root } = await upgradedDeployment(release);
    const [before, after] = await Promise.all([released.root, root].map((one) => output(runtimeOf(one), ...args)));
    expect(missing(fieldsOf(before), fieldsOf(after))).toEqual([]);
  });
});
