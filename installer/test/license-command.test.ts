import { checkOutput } from '@hypersync/manifest/output-schemas';
import { createFakeVendor, fakeSigningKey, type FakeVendor } from '@hypersync/testkit';
import { beforeEach, expect, it } from 'vitest';
import { Host, ROOT, writeSecret } from './fixture.ts';

const DAY = 86_400_000;
type Terms = Parameters<FakeVendor['license']>[1];

let vendor: FakeVendor;
let host: Host;

beforeEach(async () => {
  vendor = await createFakeVendor({ mechanisms: ['gossip', 'raft'] });
  vendor.revokedSerials.push('L-revoked');
  vendor.publish();
  host = new Host(vendor);
  await host.run('--tier', 'pro', '--license', writeSecret(await vendor.license('pro', { sequence: 2 })));
  host.opened.length = 0;
});

async function renewal(terms: Terms = {}): Promise<string> {
  return writeSecret(await vendor.license('pro', { serial: 'L-0002', sequence: 3, ...terms }));
}

const savedSerial = async (): Promise<unknown> => (await host.json('license')).json.license.serial;

it('renews an expired license without a registry or a new generation, whatever its floor', async () => {
  host.clock.set(vendor.now + 400 * DAY);
  expect((await host.json('license')).json.license).toMatchObject({ serial: 'L-0001', state: 'expired' });
  const file = await renewal({ expires: vendor.now + 800 * DAY, floor: 99, nodes: 3 });
  const run = await host.json('license', file);
  checkOutput(run.json);
  expect(run.json).toMatchObject({ changed: true, license: { serial: 'L-0002', state: 'active', nodes: 3 } });
  expect(run.stderr).toMatch(/lowers the node limit to 3[^]*release 99/);
  expect([host.opened, host.current]).toEqual([[], 'generations/1']);
  expect(host.disk.stat(`${ROOT}/license/license.jwt`)?.mode).toBe(0o600);
  expect((await host.json('status')).json.license.serial).toBe('L-0002');
  expect((await host.json('license', file)).json.changed).toBe(false);
});

it.each<[string, string, (now: number) => Terms]>([
  ['revoked', 'HS-1307', () => ({ serial: 'L-revoked' })],
  ['superseded', 'HS-1310', () => ({ sequence: 1 })],
  ['for another customer', 'HS-1635', () => ({ customer: 'Globex' })],
  ['for a lower tier', 'HS-1301', () => ({ tier: 'basic' })],
  ['not valid yet', 'HS-1302', (now) => ({ notBefore: now + DAY })],
  ['expired', 'HS-1303', (now) => ({ issuedAt: now - 99 * DAY, notBefore: now - 99 * DAY, expires: now - 50 * DAY })],
])('keeps the saved license if the new one is %s', async (_name, code, terms) => {
  expect((await host.json('license', await renewal(terms(vendor.now)))).json.error.code).toBe(code);
  expect(await savedSerial()).toBe('L-0001');
});

it("takes another customer's license with --force", async () => {
  await host.run('license', await renewal({ customer: 'Globex', sequence: 1 }), '--force');
  expect(await savedSerial()).toBe('L-0002');
});

it('takes a license that a rotated key signed only after a refresh', async () => {
  vendor.licenseKeyring.push(fakeSigningKey('licenses-2', 'ed25519'));
  vendor.publish();
  const file = await renewal();
  const { error } = (await host.json('license', file)).json;
  expect(error).toMatchObject({ code: 'HS-1306', hint: expect.stringContaining('--refresh') });
  expect((await host.run('license', file, '--refresh')).code).toBe(0);
  expect([await savedSerial(), host.current]).toEqual(['L-0002', 'generations/1']);
});

it('asks for a later bundle if the given one predates the key of the license', async () => {
  expect((await host.run('bundle', '--tier', 'core', '--out', '/tmp/old.tgz')).code).toBe(0);
  vendor.licenseKeyring.push(fakeSigningKey('licenses-2', 'ed25519'));
  const { error } = (await host.json('license', await renewal(), '--offline', '/tmp/old.tgz')).json;
  expect(error).toMatchObject({ code: 'HS-1306', hint: expect.stringContaining('bundle that was made after') });
});

it('says that CORE needs no license, and creates no installation', async () => {
  const fresh = new Host(vendor);
  expect((await fresh.json('license', await renewal())).json.error.code).toBe('HS-1501');
  expect(fresh.disk.stat(ROOT)).toBeNull();
  await fresh.run('--tier', 'core');
  expect((await fresh.run('license')).stdout).toContain('CORE needs none');
});

it('keeps a trial usable after a renewal, and still refuses what the renewal superseded', async () => {
  const trial = await renewal({ serial: 'trial', tier: 'advanced', sequence: 2, trial: true });
  const paid = await renewal({ serial: 'L-0001', sequence: 2 });
  const renewed = await renewal({ trial: false });
  for (const file of [trial, paid, renewed, trial]) expect((await host.run('license', file)).code).toBe(0);
  expect((await host.json('license', paid)).json.error.code).toBe('HS-1310');
  expect((await host.json('--tier', 'pro', '--license', paid)).json.error.code).toBe('HS-1310');
  expect((await host.run('--tier', 'pro', '--license', renewed)).code).toBe(0);
});

it('returns from an unmarked trial to the paid license, but to none before it', async () => {
  await host.run('license', await renewal({ tier: 'advanced', expires: vendor.now + 30 * DAY }));
  expect(await savedSerial()).toBe('L-0002');
  expect((await host.json('license', await renewal({ sequence: 1 }))).json.error.code).toBe('HS-1310');
  await host.run('license', await renewal({ serial: 'L-0001', sequence: 2 }));
  expect(await savedSerial()).toBe('L-0001');
});
