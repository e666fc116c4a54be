import { codes, HyperSyncError } from '@hypersync/base';
import type { TierId } from '@hypersync/manifest';
import type { TrustedCatalog } from '../trusted-catalog.ts';
import type { VerifiedTierManifest } from './tier-manifest.ts';
import { indexedManifestName } from './tier-releases.ts';

/**
 * Verifies the manifest of a generation, through the tier's role or through its index.
 * @param files The metadata that the generation stores, from which `catalog` was opened.
 * @throws HS-12xx, or HS-1504 if the index does not list the release.
 */
export async function storedManifest(
  catalog: TrustedCatalog,
  files: ReadonlyMap<string, Uint8Array>,
  { tier, release }: { readonly tier: TierId; readonly release: number },
): Promise<VerifiedTierManifest> {
  if (!files.has(indexedManifestName(tier))) return catalog.tierManifest(tier);
  const releases = await catalog.releases?.(tier);
  const entry = await releases?.find(release);
  if (releases == null || entry == null)
    throw new HyperSyncError(codes.generationRecordModified, `The stored metadata does not list release ${release}.`);
  return releases.manifest(entry);
}
