/** @file Derives from the releases which tier may download each version. */
import { tierCovers, type TierId } from '@hypersync/manifest';
import { selectedVersion, versionsOf, type CatalogState, type PublishedArtifact } from '../tree/catalog-state.ts';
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
  const released = new Map<string, TierId>();
  for (const record of state.releases ?? []) {
    if (record.retired || (record !== stable && isStableOnly(state, record))) continue;
    for (const [name, [version, tier]] of Object.entries(record.packages)) {
      const known = released.get(`${name}@${version}`);
      if (known === undefined || tierCovers(known, tier)) released.set(`${name}@${version}`, tier);
    }
  }
  const packages = new Map<string, TierId>();
  const versions: Record<string, Record<string, TierId>> = {};
  for (const name of Object.keys(state.packages).sort()) {
    const artifacts = versionsOf(state, name);
    const selected = selectedVersion(state, name);
    const ofPackage =
      stable?.packages[name]?.[1] ??
      (selected === null ? artifacts.map(ownTier).reduce(higher, 'core') : ownTier(selected));
    packages.set(name, ofPackage);
    for (const artifact of artifacts) {
      const { version } = artifact.entry;
      const tier = released.get(`${name}@${version}`) ?? higher(ofPackage, ownTier(artifact));
      if (tier !== ofPackage) (versions[name] ??= {})[version] = tier;
    }
  }
  return { packages, versions };
}

/** Returns the lowest tier by a version's own catalog entry. Every tier includes the runtime and the libraries. */
function ownTier({ facts, placement }: PublishedArtifact): TierId {
  return facts.kind === 'plugin' ? (placement?.mechanism.firstTier ?? 'qm-imperium') : 'core';
}

const higher = (a: TierId, b: TierId): TierId => (tierCovers(a, b) ? a : b);
