/** @file Converts between the contents of a release and its tier manifests. */
import { canonicalJson, codes, HyperSyncError, type JsonValue } from '@hypersync/base';
import type { PluginEntry, TierManifest } from '@hypersync/manifest';
import { artifactOf, type CatalogState, type PublishedArtifact } from '../tree/catalog-state.ts';
import { placementsIn, settingsIn, type Placement } from './placement.ts';

/** The fields of a tier manifest that describe the tier itself. */
export type TierFacts = Pick<TierManifest, 'tier' | 'title' | 'maxNodes' | 'support' | 'evidence'>;

/** A plugin's version in a release, with its catalog entry. */
export interface PlacedPlugin {
  readonly artifact: PublishedArtifact;
  readonly placement: Placement;
}

/** The contents of a release. */
export interface Lineup {
  /** The published tiers, lowest first. */
  readonly tiers: readonly TierFacts[];
  readonly runtime: PublishedArtifact;
  /** The plugins by package name. */
  readonly plugins: ReadonlyMap<string, PlacedPlugin>;
  /** See `ReleaseRecord.ownTiers`. */
  readonly ownTiers: boolean;
}

/** Copies only the fields of {@link TierFacts} from a larger object. */
export function tierFacts({ tier, title, maxNodes, support, evidence }: TierFacts): TierFacts {
  return { tier, title, maxNodes, support, evidence };
}

/** Builds the manifest of each tier. */
export function manifestsOf(lineup: Lineup, release: number, issued: string): readonly TierManifest[] {
  const { entry: artifact, facts } = lineup.runtime;
  if (facts.kind !== 'runtime') throw new TypeError(`${artifact.name} is not a runtime`);
  const runtime = { ...artifact, entry: facts.entry, interfaceRange: facts.interfaceRange, node: facts.node };
  const plugins = [...lineup.plugins.values()].sort((a, b) =>
    a.placement.mechanism.id < b.placement.mechanism.id ? -1 : 1,
  );
  return lineup.tiers.map(({ tier, title, maxNodes, support, evidence }) => ({
    schemaVersion: 1,
    kind: 'tier-manifest',
    tier,
    title,
    release,
    issued,
    maxNodes,
    support,
    evidence,
    runtime,
    plugins: plugins
      .filter(({ placement }) => placement.tiers.includes(tier))
      .map((plugin) => pluginEntry(plugin, tier)),
  }));
}

function pluginEntry({ artifact: { entry, facts }, placement }: PlacedPlugin, tier: TierManifest['tier']): PluginEntry {
  if (facts.kind !== 'plugin') throw new TypeError(`${entry.name} is not a plugin`);
  const { mechanism, profile } = placement;
  return {
    ...entry,
    mechanism,
    interfaceVersion: facts.interfaceVersion,
    profile,
    config: settingsIn(placement, tier),
  };
}

/**
 * Recovers a release's contents from its manifests, lowest tier first. The packages get their current signatures from
 * the state.
 */
export function rebuildLineup(state: CatalogState, manifests: readonly TierManifest[], ownTiers: boolean): Lineup {
  const [first] = manifests;
  if (first === undefined) throw new HyperSyncError(codes.treeInconsistent, 'A release has no tier manifest.');
  const placements = placementsIn(manifests);
  const plugins = new Map<string, PlacedPlugin>();
  for (const { name, version } of manifests.flatMap((manifest) => manifest.plugins)) {
    const placement = placements.get(name);
    if (placement !== undefined) plugins.set(name, { artifact: artifactOf(state, name, version), placement });
  }
  const runtime = artifactOf(state, first.runtime.name, first.runtime.version);
  return { tiers: manifests.map(tierFacts), runtime, plugins, ownTiers };
}

/** Checks whether hosts would get the same packages, settings and limits from both releases. */
export function isSameLineup(a: Lineup, b: Lineup): boolean {
  const comparable = (lineup: Lineup): string => canonicalJson(manifestsOf(lineup, 0, '') as unknown as JsonValue);
  return comparable(a) === comparable(b);
}
