import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openStore, readObject, readVersion } from '../../packages/delivery/object-store/src/index.ts';
import { startSeaweed } from '../../packages/delivery/object-store/test/servers.ts';
import { DAY } from '../../packages/delivery/publisher/src/tree/tuf-author.ts';
import { runSigning } from '../../packages/delivery/publisher/test/run-cli.ts';
import { makeToken, PIN } from '../../packages/delivery/publisher/test/signing/softhsm.ts';
import { makeVendorBox } from '../../packages/delivery/publisher/test/test-vendor.ts';
import { runToCompletion } from '../../test/harness/process.ts';
import { renewalUnit, sandboxedRenewal } from './renewal-unit.ts';

it('renews a tree in a bucket with keys in an HSM, given both drop-ins', async () => {
  await using server = await startSeaweed();
  const box = await makeVendorBox();
  onTestFinished(() => {
    vi.unstubAllEnvs();
    box.remove();
  });
  const root = join(box.box, 'machine');
  const at = (path: string): string => join(root, path);
  for (const folder of ['etc/hypersync-vendor', 'var/lib/softhsm']) mkdirSync(at(folder), { recursive: true });
  const token = makeToken(at('var/lib/softhsm'));
  vi.stubEnv('SOFTHSM2_CONF', token.env.SOFTHSM2_CONF);

  // The unit runs with the real clock, by which the snapshot and the timestamp must be due.
  box.clock.set(Date.now() - 31 * DAY);
  const env = { ...server.env, HYPERSYNC_PKCS11_PIN: PIN };
  const vendor = { ...box, workspace: { ...box.workspace, env } };
  const location = server.newLocation();
  await vendor.build();
  const rotations = ['snapshot', 'timestamp'].map((role) => ['keys', 'rotate', '--role', role, '--token', token.uri]);
  for (const command of [...rotations, ['publish'], ['tree', 'move', '--to', location]])
    expect(await runSigning(vendor, ...command)).toMatchObject({ code: 0 });

  cpSync(vendor.workspace.directory, at('var/lib/hypersync-vendor'), { recursive: true });
  const variables = (values: object): string =>
    Object.entries(values)
      .map(([name, value]) => `${name}="${value}"\n`)
      .join('');
  const { HYPERSYNC_STORE_ENDPOINT: _recorded, ...credentials } = server.env;
  writeFileSync(at('etc/hypersync-vendor/passphrase'), vendor.passphrase.reveal());
  writeFileSync(at('etc/hypersync-vendor/pin'), PIN);
  writeFileSync(at('etc/hypersync-vendor/store.env'), variables(credentials));
  writeFileSync(at('etc/hypersync-vendor/hsm.env'), variables(token.env));
  const start = (...dropIns: string[]) => {
    const command = sandboxedRenewal(renewalUnit(dropIns), root, cpSync);
    return runToCompletion('unshare', command.args, { env: command.env });
  };

  expect((await start('bucket')).stderr).toContain('The token needs a PIN');
  expect(await start('bucket', 'hsm')).toMatchObject({ code: 0, stdout: expect.stringContaining('is published') });
  const store = await openStore({ location, env });
  const timestamp = (await readVersion(store)).files.get('tuf/metadata/timestamp.json') ?? expect.unreachable();
  expect(JSON.parse(Buffer.from(await readObject(store, timestamp, 'timestamp')).toString())).toMatchObject({
    signed: { version: 2 },
  });
});
