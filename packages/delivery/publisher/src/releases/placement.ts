import { isDeepStrictEqual } from 'node:util';
import {
  effectiveConfig,
  tierCovers,
  TIERS,
  type Catalog,
  type MechanismFacts,
  type PluginEntry,
  type ResourceProfile,
  type TierId,
  type TierManifest,
} from '@hypersync/manifest';

type Settings = PluginEntry['config'];

/** The catalog entry of one version of a plugin: its lowest tier, its resource profile and its settings. */
export interface Placement {
  readonly mechanism: MechanismFacts;
  /** The tiers that include it. A catalog that a program passes can leave out a tier above the lowest. */
  readonly tiers: readonly TierId[];
  readonly profile: ResourceProfile;
  readonly defaults: Settings;
  /** The complete settings of each tier that does not use the defaults. */
  readonly overrides: Readonly<Partial<Record<TierId, Settings>>>;
}

/** Returns what a catalog says about a mechanism, or null if no tier includes it. */
export function placementIn(catalog: Catalog, id: string): Placement | null {
  const source = catalog.mechanisms.find((mechanism) => mechanism.id === id);
  if (source === undefined) return null;
  const { title, guarantee, weight, firstTier, profile, defaults } = source;
  const tiers = catalog.tiers.filter(({ mechanisms }) => mechanisms.includes(id)).map((tier) => tier.id);
  const overrides = tiers
    .map((tier) => [tier, effectiveConfig(catalog, tier, id)] as const)
    .filter(([, settings]) => !isDeepStrictEqual(settings, defaults));
  return {
    mechanism: { id, title, guarantee, weight, firstTier },
    tiers,
    profile,
    defaults,
    overrides: Object.fromEntries(overrides),
  };
}

/** Returns the settings that a plugin has in a tier. */
export function settingsIn({ defaults, overrides }: Placement, tier: TierId): Settings {
  return overrides[tier] ?? defaults;
}

/** Recovers the placement of each plugin in the manifests of one release, lowest tier first, by package name. */
export function placementsIn(manifests: readonly TierManifest[]): ReadonlyMap<string, Placement> {
  const placements = new Map<string, Placement>();
  const unpublished = TIERS.filter((tier) => !manifests.some((manifest) => manifest.tier === tier));
  for (const { tier, plugins } of manifests) {
    for (const { name, mechanism, profile, config } of plugins) {
      const later = unpublished.filter((other) => tierCovers(other, mechanism.firstTier));
      const known = placements.get(name) ?? { mechanism, tiers: later, profile, defaults: config, overrides: {} };
      const overrides = isDeepStrictEqual(config, known.defaults)
        ? known.overrides
        : { ...known.overrides, [tier]: config };
      placements.set(name, { ...known, tiers: [...known.tiers, tier], overrides });
    }
  }
  return placements;
}
