import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { rotateKeys } from '../../src/index.ts';
import { runCli } from '../run-cli.ts';
import { vendorThat, type VendorBox } from '../test-vendor.ts';

let vendor: VendorBox;
beforeEach(async () => {
  vendor = await vendorThat('published');
});
afterEach(() => vendor.remove());

describe('keys export', () => {
  it('prints the newest package key, and warns about a revoked one', async () => {
    await rotateKeys(vendor.workspace, vendor.passphrase, { role: 'plugins', revoke: ['plugins-1'] });
    expect((await runCli(vendor, ['keys', 'export', '--output', 'json'])).json()).toMatchObject({
      id: 'plugins-2',
      pem: expect.stringMatching(/^-----BEGIN PUBLIC KEY-----\n/),
    });
    expect((await runCli(vendor, ['keys', 'export', 'plugins-1'])).stderr).toContain('plugins-1 is revoked');
  });

  it('reports an unknown key', async () => {
    const { code, stderr } = await runCli(vendor, ['keys', 'export', 'plugins-9']);
    expect([code, stderr]).toEqual([65, expect.stringContaining('HS-1731')]);
  });
});
