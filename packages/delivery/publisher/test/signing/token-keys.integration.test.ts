import { cpSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type * as Binding from 'pkcs11js';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { secretOf } from '@hypersync/registry-client';
import { readKeys } from '../../src/index.ts';
import { isInToken } from '../../src/keyring.ts';
import { withPin } from '../../src/keys/token-pin.ts';
import { withToken } from '../../src/keys/token-session.ts';
import { DAY, readHeads } from '../../src/tree/tuf-author.ts';
import { runCli, runSigning } from '../run-cli.ts';
import { addToken, makeToken, PIN } from './softhsm.ts';
import { readTree, vendorThat, type VendorBox } from '../test-vendor.ts';

/** Gives SoftHSM two limits of a YubiHSM 2: sessions that outlive `C_Finalize`, and the length of a message. */
function imitateYubiHsm(): { readonly openSessions: () => number } {
  const binding = createRequire(import.meta.url)('pkcs11js') as { PKCS11: typeof Binding.PKCS11 };
  const { PKCS11 } = binding;
  let sessions = 0;
  binding.PKCS11 = class extends PKCS11 {
    constructor() {
      super();
      // The binding defines its methods on each instance.
      const open = this.C_OpenSession.bind(this);
      const close = this.C_CloseSession.bind(this);
      const sign = this.C_Sign.bind(this);
      this.C_OpenSession = (slot, flags) => {
        sessions++;
        return open(slot, flags);
      };
      this.C_CloseSession = (handle) => {
        sessions--;
        close(handle);
      };
      this.C_Sign = (handle, message, signature) => {
        if (message.length > 3134) throw new Error('CKR_DATA_LEN_RANGE');
        return sign(handle, message, signature);
      };
    }
  };
  onTestFinished(() => void (binding.PKCS11 = PKCS11));
  return { openSessions: () => sessions };
}

describe('with SoftHSM', () => {
  let vendor: VendorBox;
  let uri: string;
  const path = (name: string): string => join(vendor.box, name);
  const run = (...args: string[]) => runSigning(vendor, ...args, '--pin-file', path('pin'));
  const succeed = async (...args: string[]): Promise<void> => {
    const { code, stderr } = await run(...args);
    expect(code, stderr).toBe(0);
  };

  beforeEach(async () => {
    vendor = await vendorThat('published');
    const token = makeToken(vendor.box);
    uri = token.uri;
    vi.stubEnv('SOFTHSM2_CONF', token.env.SOFTHSM2_CONF);
    writeFileSync(path('pin'), `${PIN}\r\n`);
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    vendor.remove();
  });

  test('rotation moves keys into the token, later rotations keep them there, and renewal needs no passphrase', async () => {
    for (const role of ['root', 'snapshot', 'timestamp', 'plugins'])
      await succeed('keys', 'rotate', '--role', role, '--token', uri);
    await succeed('keys', 'rotate', '--role', 'plugins');
    const inToken = readKeys(vendor.workspace).filter(isInToken);
    expect(inToken.map(({ id }) => id)).toEqual(['root-4', 'snapshot-2', 'timestamp-2', 'plugins-2', 'plugins-3']);
    await vendor.build('1.1.0', ['gossip']);
    await succeed('publish');
    vendor.clock.set(vendor.clock.now() + 31 * DAY);
    expect(await runCli(vendor, ['publish', '--renew', '--pin-stdin'], `${PIN}\n`)).toMatchObject({ code: 0 });
    const { manifest } = await (await vendor.client()).tierManifest('core');
    expect(manifest.plugins.find(({ mechanism }) => mechanism.id === 'gossip')?.version).toBe('1.1.0');
    expect((await run('keys', 'list', '--output', 'json')).json()['keys']).toHaveLength(24);
  });

  test('init generates all keys but the ML-DSA ones in the token, which does not reveal them', async () => {
    const token = `${uri}&pin-source=file:${encodeURIComponent(path('pin'))}`;
    const args = [
      'init',
      '-w',
      path('new'),
      '--vendor',
      'Acme',
      '--registry',
      'https://acme.example',
      '--token',
      token,
    ];
    expect(await runSigning(vendor, ...args)).toMatchObject({ code: 0 });
    expect(readdirSync(path('new/keys')).sort()).toEqual(['keys.json', 'plugins-ml-dsa-1.pem', 'root-ml-dsa-1.pem']);
    const extract = () =>
      withToken(token, ({ ck, api, handle }) => {
        api.C_FindObjectsInit(handle, [{ type: ck.CKA_CLASS, value: ck.CKO_PRIVATE_KEY }]);
        return api.C_GetAttributeValue(handle, api.C_FindObjects(handle)!, [{ type: ck.CKA_VALUE }]);
      });
    expect(extract).toThrow('CKR_ATTRIBUTE_SENSITIVE');
  });

  test('a holder creates a key in a token and signs a ceremony with it', async () => {
    await succeed('keys', 'ceremony', 'keygen', path('holder'), '--token', uri);
    const rotate = ['keys', 'rotate', '--role', 'root', '--public-key', path('holder.pub')];
    const start = ['keys', 'ceremony', 'start', path('c.json'), '--passphrase-stdin', '--', ...rotate];
    expect(await runCli(vendor, start, vendor.passphrase.reveal())).toMatchObject({ code: 0 });
    const signed = await run('keys', 'ceremony', 'sign', path('c.json'), '--token', uri, '--yes');
    expect(signed.stdout).toContain('root keys of root 2: 1 of 2 signatures');
  });

  const countKeys = (token = uri): number =>
    withPin(secretOf(PIN), () =>
      withToken(token, ({ ck, api, handle }) => {
        api.C_FindObjectsInit(handle, [{ type: ck.CKA_CLASS, value: ck.CKO_PRIVATE_KEY }]);
        return api.C_FindObjects(handle, 100).length;
      }),
    );

  test('a token that limits messages gets only the roles that fit, and every session is closed', async () => {
    const { openSessions } = imitateYubiHsm();
    const init = ['init', '-w', path('new'), '--vendor', 'Acme', '--registry', 'https://acme.example', '--token', uri];
    for (const command of [init, ['keys', 'rotate', '--role', 'targets', '--token', uri]]) {
      expect(await run(...command)).toMatchObject({ code: 78, stderr: expect.stringContaining('role targets') });
      expect(countKeys()).toBe(0);
    }
    await succeed(...init, '--token-roles', 'root', 'timestamp', 'plugins');
    expect(countKeys()).toBe(5);
    expect(openSessions()).toBe(0);
  });

  test('two tokens with one label are told apart by their serial number or slot', async () => {
    const slot = addToken({ SOFTHSM2_CONF: path('softhsm.conf') }, 'acme');
    const { stderr } = await run('keys', 'rotate', '--role', 'npm', '--token', uri);
    const serials = stderr.match(/serial=\w+/g) ?? [];
    const withAttributes = (attributes: string): string => uri.replace('?', `;${attributes}?`);
    await succeed('keys', 'rotate', '--role', 'npm', '--token', withAttributes(`model=SoftHSM%20v2;slot-id=${slot}`));
    expect(serials.map((serial) => countKeys(withAttributes(serial))).toSorted((a, b) => a - b)).toEqual([0, 1]);
  });

  test('a disconnected token does not block the renewal of other roles, and its key can be moved to a file', async () => {
    await succeed('keys', 'rotate', '--role', 'targets', '--token', uri);
    renameSync(path('tokens'), path('safe'));
    vendor.clock.set(vendor.clock.now() + 100 * DAY);
    const before = readHeads(vendor.workspace.paths.tree);
    expect(await run('publish', '--renew')).toMatchObject({ code: 0, stderr: expect.stringContaining('targets-3') });
    expect(readHeads(vendor.workspace.paths.tree).targets?.version).toBe(before.targets?.version);
    await succeed('keys', 'rotate', '--role', 'targets', '--revoke', 'targets-3', '--no-token');
    await (await vendor.client()).tierManifest('core');
  });

  test('a recovery does not drop the demand for an HSM that was made after the backup', async () => {
    const { keys } = vendor.workspace.paths;
    cpSync(keys, path('backup'), { recursive: true });
    await succeed('keys', 'rotate', '--role', 'plugins', '--token', uri);
    cpSync(path('backup'), keys, { recursive: true });
    expect(await run('recover')).toMatchObject({ code: 65, stderr: expect.stringContaining('hsm in qm-imperium') });
    await succeed('recover', '--token', uri);
    expect(readKeys(vendor.workspace).filter(isInToken)).toMatchObject([{ role: 'plugins', state: 'active' }]);
  });

  test.each([
    ['an ML-DSA role', 'root-ml-dsa', PIN, 'acme', 'Keep this role in a file'],
    ['a wrong PIN', 'npm', 'not-the-pin', 'acme', 'CKR_PIN_INCORRECT'],
    ['an empty PIN', 'npm', '', 'acme', 'is empty'],
    ['an absent token', 'npm', PIN, 'other', 'Exactly one token'],
  ])('%s is refused and changes nothing', async (_name, role, pin, label, message) => {
    writeFileSync(path('pin'), pin);
    const before = readTree(vendor.workspace.paths.keys);
    const { code, stderr } = await run('keys', 'rotate', '--role', role, '--token', uri.replace('acme', label));
    expect({ code, stderr }).toEqual({ code: 78, stderr: expect.stringContaining(message) });
    expect(stderr).not.toMatch(/pin-271828|not-the-pin/);
    expect(readTree(vendor.workspace.paths.keys)).toEqual(before);
  });
});
