/** @file Corrects the catalog that is compiled into a runtime with the signed manifest of its installation. */
import { codes, HyperSyncError } from '@hypersync/base';
import { applicationOperations, type Descriptor } from '@hypersync/interface';
import type { Config } from '@hypersync/settings';
import type { Catalog, MechanismCapabilities, MechanismSource } from './catalog-types.ts';
import { mechanismOf } from './mechanism.ts';
import type { PluginEntry, TierManifest } from '../tier-manifest.ts';
import { tierCovers, tierName } from '../tier.ts';

/**
 * Returns the catalog in which the installed tier is exactly what its manifest says. A host has no manifest for any
 * other tier, so `compiled` still supplies the other tiers' limits and defaults, and the higher tiers' mechanisms.
 * @param capabilitiesOf Describes a plugin that `compiled` does not know, or returns null if it is not installed.
 */
export function withSignedManifest(
  compiled: Catalog,
  manifest: TierManifest,
  capabilitiesOf: (id: string) => MechanismCapabilities | null,
): Catalog {
  const { tier: installed, maxNodes, support, evidence } = manifest;
  const signed = new Map(manifest.plugins.map((entry) => [entry.mechanism.id, entry]));
  const isUnplaced = ({ id, firstTier }: MechanismSource): boolean =>
    !signed.has(id) && tierCovers(installed, firstTier);
  const known = compiled.mechanisms.filter((mechanism) => !isUnplaced(mechanism));
  const mechanisms = known.map((mechanism) => {
    const entry = signed.get(mechanism.id);
    return entry === undefined ? mechanism : { ...mechanism, ...signedFacts(entry) };
  });
  for (const [id, entry] of signed) {
    const capabilities = known.some((mechanism) => mechanism.id === id) ? null : capabilitiesOf(id);
    const number = compiled.mechanisms.length + mechanisms.length - known.length + 1;
    if (capabilities !== null) mechanisms.push({ number, ...signedFacts(entry), capabilities, costs: [] });
  }
  const tiers = compiled.tiers.map((tier) => ({
    ...tier,
    ...(tier.id === installed && { maxNodes, support, evidence }),
    mechanisms: mechanisms.filter(({ firstTier }) => tierCovers(tier.id, firstTier)).map(({ id }) => id),
  }));
  // The installed tier's signed settings are now the defaults. Every other tier therefore lists its compiled settings
  // as overrides.
  const settingsIn = (tier: string): Record<string, Config> =>
    Object.fromEntries(known.map(({ id, defaults }) => [id, { ...defaults, ...compiled.overrides[tier]?.[id] }]));
  const overrides = Object.fromEntries(tiers.map(({ id }) => [id, id === installed ? {} : settingsIn(id)]));
  const unplaced = compiled.mechanisms.filter(isUnplaced);
  return { tiers, mechanisms, overrides, rules: compiled.rules, installed: { tier: installed, unplaced } };
}

/**
 * Adds the operations and limits of the installed plugins. `descriptorOf` returns null for a plugin that is not
 * installed.
 */
export function withDescriptors(catalog: Catalog, descriptorOf: (id: string) => Descriptor | null): Catalog {
  const mechanisms = catalog.mechanisms.map((mechanism) => {
    const descriptor = descriptorOf(mechanism.id);
    if (descriptor === null) return mechanism;
    return { ...mechanism, declared: { operations: applicationOperations(descriptor), limits: descriptor.limits } };
  });
  return { ...catalog, mechanisms };
}

function signedFacts({
  mechanism,
  profile,
  config,
}: PluginEntry): Omit<MechanismSource, 'number' | 'capabilities' | 'costs'> {
  return { ...mechanism, profile, defaults: config };
}

/**
 * Like `mechanismOf`, with a precise error for a mechanism that the vendor has taken out of the installed tier.
 * @throws HS-2309 for such a mechanism, or HS-1102 for an unknown one.
 */
export function offeredMechanism(catalog: Catalog, id: string): MechanismSource {
  const { installed } = catalog;
  const unplaced = installed?.unplaced.find((mechanism) => mechanism.id === id);
  if (installed === undefined || unplaced === undefined) return mechanismOf(catalog, id);
  const message = `The installed release of the ${tierName(installed.tier)} tier does not include ${unplaced.title}.`;
  throw new HyperSyncError(codes.mechanismNotInTier, message, {
    hint: 'Run hypersync list to see the installed mechanisms, or ask your vendor which tier has this one.',
    details: { mechanism: id, installed: installed.tier },
  });
}
