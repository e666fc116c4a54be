import { codes, HyperSyncError } from '@hypersync/base';
import mapping from '@hypersync/manifests/tier-mapping.json' with { type: 'json' };

/** A tier's slug, as used in paths, TUF role names and files. */
export type TierId = 'core' | 'basic' | 'pro' | 'advanced' | 'qm-venture' | 'qm-campaign' | 'qm-imperium';

/** All tiers, from lowest to highest. Each includes everything in the tiers before it. */
export const TIERS: readonly TierId[] = mapping.tiers.map((tier) => tier.id as TierId);

/** Returns a tier's display name, such as `CORE` or `QM Venture`. */
export function tierName(tier: TierId): string {
  return mapping.tiers.find((candidate) => candidate.id === tier)?.name ?? tier;
}

/**
 * Parses a tier name, ignoring case and treating spaces, hyphens and underscores alike.
 * @throws HS-1101 if the tier is unknown.
 */
export function parseTier(text: string): TierId {
  const wanted = text
    .trim()
    .toLowerCase()
    .replaceAll(/[\s_]+/g, '-');
  const tier = TIERS.find((candidate) => candidate === wanted);
  if (tier !== undefined) return tier;
  const names = TIERS.map(tierName).join(', ');
  throw new HyperSyncError(codes.unknownTier, `There is no tier ${JSON.stringify(text.slice(0, 40))}.`, {
    hint: `Use one of: ${names}.`,
    details: { given: text.slice(0, 40), tiers: TIERS.map(tierName) },
  });
}

/** Returns the lowest tier that has a feature of the runtime. */
export function firstTierWith(feature: 'multi-signatures'): TierId {
  return mapping.features[feature] as TierId;
}

/** Checks whether a license for the tier `held` also covers the tier `wanted`. */
export function tierCovers(held: TierId, wanted: TierId): boolean {
  return TIERS.indexOf(wanted) <= TIERS.indexOf(held);
}

/** Returns `held` and all lower tiers, lowest first. */
export function tiersCoveredBy(held: TierId): readonly TierId[] {
  return TIERS.filter((tier) => tierCovers(held, tier));
}

/**
 * Returns the lowest tier above `held` that allows `nodes` nodes, or null. Use it only for hints: limits are enforced
 * from the signed manifest.
 */
export function nextTierFor(held: TierId, nodes: number): TierId | null {
  const above = mapping.tiers.slice(TIERS.indexOf(held) + 1);
  return (above.find(({ maxNodes }) => maxNodes === 0 || nodes <= maxNodes)?.id ?? null) as TierId | null;
}
