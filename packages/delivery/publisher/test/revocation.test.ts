// @module-tag slow
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { sha512Hex, toUtf8 } from '@hypersync/base';
import { memoryMetadataStore, verifyArtifact, type MetadataStore } from '@hypersync/trust';
import { afterEach, describe, expect, it } from 'vitest';
import { IS_LONG } from '../../../../test/strict.ts';
import { artifactOf, readState, withArtifact } from '../src/tree/catalog-state.ts';
import { signEvidence, signForNpm } from '../src/evidence.ts';
import { publish, readKeys, rotateKeys, yank, type KeyRole, type YankRequest } from '../src/index.ts';
import { openKeyring } from '../src/keyring.ts';
import { packagePath } from '../src/tree/npm-metadata.ts';
import { readTree, vendorThat, type VendorBox } from './test-vendor.ts';
import { storeState } from './state/long-history.ts';

const GOSSIP = '@hypersync/mechanism-gossip';

let vendor: VendorBox;
afterEach(() => vendor.remove());

const rotate = (role: KeyRole, ...revoke: readonly string[]) =>
  rotateKeys(vendor.workspace, vendor.passphrase, { role, revoke });
const yankGossip = (level: YankRequest['level']) =>
  yank(vendor.workspace, vendor.passphrase, { package: 'gossip@1.0.0', level, reason: 'test', replacement: null });
const inTree = (path: string): string => join(vendor.workspace.paths.tree, path);
const loseBuilds = (): void => rmSync(vendor.workspace.paths.builds, { recursive: true });

/** Verifies every package of CORE as an installer would, and returns the keys that signed them. */
async function signingKeys(store: MetadataStore = memoryMetadataStore()): Promise<readonly string[]> {
  const client = await vendor.client({ store });
  const { manifest } = await client.tierManifest('core');
  const rules = { policy: client.policy, evidence: manifest.evidence, revocations: client.revocations };
  const keys = [manifest.runtime, ...manifest.plugins].flatMap((entry) => {
    const read = (extension: 'tgz' | 'sigstore.json') =>
      readFileSync(inTree(packagePath(entry.name, entry.version, extension)));
    return verifyArtifact({ entry, tarball: read('tgz'), bundle: read('sigstore.json') }, rules).evidence.keys;
  });
  return [...new Set(keys)];
}

function permutations<T>(items: readonly T[]): T[][] {
  if (items.length === 0) return [[]];
  return items.flatMap((item, index) => permutations(items.toSpliced(index, 1)).map((rest) => [item, ...rest]));
}

describe('a stolen package key', () => {
  const steps = {
    'rotate the root': () => rotate('root'),
    'rotate the key': () => rotate('plugins'),
    // The runtime contains the root, so its bytes depend on the order. The second version gives `publish` work to do.
    build: async () => [await vendor.build(undefined, ['runtime']), await vendor.build('0.2.0', ['runtime'])],
    publish: () => publish(vendor.workspace, vendor.passphrase),
    revoke: () => rotate('plugins', 'plugins-1'),
  };
  // The scheduled run tries all 120 orders. The sample has each step before and after each other step.
  const orders = permutations(Object.keys(steps) as (keyof typeof steps)[]).filter((_, i) => IS_LONG || i % 13 === 0);

  it.for(orders.map((order) => ({ order, name: order.join(', ') })))('is revoked by: $name', async ({ order }) => {
    vendor = await vendorThat('published');
    const store = memoryMetadataStore();
    await signingKeys(store);
    for (const step of order) await steps[step]();
    expect(await signingKeys(store)).not.toContain('plugins-1');
    expect((await vendor.client()).policy.keys).toContainEqual(
      expect.objectContaining({ id: 'plugins-1', revoked: true }),
    );
  });

  it('is revoked when the builds are lost, damaged or overwritten', async () => {
    vendor = await vendorThat('published');
    const { builds } = vendor.workspace.paths;
    rmSync(join(builds, 'mechanism-crdt-1.0.0.tgz'));
    writeFileSync(join(builds, 'mechanism-gossip-1.0.0.json'), '{');
    writeFileSync(join(builds, 'runtime-0.1.0.tgz'), 'another build');
    await rotate('plugins', 'plugins-1');
    expect(await signingKeys()).toEqual(['plugins-2']);
  });

  it.for(permutations(['plugins', 'npm'] as const))('is revoked without builds, %s before %s', async (roles) => {
    vendor = await vendorThat('published');
    loseBuilds();
    for (const role of roles) await rotate(role, `${role}-1`);
    expect(await signingKeys()).toEqual(['plugins-2']);
  });

  it('is revoked after the thief replaced a tarball, which is restored from its build', async () => {
    vendor = await vendorThat('published');
    writeFileSync(inTree(packagePath(GOSSIP, '1.0.0', 'tgz')), 'forged');
    await rotate('plugins', 'plugins-1');
    expect(await signingKeys()).toEqual(['plugins-2']);
  });

  it('is revoked while a version without a replacement is quarantined, which is re-signed once that ends', async () => {
    vendor = await vendorThat('published');
    const bundle = (): Buffer => readFileSync(inTree(packagePath(GOSSIP, '1.0.0', 'sigstore.json')));
    const before = bundle();
    await yankGossip('quarantine');
    await rotate('plugins', 'plugins-1');
    const { manifest } = await (await vendor.client()).tierManifest('core');
    expect(manifest.plugins.map(({ name }) => name)).toContain(GOSSIP);
    expect(bundle()).toEqual(before);
    await yankGossip('none');
    expect(await signingKeys()).toEqual(['plugins-2']);
  });
});

describe.for(['plugins', 'npm'] as const)('bytes that only the stolen %s key has signed', (role) => {
  /** Replaces gossip in the tree and in the publisher's state, as a thief with that key and write access could. */
  async function forge(): Promise<void> {
    const { workspace, passphrase } = vendor;
    const state = readState(workspace.paths.tree, workspace.vendor);
    const real = artifactOf(state, GOSSIP, '1.0.0');
    const subject = { name: GOSSIP, version: '1.0.0', tarball: toUtf8('forged') };
    const signer = openKeyring(workspace, passphrase).signer(`${role}-1`);
    const listing = (bytes: Uint8Array) => ({ size: bytes.length, sha512: sha512Hex(bytes) });
    const bundle = await signEvidence(subject, workspace, { ...signer, id: 'plugins-1' });
    const entry = { ...real.entry, tarball: listing(subject.tarball), bundle: listing(bundle) };
    const npmSignature = role === 'npm' ? await signForNpm(subject, signer) : real.npmSignature;
    writeFileSync(inTree(packagePath(GOSSIP, '1.0.0', 'tgz')), subject.tarball);
    writeFileSync(inTree(packagePath(GOSSIP, '1.0.0', 'sigstore.json')), bundle);
    storeState(workspace.paths.tree, withArtifact(state, { ...real, entry, npmSignature }));
  }

  it('are never re-signed, and the advice in the error completes the revocation', async () => {
    vendor = await vendorThat('published');
    await forge();
    const before = readTree(vendor.workspace.paths.tree);
    await expect(rotate(role, `${role}-1`)).rejects.toMatchObject({
      code: 'HS-1711',
      hint: expect.stringContaining(`recall ${GOSSIP}@1.0.0 --level quarantine`),
    });
    expect(readTree(vendor.workspace.paths.tree)).toEqual(before);
    await yankGossip('quarantine');
    expect((await rotate(role, `${role}-1`)).changed).toMatchObject([{ id: `${role}-1`, state: 'revoked' }]);
    await expect(yankGossip('none')).rejects.toMatchObject({ code: 'HS-1711' });
  });
});

describe('revocation', () => {
  it.for<KeyRole>(['root', 'targets', 'timestamp', 'tier-core', 'plugins', 'npm', 'licenses'])(
    'of a %s key works before the first publication',
    async (role) => {
      vendor = await vendorThat('built');
      await rotate(role, `${role}-1`);
      expect(readKeys(vendor.workspace).find(({ id }) => id === `${role}-1`)?.state).toBe('revoked');
      expect((await publish(vendor.workspace, vendor.passphrase)).plan.release).toEqual({ from: 0, to: 1 });
      expect(await signingKeys()).toEqual([role === 'plugins' ? 'plugins-2' : 'plugins-1']);
    },
  );

  it('of a key that a rotation has already revoked changes nothing', async () => {
    vendor = await vendorThat('published');
    await rotate('timestamp');
    expect(await rotate('timestamp', 'timestamp-1')).toMatchObject({ written: false, made: [], changed: [] });
  });

  it.for([
    ['root-1', 'root-2'],
    ['root-1', 'root-2', 'root-3'],
  ])('of most root keys keeps hosts working (%#)', async (ids) => {
    vendor = await vendorThat('published');
    const store = memoryMetadataStore();
    await vendor.client({ store });
    rmSync(join(vendor.workspace.paths.keys, 'root-1.pem'));
    expect((await rotate('root', ...ids)).made).toHaveLength(ids.length);
    expect((await vendor.client({ store })).rootVersion).toBe(2);
  });
});
