import { spawnSync } from 'node:child_process';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sha256Hex, sha512Hex } from '@hypersync/base';
import { PREDICATE_TYPE } from '@hypersync/trust';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { rotateKeys } from '../../src/index.ts';
import { packagePath } from '../../src/tree/npm-metadata.ts';
import { runCli } from '../run-cli.ts';
import { vendorThat, type VendorBox } from '../test-vendor.ts';

/** Nothing listens here, so cosign cannot reach the public Sigstore services that it uses by default. */
const CLOSED = 'http://127.0.0.1:1';

let vendor: VendorBox;
beforeEach(async () => {
  vendor = await vendorThat('published');
});
afterEach(() => vendor.remove());

const published = (id: string, extension: 'tgz' | 'sigstore.json'): string =>
  join(vendor.workspace.paths.tree, packagePath(`@hypersync/mechanism-${id}`, '1.0.0', extension));

async function exportKey(...id: readonly string[]): Promise<string> {
  const file = join(vendor.box, `${id.join()}key.pub`);
  writeFileSync(file, (await runCli(vendor, ['keys', 'export', ...id])).stdout);
  return file;
}

/** Runs the command from the manual on the bundle of gossip. */
function cosign(key: string, ...subject: readonly string[]) {
  const { tree } = vendor.workspace.paths;
  const [trustedRoot = ''] = globSync('tuf/targets/*.trusted_root.json', { cwd: tree });
  const offline = ['--trusted-root', join(tree, trustedRoot), '--insecure-ignore-tlog'];
  const claim = ['--bundle', published('gossip', 'sigstore.json'), '--key', key, '--type', PREDICATE_TYPE];
  const env = {
    PATH: process.env['PATH'],
    HOME: vendor.box,
    TUF_MIRROR: CLOSED,
    HTTPS_PROXY: CLOSED,
    HTTP_PROXY: CLOSED,
  };
  const args = ['verify-blob-attestation', ...offline, ...claim, ...subject];
  const { status, stderr } = spawnSync('cosign', args, { env, encoding: 'utf8' });
  return { status, stderr };
}

const VERIFIED = { status: 0, stderr: expect.stringContaining('Verified OK') };

describe('cosign', () => {
  it('verifies a bundle given the tarball or either digest', async () => {
    const [key, tarball] = [await exportKey(), published('gossip', 'tgz')];
    const bytes = readFileSync(tarball);
    expect(cosign(key, tarball)).toEqual(VERIFIED);
    expect(cosign(key, '--digest', sha512Hex(bytes), '--digestAlg', 'sha512')).toEqual(VERIFIED);
    expect(cosign(key, '--digest', sha256Hex(bytes), '--digestAlg', 'sha256')).toEqual(VERIFIED);
  });

  it('rejects another tarball', async () => {
    const { status, stderr } = cosign(await exportKey(), published('crdt', 'tgz'));
    expect([status, stderr]).toEqual([1, expect.stringContaining('digest')]);
  });

  it('verifies a re-signed bundle with the new key only', async () => {
    await rotateKeys(vendor.workspace, vendor.passphrase, { role: 'plugins', revoke: ['plugins-1'] });
    expect(cosign(await exportKey(), published('gossip', 'tgz'))).toEqual(VERIFIED);
    expect(cosign(await exportKey('plugins-1'), published('gossip', 'tgz')).status).toBe(1);
  });
});
