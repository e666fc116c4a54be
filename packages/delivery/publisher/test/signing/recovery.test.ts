// @module-tag slow
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseLicenseKeys } from '@hypersync/entitlement';
import type { MetadataStore, TrustedCatalog } from '@hypersync/trust';
import { afterAll, afterEach, beforeEach, describe, expect, test } from 'vitest';
import { readBounded } from '../../src/durable-files.ts';
import { listLicenses, readKeys } from '../../src/index.ts';
import { readHistory } from '../../src/releases/history.ts';
import { STATE_PATH } from '../../src/tree/catalog-state.ts';
import { DAY, readHeads } from '../../src/tree/tuf-author.ts';
import { runCli } from '../run-cli.ts';
import { ALL, CORE, NOW, readTree, vendorThat, type VendorBox } from '../test-vendor.ts';

let vendor: VendorBox;
const path = (name: string): string => join(vendor.box, name);
const run = (...args: string[]) => runCli(vendor, [...args, '--passphrase-file', path('pass')]);
const tree = () => readTree(vendor.workspace.paths.tree, (name) => name.includes('lock'));
const refused = (text: string) => ({ stderr: expect.stringMatching(new RegExp(`error .*${text}`, 's')) });

async function succeed(...args: string[]): Promise<Record<string, never>> {
  const { code, stderr, json } = await run(...args, '--output', 'json');
  expect(code, stderr).toBe(0);
  return json();
}

const hostStore: MetadataStore = {
  read: async (name) => readBounded(path(`host/trust/${name}`), 1 << 20),
  write: async (name, bytes) => writeFileSync(path(`host/trust/${name}`), bytes),
  remove: async (name) => rmSync(path(`host/trust/${name}`), { force: true }),
};

/** Refreshes a host that remembers everything that it has accepted. */
async function refreshHost(): Promise<{ catalog: TrustedCatalog; release: number; gossip: string | undefined }> {
  const catalog = await vendor.client({ store: hostStore });
  await catalog.releases?.('core');
  await catalog.additionalRules?.('core');
  const { manifest } = await catalog.tierManifest('core');
  const gossip = manifest.plugins.find(({ mechanism }) => mechanism.id === 'gossip')?.version;
  return { catalog, release: manifest.release, gossip };
}

async function publishGossip(version: string, ...flags: string[]): Promise<void> {
  await vendor.build(version, ['gossip']);
  await succeed('publish', ...flags);
}

const backUp = (): void => cpSync(vendor.workspace.directory, path('backup'), { recursive: true });

/** Restores the backup, and leaves the newest tree in `served`. */
async function restore(): Promise<void> {
  await refreshHost();
  renameSync(vendor.workspace.paths.tree, path('served'));
  rmSync(vendor.workspace.directory, { recursive: true });
  cpSync(path('backup'), vendor.workspace.directory, { recursive: true });
}

const LATER = NOW + 200 * DAY;
/** The outcomes of `workAfterBackup`, by the number of rotations. */
const histories = new Map<number, string>();

/** Publishes a release, a recall, a license and its revocation, and replaces the given keys. */
async function workAfterBackup(...rotations: readonly string[][]): Promise<void> {
  const known = histories.get(rotations.length);
  if (known !== undefined) {
    rmSync(vendor.box, { recursive: true });
    cpSync(known, vendor.box, { recursive: true });
    vendor.clock.set(LATER);
    return;
  }
  backUp();
  await publishGossip('1.1.0');
  await succeed(
    'license',
    'issue',
    '--customer',
    'Globex',
    '--tier',
    'PRO',
    '--serial',
    'L-1',
    '--out',
    path('L-1.jwt'),
  );
  await succeed('license', 'revoke', 'L-1');
  for (const flags of rotations) await succeed('keys', 'rotate', '--role', ...flags);
  vendor.clock.set(LATER);
  await succeed('publish', '--renew');
  await succeed('yank', 'crdt@1.0.0', '--level', 'warn', '--reason', 'slow');
  await restore();
  histories.set(rotations.length, mkdtempSync(join(tmpdir(), 'history-')));
  cpSync(vendor.box, histories.get(rotations.length) ?? '', { recursive: true });
}

function expectRevocationsKept({ revocations, licenseKeys }: TrustedCatalog): void {
  expect(revocations.yanked).toMatchObject([{ package: '@hypersync/mechanism-crdt', level: 'warn' }]);
  expect(parseLicenseKeys(licenseKeys, 'license keys').revokedSerials).toEqual(['L-1']);
}

/** Checks that no numbered metadata file has other content than it had in the served tree. */
function expectNoVersionReused(): void {
  const now = tree();
  const numbered = [...readTree(path('served'))].filter(([name]) => /^tuf\/metadata\/\d/.test(name));
  expect(numbered.filter(([name, text]) => (now.get(name) ?? text) !== text)).toEqual([]);
}

const ROTATIONS = [
  ['timestamp'],
  ['tier-core'],
  ['plugins', '--revoke', 'plugins-1'],
  ['npm'],
  ['licenses'],
  ['plugins-ml-dsa'],
];

beforeEach(async () => {
  vendor = await vendorThat('published');
  writeFileSync(path('pass'), vendor.passphrase.reveal());
  mkdirSync(path('host/trust'), { recursive: true });
});
afterEach(() => vendor.remove());
afterAll(() => {
  for (const folder of histories.values()) rmSync(folder, { recursive: true });
});

describe('if the served tree survives', () => {
  test('the workspace adopts it without signing, and the next release follows it', async () => {
    await workAfterBackup();
    const before = tree();
    expect(await succeed('recover', '--from', path('served'), '--dry-run')).toMatchObject({ release: 2 });
    expect(tree()).toEqual(before);
    const recovered = await runCli(vendor, ['recover', '--from', path('served'), '--license', path('L-1.jwt')]);
    expect(recovered).toMatchObject({ code: 0, stdout: expect.stringContaining('continues after release 2') });
    expect(listLicenses(vendor.workspace)).toMatchObject([{ terms: { serial: 'L-1', sequence: 1 }, revoked: true }]);
    await publishGossip('1.2.0');
    const { catalog, ...installed } = await refreshHost();
    expect(installed).toEqual({ release: 3, gossip: '1.2.0' });
    expectRevocationsKept(catalog);
    expectNoVersionReused();
  });

  test('an older key list signs nothing until the keys that it lacks are replaced', async () => {
    await workAfterBackup(...ROTATIONS);
    cpSync(path('served'), vendor.workspace.paths.tree, { recursive: true });
    expect(await run('publish')).toMatchObject(refused('HS-1745.*older than the tree'));
    expect(await run('license', 'issue', '--customer', 'Initech', '--tier', 'PRO')).toMatchObject(refused('HS-1745'));
    const { replacedKeys } = await succeed('recover');
    expect(replacedKeys).toEqual([
      'timestamp-2',
      'tier-core-2',
      'plugins-2',
      'licenses-2',
      'plugins-ml-dsa-2',
      'npm-2',
    ]);
    await publishGossip('1.2.0');
    const { catalog } = await refreshHost();
    expect(catalog.policy.keys.map(({ revoked }) => revoked)).toEqual([true, false, false]);
    expectRevocationsKept(catalog);
    expectNoVersionReused();
  });

  test('a wrong passphrase or a missing key changes nothing', async () => {
    await workAfterBackup(...ROTATIONS);
    const { directory, paths } = vendor.workspace;
    const files = () => readTree(directory, (name) => name.includes('lock'));
    const before = files();
    const wrong = await runCli(
      vendor,
      ['recover', '--from', path('served'), '--passphrase-stdin'],
      'another passphrase\n',
    );
    expect(wrong).toMatchObject(refused('HS-1705.*this passphrase'));
    renameSync(join(paths.keys, 'targets-2.pem'), path('key'));
    expect(await run('recover', '--from', path('served'))).toMatchObject(refused('HS-1705.*targets-2.pem is missing'));
    renameSync(path('key'), join(paths.keys, 'targets-2.pem'));
    expect(files()).toEqual(before);
  });

  test.each([
    ['without a recall', /"yanked": \[\n.*\]/s, '"yanked":[]', 'targets.json'],
    ['without a revoked license', '"revokedSerials": ["L-1"]', '"revokedSerials":[]', 'targets.json'],
    ['with a lower release number', /^  "release": 2,/m, '"release":1,', 'releases.json'],
  ])('a state %s is refused', async (_name, pattern, replacement, signed) => {
    await workAfterBackup();
    const file = path(`served/${STATE_PATH}`);
    writeFileSync(file, readFileSync(file, 'utf8').replace(pattern, replacement));
    const before = tree();
    expect(await run('recover', '--from', path('served'))).toMatchObject(refused(`HS-1746.*signed ${signed}`));
    expect(tree()).toEqual(before);
  });

  test('a workspace that has signed since the restore is refused', async () => {
    await workAfterBackup();
    await succeed('publish', '--renew');
    expect(await run('recover', '--from', path('served'))).toMatchObject(refused('HS-1746.*different contents'));
  });
});

test.each([
  ['--from', 'served'],
  ['--lost --seen', 'host'],
])('recover %s signs a root without the root key that is newer than the backup', async (flags, source) => {
  await workAfterBackup(['root'], ['timestamp']);
  const recovery = await succeed('recover', ...flags.split(' '), path(source));
  expect(recovery).toMatchObject({ replacedKeys: ['timestamp-2'], absentKeys: ['root-4'] });
  await refreshHost();
});

describe('if the served tree is lost', () => {
  test.each(['trust', 'generations/1/metadata'])(
    'lists a release outside stable that a host has in %s',
    async (place) => {
      backUp();
      await publishGossip('1.1.0', '--channel', 'beta', '--name', 'preview');
      // No channel has release 2 any more, so only a page of the index lists it.
      await publishGossip('1.2.0', '--channel', 'beta');
      const catalog = await vendor.client(place === 'trust' ? { store: hostStore } : {});
      const releases = await catalog.releases?.('core');
      await releases?.manifest((await releases.find(2))!);
      mkdirSync(path(`host/${place}`), { recursive: true });
      for (const [name, bytes] of catalog.files()) writeFileSync(path(`host/${place}/${name}`), bytes);
      await restore();
      const { stdout, stderr } = await run('recover', '--lost', '--seen', path('host'), '--dry-run');
      expect(stdout).toContain('Lost releases: 2 (preview), 3\nChannels to set again: beta (had release 3)');
      expect(stderr).toContain('1004');
      const lost = '@hypersync/mechanism-gossip@1.1.0';
      expect(await succeed('recover', '--lost', '--seen', path('host'))).toMatchObject({ lostVersions: [lost] });
      expect(readFileSync(path('vendor/lost-versions.json'), 'utf8')).toContain(lost);
    },
  );

  test.each([true, false])('installer numbers continue above the lost ones (backup has one: %s)', async (hasOne) => {
    const source = join(vendor.checkout, 'installer');
    mkdirSync(join(source, 'src'), { recursive: true });
    writeFileSync(join(source, 'package.json'), '{"name":"@hypersync/installer","version":"0.1.0","type":"module"}');
    writeFileSync(join(source, 'src/anchor.ts'), 'export const anchor = null;\n');
    const publishInstaller = async (text: string): Promise<number | undefined> => {
      writeFileSync(
        join(source, 'src/main.ts'),
        `import { anchor } from './anchor.ts';\nconsole.log(anchor, '${text}');`,
      );
      return (await succeed('installer', 'publish', '--source', vendor.checkout))['sequence'];
    };
    const offered = async (): Promise<unknown> => {
      const bytes = await (await refreshHost()).catalog.target?.('installers.json', 1 << 20);
      return bytes && JSON.parse(Buffer.from(bytes).toString()).sequence;
    };
    if (hasOne) await publishInstaller('first');
    backUp();
    await publishInstaller('second');
    await restore();
    expect(await succeed('recover', '--lost', '--seen', path('host'))).toMatchObject({ lostInstaller: true });
    expect(await offered()).toBe(hasOne ? 1003 : null);
    expect(await publishInstaller('first')).toBe(hasOne ? 1004 : 1003);
  });

  test.each(['host', 'served'])('the workspace continues above what the folder "%s" has seen', async (seen) => {
    await workAfterBackup(...ROTATIONS);
    const recovery = await succeed('recover', '--lost', '--seen', path(seen));
    expect(recovery).toMatchObject({ release: 1004, lostVersions: ['@hypersync/mechanism-gossip@1.1.0'] });
    const { catalog, ...installed } = await refreshHost();
    expect(installed).toEqual({ release: 1004, gossip: '1.0.0' });
    expectRevocationsKept(catalog);
    expect(readKeys(vendor.workspace).find(({ id }) => id === 'plugins-1')?.state).toBe('revoked');
    expectNoVersionReused();
  });

  test('a lost version can be published again only with the same bytes', async () => {
    await workAfterBackup();
    await succeed('recover', '--lost', '--seen', path('host'));
    vendor.addMechanism('gossip', 'plugin.changed = 1;\n');
    await vendor.build('1.1.0', ['gossip']);
    expect(await run('publish')).toMatchObject(refused('HS-1703.*before the tree was lost'));
    vendor.addMechanism('gossip');
    await publishGossip('1.1.0');
    expect(await refreshHost()).toMatchObject({ gossip: '1.1.0' });
  });

  test('offline holders sign the recovery, although the backup predates a targets key', async () => {
    backUp();
    await succeed('keys', 'rotate', '--role', 'targets');
    cpSync(vendor.workspace.paths.keys, path('offline'), { recursive: true });
    await restore();
    const { keys } = vendor.workspace.paths;
    for (const name of readdirSync(keys).filter((one) => /^(root|targets)-\d/.test(one))) rmSync(join(keys, name));
    const recover = ['recover', '--lost', '--seen', path('host')];
    expect(await run(...recover)).toMatchObject(refused('HS-1705.*in a ceremony'));
    expect(readHeads(vendor.workspace.paths.tree).root?.document.signed.version).toBe(1);
    const start = ['keys', 'ceremony', 'start', path('c.json'), '--passphrase-file', path('pass'), '--', ...recover];
    expect(await runCli(vendor, start)).toMatchObject({ code: 0 });
    for (const id of ['targets-2', 'targets-3'])
      await succeed('keys', 'ceremony', 'sign', path('c.json'), '--key', path(`offline/${id}.pem`), '--yes');
    await succeed('keys', 'ceremony', 'finish', path('c.json'));
    expect(await refreshHost()).toMatchObject({ release: 1002 });
    expect(readHeads(vendor.workspace.paths.tree).timestamp?.version).toBe(1003);
  });

  test('a rollout that was open at the time of the backup is paused', async () => {
    await publishGossip('1.1.0', '--channel', 'beta');
    await succeed('channel', 'set', 'stable', '2', '--percent', '10');
    backUp();
    await succeed('channel', 'abort', 'stable');
    await restore();
    await succeed('recover', '--lost', '--seen', path('host'));
    await refreshHost();
    expect(readHistory(vendor.workspace).channels['stable']?.rollout).toMatchObject({ release: 2, paused: true });
  });

  test('a key list that is newer than the tree signs nothing without the later root', async () => {
    backUp();
    await succeed('keys', 'rotate', '--role', 'timestamp');
    cpSync(vendor.workspace.paths.keys, path('backup/keys'), { recursive: true });
    await restore();
    expect(await run('keys', 'rotate', '--role', 'root')).toMatchObject(refused('HS-1745.*newer than the tree'));
    expect(await run('recover', '--lost', '--seen', path('backup/tree'))).toMatchObject(refused('a later root'));
    expect(await succeed('recover', '--lost', '--seen', path('host'))).toMatchObject({ replacedKeys: [] });
    await refreshHost();
  });

  test('a host accepts the recovery although it has seen a tier that the backup lacks', async () => {
    backUp();
    const added = ALL.filter((id) => !CORE.includes(id));
    for (const id of added) vendor.addMechanism(id);
    await vendor.build(undefined, added);
    await succeed('publish');
    await restore();
    expect(await succeed('recover', '--lost', '--seen', path('host'))).toMatchObject({ replacedKeys: ['snapshot-1'] });
    expect((await refreshHost()).catalog.tiers).toEqual(['core']);
  });

  test('a root that a host has accepted must be in its trust store or in a generation', async () => {
    await workAfterBackup();
    rmSync(path('host/trust/2.root.json'));
    expect(await run('recover', '--lost', '--seen', path('host'))).toMatchObject(refused('lacks 2.root.json'));
    cpSync(path('served/tuf/metadata/2.root.json'), path('host/generations/1/metadata/2.root.json'));
    expect(await succeed('recover', '--lost', '--seen', path('host'), '--dry-run')).toMatchObject({ imported: 1 });
  });
});
