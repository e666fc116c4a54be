import { parseLicenseKeys, verifyLicense } from '@hypersync/entitlement';
import { loadGeneration } from '@hypersync/store';
import { createFakeVendor, fakeSigningKey, type FakeVendor } from '@hypersync/testkit';
import { beforeEach, describe, expect, it } from 'vitest';
import { failed, Host, ROOT, writeSecret } from './fixture.ts';

const DAY = 86_400_000;
let vendor: FakeVendor;
let host: Host;

async function install(tier: string, ...[licensed, terms]: Parameters<FakeVendor['license']>): Promise<number> {
  const license = writeSecret(await vendor.license(licensed, terms));
  return (await host.run('--tier', tier, '--yes', '--license', license)).code;
}

/** The result of checking the saved license as a node of the current generation would. */
async function kept(): Promise<string> {
  const generation = await loadGeneration({ root: ROOT, anchor: vendor.anchor, fs: host.disk });
  const keys = parseLicenseKeys(generation.licenseKeys, 'license-keys.json');
  const { serial, tier } = await verifyLicense(generation.license!, keys);
  return `${generation.lock.tier} with ${serial} for ${tier}`;
}

beforeEach(async () => {
  vendor = await createFakeVendor();
  host = new Host(vendor);
  expect(await install('pro', 'pro', { serial: 'L-1', expires: vendor.now + 10 * DAY })).toBe(0);
});

describe('a restored generation can verify its license', () => {
  it('after a rollback, even if the new license is signed by a newer key', async () => {
    vendor.licenseKeyring.push(fakeSigningKey('licenses-2', 'ed25519'));
    await vendor.addPlugin('raft', '1.1.0');
    vendor.publish();
    expect(await install('pro', 'pro', { serial: 'L-2', sequence: 2 })).toBe(0);
    expect((await host.run('rollback')).code).toBe(0);
    expect(host.current).toBe('generations/1');
    expect(await kept()).toBe('pro with L-2 for pro');
  });

  it('after a failed self-test, which restores the previous license', async () => {
    host.selfTest = () => failed;
    expect(await install('basic', 'basic', { serial: 'L-2', sequence: 2 })).not.toBe(0);
    expect(await kept()).toBe('pro with L-1 for pro');
  });
});

it('an installation can move to a lower tier during the grace period', async () => {
  for (const role of ['timestamp', 'snapshot', 'targets'] as const) vendor.repository.lifetimes[role] = 400;
  vendor.publish();
  host.clock.set(vendor.now + 12 * DAY);
  expect((await host.run('--tier', 'basic', '--channel', 'stable', '--yes')).code).toBe(0);
  expect((await host.run('--tier', 'pro')).code).toBe(77);
});
