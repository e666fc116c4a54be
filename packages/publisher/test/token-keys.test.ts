import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { IS_STRICT } from '../../../test/strict.ts';
import { publish, rotateKeys } from '../src/index.ts';
import { parseTokenUri } from '../src/keys/token-uri.ts';
import { makeVendorBox } from './test-vendor.ts';

test.each(['pkcs11:token=a', 'pkcs11:token=%?module-path=/m', 'pkcs11:token=a?module-path=/m&pin-value=1234'])(
  'the URI %s is refused',
  (uri) => expect(() => parseTokenUri(uri)).toThrow('must have the form'),
);

test.runIf(IS_STRICT)('a vendor moves to SoftHSM by rotation, and publishes', { timeout: 120_000 }, async () => {
  const vendor = await makeVendorBox();
  const { workspace, passphrase, box } = vendor;
  onTestFinished(() => {
    vi.unstubAllEnvs();
    vendor.remove();
  });
  writeFileSync(join(box, 'softhsm.conf'), `directories.tokendir = ${box}\n`);
  vi.stubEnv('SOFTHSM2_CONF', join(box, 'softhsm.conf'));
  vi.stubEnv('HYPERSYNC_PKCS11_PIN', '1234');
  execFileSync('softhsm2-util', ['--init-token', '--free', '--label', 'acme', '--pin', '1234', '--so-pin', '5678']);
  const token = 'pkcs11:token=acme?module-path=/usr/lib/softhsm/libsofthsm2.so';
  for (const role of ['root', 'timestamp', 'plugins'] as const) {
    const { made } = await rotateKeys(workspace, passphrase, { role, token });
    expect(made).toMatchObject([{ token: { uri: token } }]);
  }
  await vendor.build();
  await publish(workspace, passphrase);
  expect((await (await vendor.client()).tierManifest('core')).manifest.release).toBe(1);
  await expect(rotateKeys(workspace, passphrase, { role: 'root-ml-dsa', token })).rejects.toThrow('in a file');
  vi.stubEnv('HYPERSYNC_PKCS11_PIN', '0000');
  await expect(rotateKeys(workspace, passphrase, { role: 'npm', token })).rejects.toThrow('CKR_PIN_INCORRECT');
});
