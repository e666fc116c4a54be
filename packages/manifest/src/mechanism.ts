import { codes, HyperSyncError } from '@hypersync/base';
import type { Catalog, MechanismSource } from './catalog.ts';
import type { Config } from './documents.ts';
import { tierCovers, tierName, type TierId } from './tier.ts';

/** Throws HS-1102, which names all. */
export function mechanismOf({ mechanisms }: Catalog, id: string): MechanismSource {
  const found = mechanisms.find((mechanism) => mechanism.id === id);
  if (found !== undefined) return found;
  throw new HyperSyncError(codes.unknownMechanism, `There is no mechanism ${JSON.stringify(id.slice(0, 64))}.`, {
    hint: `There are: ${mechanisms.map((mechanism) => mechanism.id).join(', ')}.`,
  });
}

/** A mechanism's defaults with a tier's overrides. Throws HS-1102 where the tier has no such mechanism. */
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
