import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openSuccessors, parseLicenseKeys, signedLicense } from '@hypersync/entitlement';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { licenseToken, revokeLicense } from '../../src/licenses.ts';
import { LEDGER_PATH } from '../../src/licenses/records.ts';
import { successorPathsIn } from '../../src/successors/superseded.ts';
import { DAY, readHeads, successorDigestIn } from '../../src/tree/tuf-author.ts';
import { runCli, runSigning } from '../run-cli.ts';
import { NOW, readTree, vendorThat, type VendorBox } from '../test-vendor.ts';
import { cloneOf } from './clones.ts';
import { entryName } from './entry-name.ts';

let vendor: VendorBox;

beforeEach(async () => {
  vendor = await vendorThat('published');
  await license('issue', '--customer', 'Globex', '--tier', 'PRO', '--serial', 'L-1');
});
afterEach(() => vendor.remove());

async function succeed(...args: string[]): Promise<string> {
  const { code, stderr } = await runSigning(vendor, ...args);
  if (code !== 0) throw new Error(stderr);
  return stderr;
}

const license = (...args: string[]): Promise<string> => succeed('license', ...args);

/** Lists the licenses that the holder of a license can read from the tree, even if they are revoked. */
async function readableBy(serial: string): Promise<readonly string[]> {
  const { licenseKeys, successors } = await vendor.client();
  const keys = { ...parseLicenseKeys(licenseKeys, 'keys'), revokedSerials: [] };
  const token = licenseToken(vendor.workspace, serial);
  const held = { token, license: signedLicense(token, keys) ?? ({ serial } as never) };
  return (await openSuccessors(held, keys, successors.entriesNear)).map((one) => one.license.serial);
}

/** Counts the files of the tree that hold an entry for a license, whether or not a snapshot lists them. */
function filesWithEntryFor(serial: string): number {
  const name = entryName(vendor, serial);
  return [...readTree(vendor.workspace.paths.tree).values()].filter((text) => text.includes(name)).length;
}

/** Moves the root and targets keys out of the workspace. */
function takeKeysOffline(): string {
  const [{ keys }, offline] = [vendor.workspace.paths, join(vendor.box, 'offline')];
  mkdirSync(offline);
  for (const name of readdirSync(keys).filter((one) => /^(root|targets)-\d/.test(one)))
    renameSync(join(keys, name), join(offline, name));
  return offline;
}

test('a renewal, a change and a license that ends a trial are published at once, without the offline keys', async () => {
  takeKeysOffline();
  await license('renew', 'L-1', '--serial', 'L-2');
  await license('issue', '--customer', 'Initech', '--tier', 'Basic', '--trial', '--serial', 'T-1');
  await license('issue', '--customer', 'Initech', '--tier', 'Basic', '--serial', 'T-2');
  const before = readTree(vendor.workspace.paths.tree);
  await license('change', 'L-2', '--tier', 'Basic', '--serial', 'L-3');
  expect([await readableBy('L-1'), await readableBy('T-1'), await readableBy('L-3')]).toEqual([
    ['L-2', 'L-3'],
    ['T-2'],
    [],
  ]);

  const after = readTree(vendor.workspace.paths.tree);
  const added = [...after.keys()]
    .filter((path) => !before.has(path))
    .map((path) => /\.([a-z]+-?)[a-p]*\.json$/.exec(path)?.[1] ?? path);
  expect(added.toSorted()).toEqual(['snapshot', 'successors', 'successors-']);
  const signature = licenseToken(vendor.workspace, 'L-3').split('.')[2] ?? '';
  expect([...after.values()].filter((text) => text.includes(signature))).toEqual([]);
  await succeed('publish', '--renew');
  expect(readTree(vendor.workspace.paths.tree)).toEqual(after);
});

test('a downgrade can be revoked only after the licenses that it would bring back', async () => {
  await license('renew', 'L-1', '--serial', 'L-2');
  await license('change', 'L-2', '--tier', 'Basic', '--serial', 'L-3');
  await license('revoke', 'L-2');
  await expect(license('revoke', 'L-3')).rejects.toThrow(/HS-1755.*terms of L-1 back/s);
  expect(await readableBy('L-1')).toEqual(['L-3']);
  for (const serial of ['L-1', 'L-3']) await license('revoke', serial);
});

test('a revoked license gets no successor and is none, and neither does one whose key is revoked', async () => {
  for (const n of [1, 2]) await license('renew', `L-${n}`, '--serial', `L-${n + 1}`);
  await license('revoke', 'L-2');
  expect([await readableBy('L-1'), await readableBy('L-2')]).toEqual([['L-3'], []]);
  expect([filesWithEntryFor('L-1'), filesWithEntryFor('L-2')]).toEqual([1, 0]);
  await succeed('keys', 'rotate', '--role', 'licenses', '--revoke', 'licenses-1');
  await license('renew', 'L-3', '--extend-by', '0d');
  expect(successorDigestIn(readHeads(vendor.workspace.paths.tree).snapshot)).toBeUndefined();
  expect([...successorPathsIn(vendor.workspace.paths.tree)]).toEqual([]);
});

test('the tree keeps the files of the last two snapshots, and a revocation deletes them even after a crash', async () => {
  const { workspace, passphrase } = vendor;
  const indexes = (): readonly string[] =>
    [...successorPathsIn(workspace.paths.tree)].flatMap((path) => /(\w+)\.successors\.json$/.exec(path)?.[1] ?? []);
  const listed: unknown[] = [];
  for (const n of [1, 2, 3]) {
    await license('renew', `L-${n}`, '--serial', `L-${n + 1}`);
    listed.push(successorDigestIn(readHeads(workspace.paths.tree).snapshot)?.sha512);
  }
  expect(new Set(indexes())).toEqual(new Set(listed.slice(1)));

  const onStep = (step: string): void => {
    if (step.startsWith('remove')) throw new Error('power loss');
  };
  await expect(revokeLicense(workspace, passphrase, 'L-1', { onStep })).rejects.toThrow('power loss');
  expect(await readableBy('L-2')).toEqual(['L-3', 'L-4']);
  await succeed('publish', '--renew');
  expect([indexes().length, filesWithEntryFor('L-1')]).toEqual([1, 0]);
});

test('the revocation of a license key withdraws its successors even if the ledger is damaged', async () => {
  await license('renew', 'L-1', '--serial', 'L-2');
  writeFileSync(join(vendor.workspace.paths.tree, LEDGER_PATH), '{');
  expect(await succeed('publish', '--renew')).toContain('No successor was updated');
  expect(successorPathsIn(vendor.workspace.paths.tree).size).toBe(2);
  const { stderr } = await runSigning(vendor, 'keys', 'rotate', '--role', 'licenses', '--revoke', 'licenses-1');
  expect(stderr).toContain('No successor is published');
  expect(successorPathsIn(vendor.workspace.paths.tree).size).toBe(0);
});

describe('a workspace that is restored from a backup', () => {
  const inBox = (name: string): string => join(vendor.box, name);

  /** Takes a backup, does more work, and restores the backup. The newest tree is left in `served`. */
  async function restoreAfter(...commands: readonly (string | readonly string[])[]): Promise<void> {
    const { directory, paths } = vendor.workspace;
    await license('renew', 'L-1', '--serial', 'L-2');
    cpSync(directory, inBox('backup'), { recursive: true });
    for (const command of commands) await license(...(typeof command === 'string' ? command.split(' ') : command));
    renameSync(paths.tree, inBox('served'));
    rmSync(directory, { recursive: true });
    renameSync(inBox('backup'), directory);
  }

  test.each([['--from'], ['--lost', '--seen']])('keeps the later successors with %s', async (...flags) => {
    await restoreAfter('renew L-2 --serial L-3', 'change L-3 --tier Basic --serial L-4', 'revoke L-1');
    expect(await succeed('recover', ...flags, inBox('served'))).not.toMatch(/warning: .*successors/);
    expect([await readableBy('L-2'), filesWithEntryFor('L-1')]).toEqual([['L-3', 'L-4'], 0]);
    await license('renew', 'L-4', '--serial', 'L-5');
    expect(await readableBy('L-2')).toEqual(['L-3', 'L-4', 'L-5']);
  });

  test('says that it lacks a replaced license, and restores the successor once it has that', async () => {
    const issue = ['issue', '--customer', 'Initech', '--tier', 'PRO', '--serial', 'I-1', '--out', inBox('I-1.jwt')];
    await restoreAfter(issue, 'change I-1 --tier Basic --serial I-2');
    const recover = ['recover', '--lost', '--seen', inBox('served')];
    expect(await succeed(...recover, '--license', inBox('I-1.jwt'))).toContain('cannot be restored: 1.');
    expect(await succeed(...recover)).toContain('restored the successors I-2');
    expect([await readableBy('L-1'), await readableBy('I-1')]).toEqual([['L-2'], ['I-2']]);
  });

  test('says that the source lacks successors, and keeps those of the backup', async () => {
    await restoreAfter('change L-2 --tier Basic --serial L-3');
    for (const path of successorPathsIn(inBox('served'))) rmSync(inBox(`served/${path}`));
    expect(await succeed('recover', '--lost', '--seen', inBox('served'))).toContain('lacks some of the successors');
    expect(await readableBy('L-1')).toEqual(['L-2']);
  });
});

test('a clone without tokens adds a successor and keeps the others, and a release keeps them all', async () => {
  await license('renew', 'L-1', '--serial', 'L-2');
  const [origin, clone] = [vendor, cloneOf(vendor)];
  expect((await runSigning(clone, 'license', 'renew', 'L-2', '--serial', 'L-3')).code).toBe(0);
  rmSync(origin.workspace.paths.tree, { recursive: true });
  renameSync(clone.workspace.paths.tree, origin.workspace.paths.tree);
  await vendor.build('1.1.0', ['gossip']);
  await succeed('publish');
  expect(await readableBy('L-1')).toEqual(['L-2', 'L-3']);
});

test('a metadata renewal publishes what a renewal could not, and drops entries a year after the last end', async () => {
  const key = join(vendor.workspace.paths.keys, 'snapshot-1.pem');
  renameSync(key, `${key}.away`);
  const failed = await runSigning(vendor, 'license', 'renew', 'L-1', '--serial', 'L-2');
  expect(failed.stderr).toMatch(/HS-1705[^]*L-2 is issued, but hosts cannot fetch it yet[^]*publish .*--renew/);
  renameSync(`${key}.away`, key);
  for (const [day, readable] of [
    [0, ['L-2']],
    [1000, ['L-2']],
    [1120, []],
  ] as const) {
    vendor.clock.set(NOW + day * DAY);
    await succeed('publish', '--renew');
    expect(await readableBy('L-1'), `day ${day}`).toEqual(readable);
  }
});

test('an edited ledger does not give a license to another customer', async () => {
  await license('issue', '--customer', 'Initech', '--tier', 'PRO', '--serial', 'I-1');
  const path = join(vendor.workspace.paths.tree, LEDGER_PATH);
  const ledger = JSON.parse(readFileSync(path, 'utf8'));
  ledger.licenses[1].replaces = ['L-1'];
  writeFileSync(path, JSON.stringify(ledger));
  expect(await succeed('publish', '--renew')).toContain('The successor of L-1 is not published');
  expect(await readableBy('L-1')).toEqual([]);
});

test.each([
  ['nothing else', []],
  ['a release', ['channel', 'set', 'beta', '1']],
])('a ceremony keeps a renewal that was published meanwhile, with %s', async (_name, meanwhile) => {
  await license('issue', '--customer', 'Initech', '--tier', 'PRO', '--serial', 'I-1');
  await license('renew', 'I-1', '--serial', 'I-2');
  const [offline, file, pass] = [takeKeysOffline(), join(vendor.box, 'c.json'), join(vendor.box, 'pass')];
  writeFileSync(pass, vendor.passphrase.reveal());
  await runCli(vendor, [
    'keys',
    'ceremony',
    'start',
    file,
    '--passphrase-file',
    pass,
    '--',
    'license',
    'revoke',
    'I-1',
  ]);
  await license('renew', 'L-1', '--serial', 'L-2');
  if (meanwhile.length > 0) await succeed(...meanwhile);
  for (const id of ['targets-1', 'targets-2'])
    await succeed('keys', 'ceremony', 'sign', file, '--key', join(offline, `${id}.pem`), '--yes');
  await succeed('keys', 'ceremony', 'finish', file);
  expect([await readableBy('L-1'), await readableBy('I-1')]).toEqual([['L-2'], []]);
  expect(filesWithEntryFor('I-1')).toBe(0);
});
