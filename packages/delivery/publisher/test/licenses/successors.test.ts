import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openSuccessors, parseLicenseKeys, signedLicense } from '@hypersync/entitlement';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { licenseToken } from '../../src/licenses.ts';
import { LEDGER_PATH } from '../../src/licenses/records.ts';
import { DAY, readHeads, successorDigestIn } from '../../src/tree/tuf-author.ts';
import { runCli, runSigning } from '../run-cli.ts';
import { NOW, readTree, vendorThat, type VendorBox } from '../test-vendor.ts';
import { cloneOf } from './clones.ts';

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

test('a revoked license gets no successor and is none, and neither does one whose key is revoked', async () => {
  for (const n of [1, 2]) await license('renew', `L-${n}`, '--serial', `L-${n + 1}`);
  await license('revoke', 'L-2');
  expect([await readableBy('L-1'), await readableBy('L-2')]).toEqual([['L-3'], []]);
  await succeed('keys', 'rotate', '--role', 'licenses', '--revoke', 'licenses-1');
  await license('renew', 'L-3', '--extend-by', '0d');
  expect(successorDigestIn(readHeads(vendor.workspace.paths.tree).snapshot)).toBeUndefined();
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
});
