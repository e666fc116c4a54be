/** @file Verifies the packages of a published tier as a host does. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TierId } from '@hypersync/manifest';
import { verifyArtifact, type MetadataStore, type TrustAnchor } from '@hypersync/trust';
import { onTestFinished } from 'vitest';
import { additionalBundlesOf, bundlesIn } from '../src/additional-evidence/bundle-files.ts';
import { currentAnchor } from '../src/index.ts';
import { packagePath } from '../src/tree/npm-metadata.ts';
import { vendorThat, type VendorBox } from './test-vendor.ts';

export const RAFT = '@hypersync/mechanism-raft';

export async function open(has: Parameters<typeof vendorThat>[0] = 'published every tier'): Promise<VendorBox> {
  const vendor = await vendorThat(has);
  onTestFinished(() => vendor.remove());
  return vendor;
}

/** Verifies every package of a tier as a host does, and returns the demand and what Raft's bundles prove. */
export async function admit(
  vendor: VendorBox,
  tier: TierId,
  host: { anchor?: TrustAnchor; store?: MetadataStore } = {},
) {
  const { tree } = vendor.workspace.paths;
  const catalog = await vendor.client({ anchor: currentAnchor(vendor.workspace), ...host });
  const { manifest } = await catalog.tierManifest(tier);
  const additional = await catalog.additionalRules?.(tier);
  const rules = { policy: catalog.policy, revocations: catalog.revocations, evidence: manifest.evidence, additional };
  const read = bundlesIn(tree);
  const artifacts = [manifest.runtime, ...manifest.plugins].map((entry) => {
    const tarball = readFileSync(join(tree, packagePath(entry.name, entry.version, 'tgz')));
    const claim = { entry, tarball, bundle: read(entry)!, additionalBundles: additionalBundlesOf(read, entry) };
    return verifyArtifact(claim, rules);
  });
  const raft = artifacts.find(({ entry }) => entry.name === RAFT);
  return { demand: additional?.demand, version: additional?.policy.version, ...raft?.additionalEvidence };
}
