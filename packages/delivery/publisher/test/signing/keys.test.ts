// @module-tag slow
import { createPublicKey, verify } from 'node:crypto';
import { chmodSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fixedClock } from '@hypersync/base';
import { parseLicenseKeys, verifyLicense } from '@hypersync/entitlement';
import { secretOf } from '@hypersync/registry-client';
import { memoryMetadataStore, verifyArtifact } from '@hypersync/trust';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import {
  initWorkspace,
  issueWorkspaceLicense,
  KEY_ROLES,
  openWorkspace,
  publish,
  readKeys,
  rotateKeys,
  type KeyRole,
} from '../../src/index.ts';
import { openKeyring } from '../../src/keyring.ts';
import { anchorFrom } from '../../src/publication/self-check.ts';
import { CORE, makeVendorBox, NOW, readTree, vendorThat, type VendorBox } from '../test-vendor.ts';

let vendor: VendorBox;
beforeEach(async () => {
  vendor = await vendorThat('published');
});
afterEach(() => vendor.remove());

const keyFile = (id: string): string => join(vendor.workspace.paths.keys, `${id}.pem`);

describe('key files', () => {
  it('are encrypted and private, and match the key counts of the roles', async () => {
    const fresh = await makeVendorBox();
    const folder = fresh.workspace.paths.keys;
    const files = readdirSync(folder).filter((name) => name.endsWith('.pem'));
    expect(files).toHaveLength(19);
    expect(statSync(folder).mode & 0o777).toBe(0o700);
    for (const name of files) {
      const path = join(folder, name);
      expect(statSync(path).mode & 0o777).toBe(0o600);
      expect(readFileSync(path, 'utf8')).toContain('BEGIN ENCRYPTED PRIVATE KEY');
    }
    fresh.remove();
  });

  it('are refused if other users can read them', () => {
    chmodSync(keyFile('root-1'), 0o640);
    const ring = openKeyring(vendor.workspace, vendor.passphrase);
    expect(() => ring.signer('root-1')).toThrow(
      expect.objectContaining({ code: 'HS-1704', message: expect.stringContaining('root-1.pem') }),
    );
    expect(ring.signer('root-2').id).toBe('root-2');
  });

  it('do not open with a wrong passphrase, which the error does not reveal', () => {
    const ring = openKeyring(vendor.workspace, secretOf('incorrect horse'));
    try {
      ring.signer('root-1');
      expect.unreachable();
    } catch (error) {
      expect(error).toMatchObject({ code: 'HS-1705' });
      expect(JSON.stringify(error) + String(error)).not.toContain('incorrect horse');
    }
  });

  it('are refused unless they match the keys that the workspace lists', () => {
    renameSync(keyFile('root-2'), keyFile('root-1'));
    const ring = openKeyring(vendor.workspace, vendor.passphrase);
    expect(() => ring.signer('root-1')).toThrow(
      expect.objectContaining({ code: 'HS-1705', message: expect.stringContaining('does not contain the key') }),
    );
    expect(() => ring.signer('root-2')).toThrow(
      expect.objectContaining({ code: 'HS-1705', message: expect.stringContaining('missing') }),
    );
  });

  it('are never opened without a passphrase', () => {
    expect(() => openKeyring(vendor.workspace, null).signer('npm-1')).toThrow(
      expect.objectContaining({ code: 'HS-1706' }),
    );
  });
});

describe('init', () => {
  const again = (changes: Partial<Parameters<typeof initWorkspace>[0]> = {}) =>
    initWorkspace({
      directory: join(vendor.box, 'other'),
      vendor: 'Acme',
      registry: 'https://r.example',
      passphrase: vendor.passphrase,
      clock: fixedClock(NOW),
      ...changes,
    });

  it('refuses a directory that already has a vendor', async () => {
    const before = readTree(vendor.workspace.directory);
    await expect(again({ directory: vendor.workspace.directory })).rejects.toMatchObject({ code: 'HS-1702' });
    expect(readTree(vendor.workspace.directory)).toEqual(before);
  });

  it.each(['ftp://r.example', 'https://r.example/', 'https://user@r.example', 'r.example', 'https://r.example?x'])(
    'refuses the registry address %s',
    async (registry) => {
      await expect(again({ registry })).rejects.toMatchObject({ code: 'HS-1701' });
    },
  );

  it('of a vendor restored without its vendor.json keeps its keys and its root', async () => {
    const { directory } = vendor.workspace;
    const before = readTree(directory);
    rmSync(join(directory, 'vendor.json'));
    const { registry, builder, source } = vendor.workspace;
    await again({ directory, registry, builder, source });
    expect(readTree(directory)).toEqual(before);
  });

  it('overwrites no key file, even if the list of keys was lost', async () => {
    const { directory, paths } = vendor.workspace;
    rmSync(join(directory, 'vendor.json'));
    rmSync(join(paths.keys, 'keys.json'));
    const before = readTree(directory);
    await expect(again({ directory })).rejects.toMatchObject({ code: 'HS-1705' });
    expect(readTree(directory)).toEqual(before);
    rmSync(paths.tree, { recursive: true });
    await again({ directory });
    for (const [path, text] of before) if (path.endsWith('.pem')) expect(readTree(directory).get(path)).toBe(text);
  });

  it('refuses a short passphrase, and a folder that is not a workspace', async () => {
    await expect(again({ passphrase: secretOf('short') })).rejects.toMatchObject({ code: 'HS-1706' });
    expect(() => openWorkspace({ directory: vendor.box, clock: vendor.clock })).toThrow(
      expect.objectContaining({ code: 'HS-1701' }),
    );
  });
});

describe('rotation', () => {
  const rotate = (role: KeyRole, revoke: readonly string[] = []) =>
    rotateKeys(vendor.workspace, vendor.passphrase, { role, revoke });
  const statesOf = (role: KeyRole): string =>
    readKeys(vendor.workspace)
      .filter((key) => key.role === role)
      .map((key) => `${key.id} ${key.state}`)
      .join(', ');

  it.each(KEY_ROLES.filter((role) => !/advanced|qm|basic|pro/.test(role)))(
    'of %s: old and new customers accept what is published before, by and after it',
    async (role) => {
      const store = memoryMetadataStore();
      await (await vendor.client({ store })).tierManifest('core');
      const { made, changed } = await rotate(role);
      expect(made.map((key) => key.role)).toEqual([role]);
      expect(changed).toHaveLength(1);
      await vendor.build('1.1.0', ['gossip']);
      await publish(vendor.workspace, vendor.passphrase);
      for (const client of [await vendor.client({ store }), await vendor.client()]) {
        const { manifest } = await client.tierManifest('core');
        expect(manifest.release).toBe(2);
        const gossip = manifest.plugins.find((plugin) => plugin.mechanism.id === 'gossip');
        const base = join(vendor.workspace.paths.tree, 'packages/@hypersync/mechanism-gossip/-/mechanism-gossip-1.1.0');
        const claim = {
          entry: gossip!,
          tarball: readFileSync(`${base}.tgz`),
          bundle: readFileSync(`${base}.sigstore.json`),
        };
        const rules = { policy: client.policy, evidence: manifest.evidence, revocations: client.revocations };
        expect(verifyArtifact(claim, rules).evidence.keys).toEqual([role === 'plugins' ? 'plugins-2' : 'plugins-1']);
      }
    },
  );

  it.each<[KeyRole, readonly string[]]>([
    ['root', ['root-2']],
    ['targets', ['targets-2']],
    ['targets', ['targets-1', 'targets-2']],
    ['snapshot', ['snapshot-1']],
    ['timestamp', ['timestamp-1']],
  ])('of %s replaces %j, whose files are lost', async (role, lost) => {
    const store = memoryMetadataStore();
    await (await vendor.client({ store })).tierManifest('core');
    for (const id of lost) rmSync(keyFile(id));
    await expect(rotate(role)).rejects.toMatchObject({
      code: 'HS-1705',
      hint: expect.stringContaining(`keys rotate --role ${role} --revoke ${lost.join(' ')}.`),
    });
    const { made, changed } = await rotate(role, lost);
    expect(made).toHaveLength(lost.length);
    expect(changed.map((key) => key.id)).toEqual(lost);
    await vendor.build('1.1.0', ['gossip']);
    await publish(vendor.workspace, vendor.passphrase);
    for (const client of [await vendor.client({ store }), await vendor.client()])
      await expect(client.tierManifest('core')).resolves.toMatchObject({ manifest: { release: 2 } });
  });

  it.each<KeyRole>(['targets', 'root'])('of %s asks for the root keys if too few are there', async (role) => {
    for (const id of ['root-1', 'root-2']) rmSync(keyFile(id));
    const before = readdirSync(vendor.workspace.paths.keys);
    const rotation = rotate(role, [`${role}-1`]);
    await expect(rotation).rejects.toMatchObject({ code: 'HS-1705', hint: expect.stringMatching(/Mount.*ceremony/) });
    await expect(rotation).rejects.toMatchObject({ hint: expect.not.stringContaining('--revoke') });
    expect(readdirSync(vendor.workspace.paths.keys)).toEqual(before);
  });

  it('of the license key replaces a lost one, and its licenses stay valid', async () => {
    const issue = () =>
      issueWorkspaceLicense(vendor.workspace, vendor.passphrase, { customer: 'Globex', tier: 'pro', days: 30 });
    const { token } = await issue();
    rmSync(keyFile('licenses-1'));
    await expect(issue()).rejects.toMatchObject({ hint: expect.stringMatching(/keys rotate --role licenses\.$/) });
    await rotate('licenses');
    expect((await issue()).key).toBe('licenses-2');
    const keys = parseLicenseKeys((await vendor.client()).licenseKeys, 'license-keys.json');
    await expect(verifyLicense(token.reveal(), keys)).resolves.toMatchObject({ customer: 'Globex' });
  });

  it('of the root keeps both older and newer installers working', async () => {
    for (let i = 0; i < 4; i++) await rotate('root');
    expect(statesOf('root')).toBe(
      'root-1 revoked, root-2 revoked, root-3 revoked, root-4 revoked, root-5 active, root-6 active, root-7 active',
    );
    for (const rootVersion of [1, 3, 5]) expect((await vendor.client({ rootVersion })).rootVersion).toBe(5);
    const anchor = anchorFrom(vendor.workspace.paths.tree, vendor.workspace, 5, 0);
    await expect(vendor.client({ anchor })).resolves.toMatchObject({ rootVersion: 5 });
  });

  it('of the package key: revoking the old one signs current packages again, with the same tarballs', async () => {
    const digests = async (): Promise<readonly string[]> => {
      const { manifest } = await (await vendor.client()).tierManifest('core');
      return manifest.plugins.map((plugin) => plugin.tarball.sha512);
    };
    const before = await digests();
    await rotate('plugins');
    expect(statesOf('plugins')).toBe('plugins-1 accepted, plugins-2 active');
    await rotate('plugins', ['plugins-1']);
    expect(statesOf('plugins')).toBe('plugins-1 revoked, plugins-2 active');
    expect(await digests()).toEqual(before);
    const client = await vendor.client();
    expect(client.policy.keys.map((key) => [key.id, key.revoked])).toEqual([
      ['plugins-1', true],
      ['plugins-2', false],
    ]);
    const { manifest } = await client.tierManifest('core');
    for (const entry of [manifest.runtime, ...manifest.plugins]) {
      const base = join(
        vendor.workspace.paths.tree,
        `packages/${entry.name}/-/${entry.name.split('/')[1]}-${entry.version}`,
      );
      const claim = { entry, tarball: readFileSync(`${base}.tgz`), bundle: readFileSync(`${base}.sigstore.json`) };
      const rules = { policy: client.policy, evidence: manifest.evidence, revocations: client.revocations };
      expect(verifyArtifact(claim, rules).evidence.keys).toEqual(['plugins-2']);
    }
  });

  it('of the npm key keeps the old one listed with its expiry', async () => {
    await rotate('npm');
    const { keys } = JSON.parse(readFileSync(join(vendor.workspace.paths.tree, 'keys/npm-keys.json'), 'utf8')) as {
      keys: { expires: string | null }[];
    };
    expect(keys.map((key) => key.expires)).toEqual([new Date(NOW).toISOString(), null]);
  });

  it('of the npm key: revoking a key re-signs the packages that it signed', async () => {
    await rotate('npm', ['npm-1']);
    const read = (path: string): unknown => JSON.parse(readFileSync(join(vendor.workspace.paths.tree, path), 'utf8'));
    const { keys } = read('keys/npm-keys.json') as { keys: { keyid: string; key: string }[] };
    expect(keys).toHaveLength(1);
    const spki = createPublicKey({ key: Buffer.from(keys[0]!.key, 'base64'), format: 'der', type: 'spki' });
    for (const name of ['@hypersync/runtime', ...CORE.map((id) => `@hypersync/mechanism-${id}`)]) {
      const { versions } = read(`packages/${name}/packument.json`) as {
        versions: Record<string, { dist: { integrity: string; signatures: { keyid: string; sig: string }[] } }>;
      };
      for (const [version, { dist }] of Object.entries(versions)) {
        const [{ keyid, sig } = { keyid: '', sig: '' }] = dist.signatures;
        expect(keyid).toBe(keys[0]!.keyid);
        const text = Buffer.from(`${name}@${version}:${dist.integrity}`);
        expect(verify('sha256', text, spki, Buffer.from(sig, 'base64'))).toBe(true);
      }
    }
  });

  it('of the license key keeps the old one until it is revoked', async () => {
    const kids = async (): Promise<readonly string[]> => {
      const { keys } = JSON.parse(Buffer.from((await vendor.client()).licenseKeys).toString()) as {
        keys: { kid: string }[];
      };
      return keys.map((key) => key.kid);
    };
    await rotate('licenses');
    expect(await kids()).toEqual(['licenses-1', 'licenses-2']);
    await rotate('licenses', ['licenses-1']);
    expect(await kids()).toEqual(['licenses-2']);
  });

  it('as a dry run makes no key and changes nothing', async () => {
    const before = readTree(vendor.workspace.directory);
    await rotateKeys(vendor.workspace, vendor.passphrase, { role: 'plugins' }, { dryRun: true });
    expect(readTree(vendor.workspace.directory)).toEqual(before);
  });

  it('reports an unknown key and an unknown role', async () => {
    await expect(rotate('plugins', ['plugins-7'])).rejects.toMatchObject({ code: 'HS-1717' });
    await expect(rotate('mirrors' as KeyRole)).rejects.toMatchObject({ code: 'HS-1717' });
  });
});
