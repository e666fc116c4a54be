/** @file Starts the history of releases in a tree that release 0.1.0 or 0.2.0 of the publisher wrote last. */
import { join } from 'node:path';
import { isHyperSyncError, LIMITS } from '@hypersync/base';
import { parseTierManifest, STABLE, TIERS, type Catalog, type TierManifest } from '@hypersync/manifest';
import { runtimeCapabilities } from '@hypersync/manifest/builds';
import { readBounded } from '../durable-files.ts';
import { artifactsIn, withArtifact, type CatalogState, type PublishedArtifact } from '../tree/catalog-state.ts';
import { namesIn } from '../tree/tree-transaction.ts';
import { packagesIn, readManifests, withChannel, type Draft } from './draft.ts';
import { findChannel, stableRelease } from './history.ts';
import { placementIn, placementsIn, type Placement } from './placement.ts';
import type { ReleaseRecord } from './records.ts';

/**
 * Records the release that the tiers' TUF roles list as the release of `stable`, unless the state knows it already.
 * @param manifests The digests that those roles list.
 * @param catalog The catalog for versions that have never been in a manifest.
 */
export function withPublishedRelease(
  draft: Draft,
  manifests: ReleaseRecord['manifests'],
  catalog: () => Catalog,
): Draft {
  const known = stableRelease(draft.state);
  if (TIERS.every((tier) => known?.manifests[tier]?.sha512 === manifests[tier]?.sha512)) return draft;
  const published = readManifests(draft, { manifests });
  const [first] = published;
  if (first === undefined) return draft;
  const { release: number, issued } = first;
  const record = {
    number,
    name: null,
    issued,
    notes: null,
    copyOf: null,
    retired: false,
    ownTiers: false,
    packages: packagesIn(published),
    manifests,
  };
  const releases = [...(draft.state.releases ?? []).filter((other) => other.number !== number), record].sort(
    (a, b) => a.number - b.number,
  );
  const state = withPlacements({ ...draft, state: { ...draft.state, releases } }, catalog());
  return withChannel({ ...draft, state }, STABLE, {
    release: number,
    rollout: findChannel(state, STABLE)?.rollout ?? null,
  });
}

/** Gives each version the catalog entry that it was last released with, so that a recall can go back to it. */
function withPlacements({ tree, state }: Draft, catalog: Catalog): CatalogState {
  const released = releasedPlacements(tree);
  const completed = (artifact: PublishedArtifact): PublishedArtifact => {
    const { entry, facts } = artifact;
    if (facts.kind === 'runtime' && !runtimeCapabilities(entry).releaseIndex) return { ...artifact, stableOnly: true };
    if (facts.kind !== 'plugin' || artifact.placement !== undefined) return artifact;
    const placement = released.get(`${entry.name}@${entry.version}`) ?? placementIn(catalog, facts.mechanism);
    return placement === null ? artifact : { ...artifact, placement };
  };
  return artifactsIn(state).map(completed).reduce(withArtifact, state);
}

/** Reads the placement of each `name@version` from the newest manifests in the tree that list it. */
function releasedPlacements(tree: string): ReadonlyMap<string, Placement> {
  const manifests = TIERS.flatMap((tier) => {
    const folder = join(tree, 'tuf', 'targets', tier);
    return namesIn(folder)
      .filter((name) => name.endsWith('.manifest.json'))
      .flatMap((name) => readOldManifest(join(folder, name)));
  });
  const placements = new Map<string, Placement>();
  for (const [, ofRelease] of [...Map.groupBy(manifests, ({ release }) => release)].sort(([a], [b]) => a - b)) {
    const found = placementsIn(ofRelease);
    for (const { name, version } of ofRelease.flatMap(({ plugins }) => plugins)) {
      const placement = found.get(name);
      if (placement !== undefined) placements.set(`${name}@${version}`, placement);
    }
  }
  return placements;
}

/** Reads a manifest that may no longer be served. A damaged one must not block a publication. */
function readOldManifest(path: string): readonly TierManifest[] {
  try {
    return [parseTierManifest(readBounded(path, LIMITS.manifestBytes) ?? new Uint8Array(), path)];
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return [];
    throw thrown;
  }
}
