/** @file Derives from the releases which tier may download each version. */
import { tierCovers, type TierId } from '@hypersync/manifest';
import { selectedVersion, type CatalogState } from '../tree/catalog-state.ts';
import { lowestTier } from '../tree/deferred-version.ts';
import { isStableOnly, stableRelease } from './history.ts';

/** The lowest tier that may download each package and version. */
export interface Access {
  /** The lowest tier of each package, as `stable` has it. */
  readonly packages: ReadonlyMap<string, TierId>;
  /** The lowest tier of the versions that differ from their package, by name and version. */
  readonly versions: Readonly<Record<string, Readonly<Record<string, TierId>>>>;
}

/**
 * Computes the access tables. A version is available to every tier that has it in an installable release. A version
 * that is in no such release is never available to more tiers than its package.
 */
export function accessOf(state: CatalogState): Access {
  const stable = stableRelease(state);
  const installable = (state.releases ?? []).filter(
    (record) => !record.retired && (record === stable || !isStableOnly(state, record)),
  );
  const packages = packageTiers(state);
  const versions: Record<string, Record<string, TierId>> = {};
  for (const [name, ofPackage] of packages) {
    const released = new Map<string, TierId>();
    for (const record of installable) {
      const [version, tier] = record.packages[name] ?? [];
      if (version !== undefined && tier !== undefined && tierCovers(released.get(version) ?? tier, tier))
        released.set(version, tier);
    }
    const artifacts = state.packages[name] ?? {};
    const tierOf = (version: string): TierId =>
      released.get(version) ?? higher(ofPackage, lowestTier(artifacts[version]!));
    // The order is fixed, so that the derived files stay the same after the state is saved.
    const exceptions = Object.keys(artifacts)
      .filter((version) => tierOf(version) !== ofPackage)
      .sort();
    if (exceptions.length > 0) versions[name] = Object.fromEntries(exceptions.map((one) => [one, tierOf(one)]));
  }
  return { packages, versions };
}

/** Returns the lowest tier of each package, as `stable` has it. */
export function packageTiers(state: CatalogState): Access['packages'] {
  const stable = stableRelease(state);
  const unreleased = (name: string): TierId => {
    const selected = selectedVersion(state, name);
    const artifacts = selected === null ? Object.values(state.packages[name] ?? {}) : [selected];
    return artifacts.map(lowestTier).reduce(higher, 'core');
  };
  const names = Object.keys(state.packages).sort();
  return new Map(names.map((name) => [name, stable?.packages[name]?.[1] ?? unreleased(name)]));
}

const higher = (a: TierId, b: TierId): TierId => (tierCovers(a, b) ? a : b);
