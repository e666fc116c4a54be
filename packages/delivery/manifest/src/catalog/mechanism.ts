import { codes, HyperSyncError } from '@hypersync/base';
import type { Catalog, MechanismSource } from './catalog-types.ts';
import type { Config } from '@hypersync/settings';
import { tierCovers, tierName, type TierId } from '../tier.ts';

/**
 * Looks up a mechanism by ID.
 * @throws HS-1102 if it is unknown.
 */
export function mechanismOf({ mechanisms }: Catalog, id: string): MechanismSource {
  const found = mechanisms.find((mechanism) => mechanism.id === id);
  if (found !== undefined) return found;
  throw new HyperSyncError(codes.unknownMechanism, `There is no mechanism ${JSON.stringify(id.slice(0, 64))}.`, {
    hint: `Use one of: ${mechanisms.map((mechanism) => mechanism.id).join(', ')}.`,
  });
}

/**
 * Returns a mechanism's default configuration with a tier's overrides applied.
 * @throws HS-1102 if the tier does not include the mechanism.
 */
export function effectiveConfig(catalog: Catalog, tier: TierId, mechanism: string): Config {
  const source = catalog.mechanisms.find((candidate) => candidate.id === mechanism);
  if (source === undefined || !tierCovers(tier, source.firstTier)) {
    const known = catalog.mechanisms
      .filter((candidate) => tierCovers(tier, candidate.firstTier))
      .map((candidate) => candidate.id);
    throw new HyperSyncError(
      codes.unknownMechanism,
      `${tierName(tier)} has no mechanism ${JSON.stringify(mechanism.slice(0, 64))}.`,
      {
        hint: `Use one of: ${known.join(', ')}.`,
        details: { tier, known },
      },
    );
  }
  return { ...source.defaults, ...catalog.overrides[tier]?.[mechanism] };
}

/** Returns the installed tier if it includes the mechanism, and otherwise the lowest that does. */
export function usualTier({ installed }: Catalog, { firstTier }: MechanismSource): TierId {
  return installed !== undefined && tierCovers(installed.tier, firstTier) ? installed.tier : firstTier;
}

/** Returns the mechanism with the defaults that it has in its {@link usualTier}. */
export function withTierDefaults(catalog: Catalog, mechanism: MechanismSource): MechanismSource {
  return { ...mechanism, defaults: effectiveConfig(catalog, usualTier(catalog, mechanism), mechanism.id) };
}
