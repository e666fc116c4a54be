import { join } from 'node:path';
import { codes, fixedClock, fromUtf8, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { fallbackIf } from '@hypersync/base/system-error';
import { yankOf, type TierManifest } from '@hypersync/manifest';
import {
  memoryMetadataStore,
  openTrustedCatalog,
  verifyArtifact,
  verifyEvidence,
  type MetadataSource,
  type TrustAnchor,
  type TrustedCatalog,
} from '@hypersync/trust';
import { additionalBundlesOf, bundlesIn } from '../additional-evidence/bundle-files.ts';
import { readBounded } from '../durable-files.ts';
import type { KeyRecord } from '../keyring.ts';
import { packagePath } from '../tree/npm-metadata.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import type { VendorFacts } from '../workspace.ts';

const MAX_METADATA_BYTES = 1024 * 1024;
const MAX_PACKAGE_BYTES = 64 * 1024 * 1024;

/**
 * Builds a trust anchor from one of the tree's roots.
 * @throws HS-1710 if that root is missing.
 */
export function anchorFrom(tree: string, vendor: VendorFacts, rootVersion: number, floor: number): TrustAnchor {
  const path = join(tree, 'tuf', 'metadata', `${rootVersion}.root.json`);
  const bytes = readBounded(path, MAX_METADATA_BYTES);
  if (bytes === null) throw new HyperSyncError(codes.treeInconsistent, `${path} is missing.`);
  return { vendor: vendor.vendor, root: fromUtf8(bytes), registry: vendor.registry, floor };
}

/**
 * Verifies the tree with `files` applied, as a client that started from the first root would. It accepts the current
 * state first, and then verifies the new one with every tier, artifact and additional bundle.
 * @throws HS-1718 with the client's error as its cause.
 */
export async function verifyAsClient(
  tree: string,
  vendor: VendorFacts,
  files: readonly TreeFile[],
  { records, now }: { readonly records: readonly KeyRecord[]; readonly now: number },
): Promise<void> {
  const overlay = new Map(files.map(({ path, bytes }) => [path, bytes]));
  const present = sourceOf(tree, new Map());
  const store = memoryMetadataStore();
  const mlDsaKey = records.find(({ role }) => role === 'root-ml-dsa')?.spki;
  const anchor = { ...anchorFrom(tree, vendor, 1, 0), ...(mlDsaKey === undefined ? {} : { mlDsaKey }) };
  const options = { anchor, store, clock: fixedClock(now) };
  if ((await present.fetch('metadata/timestamp.json', MAX_METADATA_BYTES)) !== null) {
    // The current metadata only sets the marks against rollback. If it has expired or is damaged, that must not block
    // the publication that repairs it.
    await openTrustedCatalog({ ...options, source: present }).catch(fallbackIf(isHyperSyncError, null));
  }
  try {
    const catalog = await openTrustedCatalog({ ...options, source: sourceOf(tree, overlay) });
    await verifyPackages(catalog, tree, files);
  } catch (cause) {
    throw new HyperSyncError(
      codes.publicationCheckFailed,
      `Installers would reject this publication: ${(cause as Error).message}`,
      {
        cause,
      },
    );
  }
}

/** Verifies every package of the current manifests, once for each distinct set of rules that the tiers have for it. */
async function verifyPackages(catalog: TrustedCatalog, tree: string, files: readonly TreeFile[]): Promise<void> {
  const { policy, revocations } = catalog;
  const readBundle = bundlesIn(tree, files);
  const read = (path: string): Uint8Array =>
    files.findLast((file) => file.path === path)?.bytes ??
    readBounded(join(tree, path), MAX_PACKAGE_BYTES) ??
    new Uint8Array();
  const metDemands = new Map<string, readonly string[]>();
  for await (const { tier, evidence, runtime, plugins } of currentManifests(catalog)) {
    const rules = { policy, evidence, revocations, additional: await catalog.additionalRules?.(tier) };
    const demand = JSON.stringify([evidence, rules.additional?.demand]);
    for (const entry of [runtime, ...plugins]) {
      const { name, version } = entry;
      // A manifest lists a quarantined version if there is no other. Installers leave it out, and its key may be
      // revoked.
      if (yankOf(revocations, name, version)?.level === 'quarantine') continue;
      const listing = JSON.stringify([name, version, entry.tarball, entry.bundle]);
      const met = metDemands.get(listing) ?? [];
      if (met.includes(demand)) continue;
      const bundle = read(packagePath(name, version, 'sigstore.json'));
      const additionalBundles = additionalBundlesOf(readBundle, entry);
      // No rule affects the check of the tarball, so it is read only the first time.
      if (met.length > 0) verifyEvidence(entry, bundle, rules, additionalBundles);
      else
        verifyArtifact({ entry, tarball: read(packagePath(name, version, 'tgz')), bundle, additionalBundles }, rules);
      metDemands.set(listing, [...met, demand]);
    }
  }
}

/** Yields the manifest that each tier's role lists, and those of the releases that its channels point to. */
async function* currentManifests(catalog: TrustedCatalog): AsyncGenerator<TierManifest> {
  for (const tier of catalog.tiers) {
    const { manifest } = await catalog.tierManifest(tier);
    yield manifest;
    const releases = await catalog.releases?.(tier);
    if (releases == null) continue;
    for (const entry of releases.index.current)
      if (entry.number !== manifest.release) yield (await releases.manifest(entry)).manifest;
  }
}

function sourceOf(tree: string, overlay: ReadonlyMap<string, Uint8Array>): MetadataSource {
  return {
    fetch: async (path, maxBytes) => overlay.get(`tuf/${path}`) ?? readBounded(join(tree, 'tuf', path), maxBytes),
  };
}
