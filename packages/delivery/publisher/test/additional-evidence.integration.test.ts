import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { publish, rotateKeys } from '../src/index.ts';
import { renew } from '../src/publication/publish.ts';
import { runCli, runSigning } from './run-cli.ts';
import { IDENTITY, ISSUER, startSigstoreServices } from './sigstore/sigstore-services.ts';
import { admit, open } from './tier-admission.ts';

test('earlier versions get the evidence of Sigstore services that are configured later', async () => {
  const vendor = await open();
  const { workspace, passphrase } = vendor;
  const services = await startSigstoreServices();
  onTestFinished(() => services.close());
  await runCli(vendor, services.configure);
  await renew(workspace, passphrase);
  expect(services.requests).toEqual([]);
  expect((await runSigning(vendor, 'publish')).stderr).not.toContain('published without');
  const witnessed = { timestamps: [{}], logEntries: [{ log: services.url }], identity: null };
  expect(await admit(vendor, 'advanced')).toMatchObject(witnessed);
  expect(await admit(vendor, 'pro')).toMatchObject({ timestamps: [] });
  const requests = services.requests.length;
  expect((await publish(workspace, passphrase)).written).toBe(false);
  expect(services.requests).toHaveLength(requests);
  await rotateKeys(workspace, passphrase, { role: 'plugins', revoke: ['plugins-1'] });
  expect(await admit(vendor, 'qm-venture')).toMatchObject(witnessed);
  await runCli(vendor, [...services.configure, ...services.keyless]);
  await publish(workspace, passphrase);
  expect(await admit(vendor, 'qm-venture')).toMatchObject({ identity: { issuer: ISSUER, identity: IDENTITY } });
});

test('moving the package key to SoftHSM re-signs earlier versions for QM Imperium', async () => {
  const vendor = await open();
  const { box } = vendor;
  onTestFinished(() => void vi.unstubAllEnvs());
  writeFileSync(join(box, 'softhsm.conf'), `directories.tokendir = ${box}\n`);
  vi.stubEnv('SOFTHSM2_CONF', join(box, 'softhsm.conf'));
  writeFileSync(join(box, 'pin'), '1234\n', { mode: 0o600 });
  execFileSync('softhsm2-util', ['--init-token', '--free', '--label', 'acme', '--pin', '1234', '--so-pin', '5678']);
  const token = 'pkcs11:token=acme?module-path=/usr/lib/softhsm/libsofthsm2.so';
  await runSigning(vendor, 'keys', 'rotate', '--role', 'plugins', '--token', token, '--pin-file', join(box, 'pin'));
  expect(await admit(vendor, 'qm-imperium')).toMatchObject({ demand: { hsm: true }, hsm: true });
  expect(await admit(vendor, 'qm-campaign')).toMatchObject({ demand: { hsm: false } });
});
