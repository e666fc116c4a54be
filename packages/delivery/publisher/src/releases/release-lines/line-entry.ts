/** @file Gives a version the catalog entry of the release line that it enters. */
import { isDeepStrictEqual } from 'node:util';
import type { TierId } from '@hypersync/manifest';
import { settingsIn, type Placement } from '../placement.ts';

/** The parts of a catalog entry that the vendor's `manifests/` leaves to each version. */
export interface OpenParts {
  readonly tiers: boolean;
  readonly profile: boolean;
  readonly settings: readonly string[];
}

/** The case in which `manifests/` decides every part of the entry. */
export const NOTHING_OPEN: OpenParts = { tiers: false, profile: false, settings: [] };

/**
 * Combines a version's `own` entry with the entry of the version that it replaces. The parts that `manifests/` decides
 * come from the replaced entry, because that folder may since have been edited for another release line. The version's
 * own entry decides which settings exist.
 */
export function entryInReleaseLine(replaced: Placement, own: Placement, open: OpenParts): Placement {
  const isOverridden = (key: string): boolean =>
    Object.values(replaced.overrides).some((settings) => !isDeepStrictEqual(settings[key], replaced.defaults[key]));
  const kept = Object.keys(own.defaults).filter(
    (key) => Object.hasOwn(replaced.defaults, key) && (!open.settings.includes(key) || isOverridden(key)),
  );
  const combine = (settings: Placement['defaults']): Placement['defaults'] => ({
    ...own.defaults,
    ...Object.fromEntries(kept.map((key) => [key, settings[key]])),
  });
  const overridden = Object.keys(replaced.overrides) as TierId[];
  return {
    mechanism: open.tiers ? own.mechanism : { ...replaced.mechanism, guarantee: own.mechanism.guarantee },
    tiers: open.tiers ? own.tiers : replaced.tiers,
    profile: open.profile ? own.profile : replaced.profile,
    defaults: combine(replaced.defaults),
    overrides: Object.fromEntries(overridden.map((tier) => [tier, combine(settingsIn(replaced, tier))])),
  };
}
