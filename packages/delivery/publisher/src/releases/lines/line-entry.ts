/** @file Gives a version the catalog entry of the line that it enters. */
import { isDeepStrictEqual } from 'node:util';
import type { TierId } from '@hypersync/manifest';
import { settingsIn, type Placement } from '../placement.ts';

/** The parts of a catalog entry that the vendor's `manifests/` leaves to each version. */
export interface OpenParts {
  readonly tiers: boolean;
  readonly profile: boolean;
  readonly settings: readonly string[];
}

export const NOTHING_OPEN: OpenParts = { tiers: false, profile: false, settings: [] };

/**
 * Combines a version's own entry with that of the version that it replaces. The line keeps what `manifests/` decides,
 * because that folder may since have been edited for another line. The version decides which settings exist.
 */
export function entryInLine(line: Placement, own: Placement, open: OpenParts): Placement {
  const isOverridden = (key: string): boolean =>
    Object.values(line.overrides).some((settings) => !isDeepStrictEqual(settings[key], line.defaults[key]));
  const kept = Object.keys(own.defaults).filter(
    (key) => Object.hasOwn(line.defaults, key) && (!open.settings.includes(key) || isOverridden(key)),
  );
  const combine = (settings: Placement['defaults']): Placement['defaults'] => ({
    ...own.defaults,
    ...Object.fromEntries(kept.map((key) => [key, settings[key]])),
  });
  const overridden = Object.keys(line.overrides) as TierId[];
  return {
    mechanism: open.tiers ? own.mechanism : { ...line.mechanism, guarantee: own.mechanism.guarantee },
    tiers: open.tiers ? own.tiers : line.tiers,
    profile: open.profile ? own.profile : line.profile,
    defaults: combine(line.defaults),
    overrides: Object.fromEntries(overridden.map((tier) => [tier, combine(settingsIn(line, tier))])),
  };
}
