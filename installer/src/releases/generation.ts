/** @file Reads which release a generation holds. */
import { LIMITS, sha512Hex } from '@hypersync/base';
import { contentDigest, parseTierManifest, type LockFile, type TierId, type TierManifest } from '@hypersync/manifest';
import { openStoredCatalog, unlessAbsent, type TierReleases, type TrustedCatalog } from '@hypersync/trust';
import { isFileFailure } from '../error-kinds.ts';
import { anchorOf, type InstallationContext } from '../context.ts';

/** Returns the lock file of a generation, by default of the active one, or null if it is missing or damaged. */
export function findLock({ store }: InstallationContext, generation?: number | null): LockFile | null {
  const { current, generations } = store.state();
  const wanted = generation === undefined ? current : generation;
  return generations.find(({ id }) => id === wanted)?.lock ?? null;
}

/** Returns the content digest of a generation's release, or null if its records are damaged. */
export function contentsOf(context: InstallationContext, lock: LockFile | null): string | null {
  const manifest = findManifest(context, lock);
  return manifest && contentDigest(manifest);
}

/** Returns the manifest of a generation's release, or null if its records are damaged. */
export function findManifest({ environment, store }: InstallationContext, lock: LockFile | null): TierManifest | null {
  if (lock === null) return null;
  const path = `${store.root}/generations/${lock.generation}/manifest.json`;
  try {
    const bytes = environment.fs.readFile(path, LIMITS.manifestBytes);
    return sha512Hex(bytes) === lock.manifest.sha512 ? parseTierManifest(bytes, path) : null;
  } catch (thrown) {
    if (!isFileFailure(thrown)) throw thrown;
    // Verification reports the damage, which must not keep the host from being repaired or rolled back.
    return null;
  }
}

/**
 * Finds a release's manifest for a comparison. The host's own generations are searched first, because a mirror may not
 * carry the release.
 */
export async function findRelease(
  context: InstallationContext,
  releases: TierReleases | null,
  tier: TierId,
  release: number,
): Promise<TierManifest | null> {
  const { generations } = context.store.state();
  const kept = generations.findLast(({ lock }) => lock?.tier === tier && lock.manifest.release === release);
  const stored = findManifest(context, kept?.lock ?? null);
  if (stored !== null || releases === null) return stored;
  const entry = await unlessAbsent(releases.find(release));
  return entry && unlessAbsent(releases.preview?.(entry));
}

/**
 * Whether a generation's release was the release of `stable` when the generation was written. Only other releases are
 * looked up through the index, and so leave a `<tier>.release.json` in the generation's metadata.
 */
export function wasStable({ environment, store }: InstallationContext, { generation, tier }: LockFile): boolean {
  return environment.fs.stat(`${store.root}/generations/${generation}/metadata/${tier}.release.json`) === null;
}

/** Verifies the metadata that a generation stores. */
export async function openGenerationCatalog(
  context: InstallationContext,
  { generation }: LockFile,
): Promise<{ readonly catalog: TrustedCatalog; readonly files: ReadonlyMap<string, Uint8Array> }> {
  const { fs } = context.environment;
  const folder = `${context.store.root}/generations/${generation}/metadata`;
  const files = new Map(
    fs.readDirectory(folder).map((name) => [name, fs.readFile(`${folder}/${name}`, LIMITS.tufTargetsBytes)]),
  );
  return { catalog: await openStoredCatalog({ anchor: { ...anchorOf(context), floor: 0 }, files }), files };
}

/** Returns the name of a generation's release, or null if it has none or the generation stores no intact index. */
export async function findReleaseName(context: InstallationContext, lock: LockFile): Promise<string | null> {
  try {
    const { catalog } = await openGenerationCatalog(context, lock);
    const releases = await catalog.releases?.(lock.tier);
    return (await releases?.find(lock.manifest.release))?.name ?? null;
  } catch {
    // The name is only shown beside the release number, so no damage to the stored metadata may fail a command.
    return null;
  }
}
