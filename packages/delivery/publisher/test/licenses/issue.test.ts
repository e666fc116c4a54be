import { readFileSync, statSync } from 'node:fs';
import { LIMITS, seededRandom } from '@hypersync/base';
import { parseLicenseKeys, verifyLicense } from '@hypersync/entitlement';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { issueWorkspaceLicense, licenseToken, listLicenses, revokeLicense, showLicense } from '../../src/index.ts';
import { licensesToReissue } from '../../src/licenses.ts';
import { changeCatalog } from '../../src/publication/change-catalog.ts';
import { runCli, runSigning } from '../run-cli.ts';
import { NOW, vendorThat, type VendorBox } from '../test-vendor.ts';

let vendor: VendorBox;
beforeEach(async () => {
  vendor = await vendorThat('published');
});
afterEach(() => vendor.remove());

const issue = (changes: Partial<Parameters<typeof issueWorkspaceLicense>[2]> = {}) =>
  issueWorkspaceLicense(
    vendor.workspace,
    vendor.passphrase,
    { customer: 'Globex', tier: 'pro', days: 30, ...changes },
    seededRandom(7),
  );
const verified = async (token: string) =>
  verifyLicense(token, parseLicenseKeys((await vendor.client()).licenseKeys, 'license-keys.json'));

describe('a license', () => {
  it('verifies with the published keys, and says what was granted', async () => {
    const { token, terms } = await issue({ nodes: 5, graceDays: 3 });
    expect(await verified(token.reveal())).toMatchObject({
      customer: 'Globex',
      tier: 'pro',
      nodes: 5,
      graceDays: 3,
      serial: terms.serial,
      issuedAt: NOW,
      expires: NOW + 30 * 86_400_000,
      sequence: 1,
      floor: 1,
    });
  });

  it('is kept in a private file, shown without its token, and counted per customer', async () => {
    const first = await issue();
    expect(statSync(first.file).mode & 0o777).toBe(0o600);
    expect(readFileSync(first.file, 'utf8').trim()).toBe(first.token.reveal());
    expect(licenseToken(vendor.workspace, first.terms.serial)).toBe(first.token.reveal());
    expect(JSON.stringify(first)).not.toContain(first.token.reveal());
    expect(JSON.stringify(showLicense(vendor.workspace, first.terms.serial))).not.toContain(first.token.reveal());
    expect((await issue({ serial: 'second' })).terms.sequence).toBe(2);
    expect((await issue({ serial: 'other', customer: 'Initech' })).terms.sequence).toBe(1);
    expect(listLicenses(vendor.workspace)).toHaveLength(3);
  });

  it('is not issued with a duplicate serial or invalid terms', async () => {
    await issue({ serial: 'one' });
    await expect(issue({ serial: 'one' })).rejects.toMatchObject({ code: 'HS-1703' });
    await expect(issue({ days: 0 })).rejects.toMatchObject({ code: 'HS-1308' });
    await expect(issue({ serial: '../../etc' })).rejects.toMatchObject({ code: 'HS-1715' });
  });

  it('is listed for reissue after its key is revoked, unless it is revoked or superseded', async () => {
    await issue({ serial: 'superseded' });
    await issue({ serial: 'current' });
    await issue({ serial: 'revoked', customer: 'Initech' });
    await revokeLicense(vendor.workspace, vendor.passphrase, 'revoked');
    const rotate = ['keys', 'rotate', '--role', 'licenses', '--revoke', 'licenses-1'];
    const planned = await runSigning(vendor, ...rotate, '--dry-run', '--output', 'json');
    expect(planned.json()).toMatchObject({ reissue: ['current'] });
    expect((await runSigning(vendor, ...rotate)).stderr).toContain('License current of Globex is invalid');
    expect((await runCli(vendor, ['license', 'show', 'current'])).stdout).toContain('INVALID: licenses-1 is revoked');
    await issue({ serial: 'new' });
    const shown = await runCli(vendor, ['license', 'show', 'new', '--output', 'json']);
    expect(shown.json()).toMatchObject({ licenses: [{ keyRevoked: false }] });
    expect(licensesToReissue(vendor.workspace)).toEqual([]);
  });

  it('is not issued if it names more nodes than its tier allows', async () => {
    const issued = await runSigning(vendor, 'license', 'issue', '--customer', 'G', '--tier', 'Basic', '--nodes', '500');
    expect(issued).toMatchObject({ code: 64, stderr: expect.stringContaining('500 would have no effect') });
  });

  it('stays revoked when its revocation no longer fits into license-keys.json', async () => {
    const { workspace, passphrase } = vendor;
    const ended = await issue({ serial: 'ended'.padEnd(100, '-'), days: 1 });
    const others = Array.from({ length: 2600 }, (_, index) => String(index).padEnd(100, '-'));
    await changeCatalog(workspace, passphrase, {}, async (state) => ({
      state: { ...state, revokedSerials: [ended.terms.serial, ...others] },
      artifacts: [],
    }));
    await issue({ serial: 'forever', days: undefined, expires: null });
    await revokeLicense(workspace, passphrase, 'forever');

    await expect(verified(ended.token.reveal())).rejects.toMatchObject({ code: 'HS-1307' });
    const short = (await vendor.client()).files().get('license-keys.json')!;
    expect(short.length).toBeLessThanOrEqual(LIMITS.policyBytes);
    expect(parseLicenseKeys(short, 'short').revokedSerials).toContain('forever');
    expect(parseLicenseKeys(short, 'short').revokedSerials).not.toContain(ended.terms.serial);
  });

  it('is rejected once it is revoked', async () => {
    const { token, terms } = await issue();
    await revokeLicense(vendor.workspace, vendor.passphrase, terms.serial);
    await expect(verified(token.reveal())).rejects.toMatchObject({ code: 'HS-1307' });
    expect(showLicense(vendor.workspace, terms.serial).revoked).toBe(true);
    await expect(revokeLicense(vendor.workspace, vendor.passphrase, 'unknown')).rejects.toMatchObject({
      code: 'HS-1715',
    });
  });
});
