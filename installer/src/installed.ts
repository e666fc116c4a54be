import { LIMITS } from '@hypersync/base';
import type { LicenseAction } from '@hypersync/entitlement';
import { parseTierManifest, tierCovers, TIERS, type TierId, type TierManifest } from '@hypersync/manifest';
import { isFileFailure } from './error-kinds.ts';
import type { Context, InstallationContext } from './context.ts';

/** The tier that needs no license. */
export const FREE_TIER: TierId = 'core';

/** Reads the manifest of the active generation without verifying it. Returns null if it is missing or damaged. */
export const activeManifest = (context: InstallationContext): TierManifest | null =>
  readManifest(context, 'current/manifest.json');

/**
 * Returns the installed tier, or null if nothing is installed. If the lock file or the `current` link is damaged, it
 * uses the records that remain, so that a repair does not count as a first installation.
 */
export function installedTier(context: InstallationContext): TierId | null {
  const { current: active, generations } = context.store.state();
  return (
    generations.find(({ current }) => current)?.lock?.tier ??
    activeManifest(context)?.tier ??
    generations.findLast(({ health, lock }) => health === 'healthy' && lock !== null)?.lock?.tier ??
    (active === null ? null : tierOfStoredPackages(context))
  );
}

/**
 * Returns the action for which the license is checked. Moving to a higher tier counts as a new installation, and the
 * same or a lower tier as an upgrade. A host for an existing cluster counts as a replacement, because that cluster
 * decides whether it may grow.
 */
export function licenseAction(context: InstallationContext & Pick<Context, 'settings'>, tier: TierId): LicenseAction {
  if (context.settings.isReplacement === true) return 'replace';
  const installed = installedTier(context);
  return installed !== null && tierCovers(installed, tier) ? 'upgrade' : 'install';
}

/** Returns the tier whose last known manifest best matches the packages in the package store. */
function tierOfStoredPackages(context: InstallationContext): TierId | null {
  const scores = TIERS.flatMap((tier) => {
    const plugins = readManifest(context, `trust/${tier}.manifest.json`)?.plugins;
    const score = plugins?.reduce((sum, plugin) => sum + (context.store.isIntact(plugin) ? 1 : -1), 0);
    return score === undefined ? [] : [{ tier, score }];
  });
  return scores.toSorted((a, b) => b.score - a.score)[0]?.tier ?? null;
}

/** Reads a tier manifest from a path below the root, without verifying it. Returns null if it is missing or damaged. */
export function readManifest({ environment, store }: InstallationContext, name: string): TierManifest | null {
  const path = `${store.root}/${name}`;
  try {
    return parseTierManifest(environment.fs.readFile(path, LIMITS.manifestBytes), path);
  } catch (thrown) {
    // Callers only consult this manifest for advice and comparisons. Verification reports why it cannot be read.
    if (!isFileFailure(thrown)) throw thrown;
    return null;
  }
}
