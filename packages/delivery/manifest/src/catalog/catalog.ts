import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { checkFolder, checkNamed, contradiction, readSource } from './catalog-files.ts';
import type { Documents } from '../documents.ts';
import { checkRules } from './rules.ts';
import { TIERS, tierCovers, tierName, type TierId } from '../tier.ts';
import type { TierSource, MechanismCapabilities, MechanismSource, Catalog } from './catalog-types.ts';

/**
 * Loads and validates all manifests in `directory`, by default the repository's `manifests/`.
 * @throws HS-1004 for an unreadable file, HS-1103 or HS-1104 for a malformed one, and HS-1106 or HS-1107 for files that
 * are inconsistent with each other.
 */
export function loadCatalog(directory: string = defaultManifestsDirectory()): Catalog {
  const mapping = readSource(directory, 'tier-mapping.json', 'tier-mapping');
  const capabilities = readSource(directory, 'capability-matrix.yaml', 'capability-matrix').mechanisms;
  const overrides = readSource(directory, 'tier-overrides.yaml', 'tier-overrides').tiers;
  const rules = readSource(directory, 'validation-rules.yaml', 'validation-rules');
  const costs = readSource(directory, 'measured-costs.yaml', 'measured-costs').mechanisms;
  checkMapping(mapping, directory);

  const ids = mapping.mechanisms.map((mechanism) => mechanism.id);
  checkFolder(join(directory, 'tiers'), TIERS);
  checkFolder(join(directory, 'profiles'), ids);
  checkFolder(join(directory, 'defaults'), ids);
  checkNoneMissing(join(directory, 'capability-matrix.yaml'), Object.keys(capabilities), ids);
  checkNoneUnknown(join(directory, 'capability-matrix.yaml'), Object.keys(capabilities), ids);
  checkNoneUnknown(join(directory, 'measured-costs.yaml'), Object.keys(costs), ids);

  const catalog: Catalog = {
    tiers: mapping.tiers.map((row) => readTier(directory, row, mapping)),
    mechanisms: mapping.mechanisms.map((facts) => readMechanism(directory, facts, capabilities, costs)),
    overrides,
    rules: {
      catalog: rules.catalog,
      configuration: rules.configuration,
      ...(rules.timeouts && { timeouts: rules.timeouts }),
    },
  };
  checkOverrides(catalog, join(directory, 'tier-overrides.yaml'));
  checkRules(catalog, directory);
  return catalog;
}

type TierMapping = Documents['tier-mapping'];
type CapabilityMatrix = Documents['capability-matrix'];

function defaultManifestsDirectory(): string {
  return dirname(createRequire(import.meta.url).resolve('@hypersync/manifests/tier-mapping.json'));
}

function readTier(directory: string, { id, maxNodes }: TierMapping['tiers'][number], mapping: TierMapping): TierSource {
  const file = join('tiers', `${id}.yaml`);
  const { audience, support, evidence, ...head } = readSource(directory, file, 'tier-source');
  checkNamed(join(directory, file), '$.id', head.id, id);
  const mechanisms = mapping.mechanisms
    .filter((mechanism) => tierCovers(id, mechanism.firstTier))
    .map((mechanism) => mechanism.id);
  return { id, title: tierName(id), audience, maxNodes, support, evidence, mechanisms };
}

function readMechanism(
  directory: string,
  facts: TierMapping['mechanisms'][number],
  matrix: CapabilityMatrix['mechanisms'],
  costs: Documents['measured-costs']['mechanisms'],
): MechanismSource {
  const { id } = facts;
  const profileFile = join('profiles', `${id}.yaml`);
  const defaultsFile = join('defaults', `${id}.yaml`);
  const { cpuCores, memoryBytes, diskBytes, networkMbps, latencyMs, minNodes, maxNodes, mechanism } = readSource(
    directory,
    profileFile,
    'resource-profile',
  );
  checkNamed(join(directory, profileFile), '$.mechanism', mechanism, id);
  const defaults = readSource(directory, defaultsFile, 'mechanism-defaults');
  checkNamed(join(directory, defaultsFile), '$.mechanism', defaults.mechanism, id);
  const profile = { cpuCores, memoryBytes, diskBytes, networkMbps, latencyMs, minNodes, maxNodes };
  const capabilities = matrix[id] as MechanismCapabilities;
  return { ...facts, profile, capabilities, defaults: defaults.config, costs: costs[id] ?? [] };
}

/**
 * Checks the order of the tiers and that each mechanism appears once. The number of mechanisms per tier is checked by a
 * rule instead, so that a vendor can add mechanisms.
 */
function checkMapping(mapping: TierMapping, directory: string): void {
  const source = join(directory, 'tier-mapping.json');
  const tiers = mapping.tiers.map((tier) => tier.id);
  if (tiers.join() !== TIERS.join()) {
    throw contradiction(
      source,
      `$.tiers must be ${TIERS.join(', ')}, in this order; it is ${tiers.join(', ')}.`,
      'Restore the order.',
    );
  }
  const seen = new Set<string>();
  for (const [i, mechanism] of mapping.mechanisms.entries()) {
    const path = `$.mechanisms[${i}]`;
    if (seen.has(mechanism.id)) {
      throw contradiction(
        source,
        `${path}: the mechanism "${mechanism.id}" appears twice.`,
        'Each mechanism starts in exactly one tier; remove one of the two.',
      );
    }
    if (mechanism.number !== i + 1) {
      throw contradiction(
        source,
        `${path}.number is ${mechanism.number}, but the mechanism is at position ${i + 1}.`,
        `Set ${path}.number to ${i + 1}.`,
      );
    }
    seen.add(mechanism.id);
  }
}

function checkNoneMissing(source: string, keys: readonly string[], ids: readonly string[]): void {
  const missing = ids.find((id) => !keys.includes(id));
  if (missing !== undefined)
    throw contradiction(source, `$.mechanisms lacks "${missing}".`, `Add a row for ${missing}.`);
}

function checkNoneUnknown(source: string, keys: readonly string[], ids: readonly string[]): void {
  const extra = keys.find((key) => !ids.includes(key));
  if (extra !== undefined)
    throw contradiction(
      source,
      `$.mechanisms contains the unknown mechanism "${extra}".`,
      `Remove it, or correct its name.`,
    );
}

function checkOverrides(catalog: Catalog, source: string): void {
  for (const [tier, mechanisms] of Object.entries(catalog.overrides)) {
    for (const [id, keys] of Object.entries(mechanisms)) {
      const path = `$.tiers.${tier}.${id}`;
      const mechanism = catalog.mechanisms.find((candidate) => candidate.id === id);
      if (mechanism === undefined || !tierCovers(tier as TierId, mechanism.firstTier)) {
        throw contradiction(
          source,
          `${path}: ${tierName(tier as TierId)} has no mechanism "${id}".`,
          'Remove it, or correct its name.',
        );
      }
      for (const [key, value] of Object.entries(keys)) {
        const standard = mechanism.defaults[key];
        if (typeof standard !== typeof value) {
          const reason =
            standard === undefined ? 'is not a key of the default configuration' : `must be a ${typeof standard}`;
          throw contradiction(
            source,
            `${path}.${key} ${reason}.`,
            `Known keys: ${Object.keys(mechanism.defaults).join(', ')}.`,
          );
        }
      }
    }
  }
}
