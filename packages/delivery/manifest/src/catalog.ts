import { codes, HyperSyncError, LIMITS, parseJson, type JsonValue } from '@hypersync/base';
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import type { Documents, SchemaId } from './documents.ts';
import { parseYaml, type YamlLimits } from '@hypersync/document-parser';
import { checkRules } from './rules.ts';
import { TIERS, tierCovers, tierName, type TierId } from './tier.ts';
import { validateDocument } from './validate.ts';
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
  checkKeys(join(directory, 'capability-matrix.yaml'), Object.keys(capabilities), ids);
  checkKeys(join(directory, 'measured-costs.yaml'), Object.keys(costs), ids, { all: false });

  const catalog: Catalog = {
    tiers: mapping.tiers.map((row) => readTier(directory, row, mapping)),
    mechanisms: mapping.mechanisms.map((facts) => readMechanism(directory, facts, capabilities, costs)),
    overrides,
    rules: { catalog: rules.catalog, configuration: rules.configuration },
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

function readSource<S extends SchemaId>(directory: string, file: string, schema: S): Documents[S] {
  const source = join(directory, file);
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(source);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw unreadable(source, cause);
    throw new HyperSyncError(codes.manifestMisplaced, `${source} is missing.`, { cause, details: { source } });
  }
  const limits = { maxBytes: LIMITS.manifestBytes, maxDepth: LIMITS.manifestDepth, source };
  const value = file.endsWith('.json') ? parseJson(bytes, limits) : parseYamlCached(file, bytes, limits);
  validateDocument(schema, value, source);
  return value as unknown as Documents[S];
}

/** The latest content of each YAML file, by its path within the catalog. Parsing takes most of the time of a load. */
const parsedFiles = new Map<string, { readonly bytes: Uint8Array; readonly value: JsonValue }>();

/** Parses a file unless its bytes are the same as the last time. The caller gets its own copy. */
function parseYamlCached(file: string, bytes: Uint8Array, limits: YamlLimits): JsonValue {
  const last = parsedFiles.get(file);
  const isUnchanged = last !== undefined && Buffer.compare(last.bytes, bytes) === 0;
  const value = isUnchanged ? last.value : parseYaml(bytes, limits);
  parsedFiles.set(file, { bytes, value });
  return structuredClone(value);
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

/** Requires exactly one file per ID, so that a misspelled file name is not silently ignored. */
function checkFolder(folder: string, ids: readonly string[]): void {
  let names: string[];
  try {
    names = readdirSync(folder).filter((name) => !name.startsWith('.'));
  } catch (cause) {
    throw unreadable(folder, cause);
  }
  for (const name of names.sort()) {
    if (!ids.includes(name.replace(/\.yaml$/, '')) || !name.endsWith('.yaml')) {
      throw new HyperSyncError(codes.manifestMisplaced, `${join(folder, name)}: the file name matches no known ID.`, {
        hint: `Rename or remove the file. The expected files are ${ids.map((id) => `${id}.yaml`).join(', ')}.`,
        details: { source: join(folder, name) },
      });
    }
  }
}

function checkKeys(source: string, keys: readonly string[], ids: readonly string[], { all } = { all: true }): void {
  const missing = ids.find((id) => !keys.includes(id));
  if (all && missing !== undefined)
    throw contradiction(source, `$.mechanisms lacks "${missing}".`, `Add a row for ${missing}.`);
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

function checkNamed(source: string, path: string, found: string, expected: string): void {
  if (found !== expected) {
    throw contradiction(
      source,
      `${path} is "${found}", but the file is named for "${expected}".`,
      `Set ${path} to "${expected}", or rename the file.`,
    );
  }
}

function contradiction(source: string, message: string, hint: string): HyperSyncError {
  return new HyperSyncError(codes.manifestsInconsistent, `${source}: ${message}`, { hint, details: { source } });
}

function unreadable(source: string, cause: unknown): HyperSyncError {
  return new HyperSyncError(codes.fileUnreadable, `Cannot read ${source}: ${(cause as Error).message}`, {
    cause,
    details: { source },
  });
}
