import { isDeepStrictEqual } from 'node:util';
import {
  effectiveConfig,
  tierCovers,
  type Catalog,
  type MechanismFacts,
  type PluginEntry,
  type ResourceProfile,
  type TierId,
} from '@hypersync/manifest';

type Settings = PluginEntry['config'];

/** The catalog entry of one version of a plugin: its lowest tier, its resource profile and its settings. */
export interface Placement {
  readonly mechanism: MechanismFacts;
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
  const overrides = catalog.tiers
    .filter((tier) => tierCovers(tier.id, firstTier))
    .map((tier) => [tier.id, effectiveConfig(catalog, tier.id, id)] as const)
    .filter(([, settings]) => !isDeepStrictEqual(settings, defaults));
  return {
    mechanism: { id, title, guarantee, weight, firstTier },
    profile,
    defaults,
    overrides: Object.fromEntries(overrides),
  };
}
