/** @file Decides where `publish` takes each plugin's catalog entry from. */
import { join } from 'node:path';
import { readUserText, LIMITS } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import { tierCovers, type Catalog } from '@hypersync/manifest';
import type { BuildFacts } from '../builds.ts';
import { entryInReleaseLine, NOTHING_OPEN, type OpenParts } from '../releases/release-lines/line-entry.ts';
import type { Lineup } from '../releases/lineup.ts';
import type { NextRelease } from '../releases/next-release.ts';
import { placementIn, type Placement } from '../releases/placement.ts';
import type { PublishedArtifact } from '../tree/catalog-state.ts';
import { loadWorkspaceCatalog, manifestsOf } from '../workspace-catalog.ts';
import type { Workspace } from '../workspace.ts';

/** Looks up the catalog entry, or placement, that each plugin version gets in a publication. */
export interface CatalogEntries extends NonNullable<NextRelease['entries']> {
  readonly catalog: Catalog;
  /** Returns the entry that a new version is bound to, or null if it is in no tier. */
  ofBuild(build: BuildFacts): Placement | null;
  /** Returns the entry that the workspace's current files give to a version. */
  inWorkspace(artifact: PublishedArtifact): Placement | null;
  /** Returns the entry of a version on top of `base`, without the edits that `manifests/` has had since. */
  inReleaseLine(artifact: PublishedArtifact, base: Lineup): Placement | null;
}

/** Returns a mechanism's catalog entry. `bound` is the entry that was recorded for the version, if any. */
type Decide = (id: string, bound: Placement | undefined) => Placement | null;

/**
 * Creates the lookup of catalog entries. A version keeps the entry that it was built with, so that building a later
 * version does not change it. Whatever the vendor's `manifests/` states takes precedence over that entry.
 * @param given A catalog that decides for all versions.
 */
export function catalogEntries(
  workspace: Workspace,
  builds: readonly BuildFacts[],
  given: Catalog | undefined,
): CatalogEntries {
  const { catalog, decide, openParts } = decider(workspace, given);
  const built = new Map(builds.map(({ sha512, placement }) => [sha512, placement]));
  const placementOf: CatalogEntries['placementOf'] = ({ entry, facts, placement }) => {
    if (facts.kind !== 'plugin' || !catalog.mechanisms.some(({ id }) => id === facts.mechanism)) return null;
    const bound = built.get(entry.tarball.sha512);
    return decide === null ? bound : decide(facts.mechanism, bound ?? placement);
  };
  const inWorkspace = (artifact: PublishedArtifact): Placement | null => {
    const decided = placementOf(artifact);
    return decided === undefined ? (artifact.placement ?? null) : decided;
  };
  return {
    catalog,
    ownTiers: decide !== null,
    ofBuild: ({ mechanism, placement }) => {
      if (mechanism === null) return null;
      return decide === null ? (placement ?? placementIn(catalog, mechanism)) : decide(mechanism, placement);
    },
    placementOf,
    inWorkspace,
    inReleaseLine: (artifact, base) => {
      const line = base.plugins.get(artifact.entry.name)?.placement;
      if (line === undefined || given !== undefined) return inWorkspace(artifact);
      const own = built.get(artifact.entry.tarball.sha512) ?? artifact.placement ?? line;
      if (decide === null && !base.ownTiers) return own;
      return entryInReleaseLine(line, own, openParts?.(line.mechanism.id) ?? NOTHING_OPEN);
    },
  };
}

interface Decider {
  readonly catalog: Catalog;
  readonly decide: Decide | null;
  readonly openParts?: (id: string) => OpenParts;
}

function decider(workspace: Workspace, given: Catalog | undefined): Decider {
  if (given !== undefined) return { catalog: given, decide: (id) => placementIn(given, id) };
  const { catalog, inheritedSettings, notes } = loadWorkspaceCatalog(workspace);
  const folder = manifestsOf(workspace);
  if (!pathExists(folder)) return { catalog, decide: null };
  for (const detail of notes) workspace.onProgress({ step: 'note', detail });
  // Loading the catalog has validated the file.
  const mapping = JSON.parse(readUserText(join(folder, 'tier-mapping.json'), LIMITS.manifestBytes)) as {
    readonly mechanisms: readonly { readonly id: string }[];
  };
  const isOverridden = (id: string, key: string): boolean =>
    Object.values(catalog.overrides).some((ofTier) => ofTier[id]?.[key] !== undefined);
  const openParts = (id: string): OpenParts => ({
    tiers: !mapping.mechanisms.some((row) => row.id === id),
    profile: !pathExists(join(folder, 'profiles', `${id}.yaml`)),
    settings: (inheritedSettings[id] ?? []).filter((key) => !isOverridden(id, key)),
  });
  const decide: Decide = (id, bound) => {
    const source = catalog.mechanisms.find((mechanism) => mechanism.id === id);
    if (source === undefined || bound === undefined) return placementIn(catalog, id);
    // Whatever `manifests/` does not state comes from this version's entry, and not from the newest build's entry.
    const stated = Object.entries(source.defaults).filter(([key]) => inheritedSettings[id]?.includes(key) !== true);
    const open = openParts(id);
    const facts = open.tiers ? bound.mechanism : {};
    const profile = open.profile ? bound.profile : source.profile;
    const mechanism = { ...source, ...facts, profile, defaults: { ...bound.defaults, ...Object.fromEntries(stated) } };
    const tiers = catalog.tiers
      .filter((tier) => tierCovers(tier.id, mechanism.firstTier))
      .map((tier) => ({ ...tier, mechanisms: [id] }));
    return placementIn({ ...catalog, tiers, mechanisms: [mechanism] }, id);
  };
  return { catalog, decide, openParts };
}
