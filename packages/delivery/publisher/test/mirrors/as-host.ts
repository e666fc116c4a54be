// Adds a stand-in as a mirror, and reads it as a host does.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openRegistry, secretOf } from '@hypersync/registry-client';
import { memoryMetadataStore, openTrustedCatalog, verifyArtifact } from '@hypersync/trust';
import { entriesSync } from 'tar';
import { onTestFinished } from 'vitest';
import { anchorFrom } from '../../src/publication/self-check.ts';
import { runCli } from '../run-cli.ts';
import { vendorThat, type VendorBox } from '../test-vendor.ts';
import type { StandIn } from './stand-ins.ts';

/** A vendor that is removed with the test. */
export async function testVendor(has: Parameters<typeof vendorThat>[0] = 'published') {
  const vendor = await vendorThat(has);
  onTestFinished(() => vendor.remove());
  return vendor;
}

/** Returns the credential of a stand-in as a token file has it. */
function credentialOf({ traits: { authorization } }: StandIn) {
  const [scheme, value = 'unused'] = authorization?.split(' ') ?? [];
  return scheme === 'Basic' ? atob(value) : value;
}

export function addMirror(vendor: VendorBox, name: string, registry: StandIn, tier = 'core', ...flags: string[]) {
  const file = join(vendor.box, `${name}.token`);
  writeFileSync(file, `${credentialOf(registry)}\n`);
  const line = ['mirror', 'add', name, registry.address, '--tier', tier, '--token-file', file];
  return runCli(vendor, [...line, '--output', 'json', ...flags]);
}

export async function unpack(tarball: Uint8Array) {
  const files = new Map<string, Uint8Array>();
  for (const entry of entriesSync(tarball)) files.set(entry.path, Buffer.from(entry.bytes()));
  return files;
}

/** Opens a mirror's signed catalog. `install` downloads and verifies CORE, and returns each `name@version`. */
export async function asHost(vendor: VendorBox, mirror: StandIn) {
  const token = secretOf(credentialOf(mirror));
  const options = { address: mirror.address, token, kind: 'auto', partials: null, environment: {} } as const;
  const registry = await openRegistry(options, unpack);
  onTestFinished(() => registry.close());
  const catalog = await openTrustedCatalog({
    anchor: anchorFrom(vendor.workspace.paths.tree, vendor.workspace, 1, 0),
    source: { fetch: (path, maxBytes) => registry.metadata(path, maxBytes) },
    store: memoryMetadataStore(),
    clock: vendor.clock,
  });
  const install = async () => {
    const { manifest } = await catalog.tierManifest('core');
    const entries = [manifest.runtime, ...manifest.plugins];
    for (const entry of entries) {
      const wanted = { name: entry.name, version: entry.version };
      const tarball = await registry.tarball({ ...wanted, ...entry.tarball });
      const bundle = await registry.bundle({ ...wanted, size: entry.bundle.size });
      const { policy, revocations } = catalog;
      verifyArtifact({ entry, tarball, bundle }, { policy, evidence: manifest.evidence, revocations });
    }
    return entries.map(({ name, version }) => `${name}@${version}`);
  };
  return { catalog, install, address: registry.address };
}
