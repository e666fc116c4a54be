/** @file Loads the `manifests/` directory of a vendor's workspace on top of the catalog that `hyper-publish` knows. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { Config } from '@hypersync/settings';
import { checkFolder, checkNamed, contradiction, readSource } from './catalog-files.ts';
import type { Catalog, MechanismSource, Rules, TierSource } from './catalog-types.ts';
import type { Documents, SchemaId } from '../documents.ts';
import { withLineNumbers } from './line-numbers.ts';
import { checkRules } from './rules.ts';
import { firstTierWith, tierCovers, tierName, type TierId } from '../tier.ts';

/** A vendor's catalog, with the settings that it inherits and the remarks about it. */
export interface VendorCatalog {
  readonly catalog: Catalog;
  /** For each mechanism, the settings whose defaults are inherited, because its file in `defaults/` lacks them. */
  readonly inheritedSettings: Readonly<Record<string, readonly string[]>>;
  /** Remarks about content that is valid but may be unintended, such as an override without effect. */
  readonly notes: readonly string[];
}

type Mapping = Documents['vendor-tier-mapping'];
type Row = Mapping['mechanisms'][number];

interface Sources {
  readonly directory: string;
  readonly known: Catalog;
  readonly mapping: Mapping;
}

const MAPPING = 'tier-mapping.json';
const MATRIX = 'capability-matrix.yaml';
const COSTS = 'measured-costs.yaml';
const OVERRIDES = 'tier-overrides.yaml';

/**
 * Loads a vendor's directory. Only `tier-mapping.json` is required; any other file, fact or setting that is missing
 * comes from `known`. A mechanism that the mapping does not list is in no tier, unless it is one of `own`.
 * @param own The IDs of the vendor's own mechanisms in `known`.
 * @throws HS-1003, HS-1004, HS-1103, HS-1104, HS-1106 or HS-1107, with the file and the line.
 */
export function loadVendorCatalog(directory: string, known: Catalog, own: readonly string[] = []): VendorCatalog {
  return withLineNumbers(join(directory, MAPPING), () => {
    const mapping = readSource(directory, MAPPING, 'vendor-tier-mapping');
    const sources = { directory, known, mapping };
    checkMapping(sources);
    const ids = [...new Set([...known.mechanisms, ...mapping.mechanisms].map(({ id }) => id))];
    const unlisted = known.mechanisms.filter(({ id }) => !mapping.mechanisms.some((row) => row.id === id));
    const rows = [...mapping.mechanisms, ...unlisted.filter(({ id }) => own.includes(id))];
    const { mechanisms, inheritedSettings } = readMechanisms(sources, rows, ids);
    const tiers = known.tiers.map((tier, index) => readTier(sources, tier, index, mechanisms));
    const { overrides, unused } = readOverrides(sources, mechanisms, ids);
    checkFileNames(sources, ids);
    const catalog = { tiers, mechanisms, overrides, rules: readRules(sources) };
    // A vendor's tier may allow fewer nodes than some of its mechanisms need, so the rule `profile-range` is checked
    // without the tiers.
    const ranges = catalog.rules.catalog.filter(({ check }) => check === 'profile-range');
    const others = catalog.rules.catalog.filter(({ check }) => check !== 'profile-range');
    checkRules({ ...catalog, tiers: [], rules: { catalog: ranges, configuration: [] } }, directory);
    checkRules({ ...catalog, rules: { ...catalog.rules, catalog: others } }, directory);
    const notes = [
      ...unlisted
        .filter(({ id }) => !own.includes(id))
        .map(({ id }) => `${id} is in no tier, because ${MAPPING} does not list it.`),
      ...unused,
      ...tiers.flatMap((tier) => unusableIn(tier, mechanisms)),
    ];
    // The vendor's rules only check the directory. The returned catalog has the standard rules, because its rules are
    // compiled into the runtime.
    return { catalog: { ...catalog, rules: known.rules }, inheritedSettings, notes };
  });
}

function readOptional<S extends SchemaId>({ directory }: Sources, file: string, schema: S): Documents[S] | undefined {
  return existsSync(join(directory, file)) ? readSource(directory, file, schema) : undefined;
}

function mistake({ directory }: Sources, file: string, path: string, problem: string, hint: string): Error {
  return contradiction(join(directory, file), `${path} ${problem}.`, hint, path);
}

function checkFileNames({ directory, known }: Sources, ids: readonly string[]): void {
  const folders = { tiers: known.tiers.map(({ id }) => id), profiles: ids, defaults: ids };
  for (const [name, expected] of Object.entries(folders)) {
    if (existsSync(join(directory, name))) checkFolder(join(directory, name), expected);
  }
}

/** Refuses changes to what installers and runtimes have compiled in, and mechanisms that are listed twice. */
function checkMapping(sources: Sources): void {
  const { known, mapping } = sources;
  for (const [index, { id, title }] of known.tiers.entries()) {
    for (const [key, fixed] of [
      ['id', id],
      ['name', title],
    ] as const) {
      if (mapping.tiers[index]?.[key] === fixed) continue;
      const hint = `Restore "${fixed}". The names and the order of the tiers are fixed.`;
      throw mistake(sources, MAPPING, `$.tiers[${index}].${key}`, `must be "${fixed}"`, hint);
    }
  }
  for (const [feature, tier] of Object.entries(mapping.features ?? {})) {
    if (feature === 'multi-signatures' && tier === firstTierWith(feature)) continue;
    const hint = 'Remove $.features. The runtime decides which tiers have its features.';
    throw mistake(sources, MAPPING, `$.features.${feature}`, 'cannot be changed', hint);
  }
  for (const [index, { id }] of mapping.mechanisms.entries()) {
    if (mapping.mechanisms.findIndex((row) => row.id === id) === index) continue;
    const hint = 'Keep one of the two. A tier includes the mechanisms of all tiers below it.';
    throw mistake(sources, MAPPING, `$.mechanisms[${index}]`, `lists "${id}" a second time`, hint);
  }
}

function readTier(sources: Sources, known: TierSource, index: number, all: readonly MechanismSource[]): TierSource {
  const file = join('tiers', `${known.id}.yaml`);
  const { id, audience, support, evidence } = readOptional(sources, file, 'tier-source') ?? known;
  checkNamed(join(sources.directory, file), '$.id', id, known.id);
  if (evidence.license !== known.evidence.license) {
    const hint =
      'Restore it. CORE is free and every other tier needs a license; to give a mechanism away, move it to CORE.';
    throw mistake(sources, file, '$.evidence.license', `must be ${known.evidence.license}`, hint);
  }
  const maxNodes = sources.mapping.tiers[index]?.maxNodes ?? known.maxNodes;
  const mechanisms = all.filter(({ firstTier }) => tierCovers(id, firstTier)).map((mechanism) => mechanism.id);
  if (mechanisms.length === 0) {
    const hint = `Set the firstTier of at least one mechanism to "${id}".`;
    throw mistake(sources, MAPPING, '$.mechanisms', `gives ${known.title} no mechanism`, hint);
  }
  return { ...known, audience, maxNodes, support, evidence, mechanisms };
}

function readMechanisms(
  sources: Sources,
  rows: readonly Row[],
  ids: readonly string[],
): Pick<VendorCatalog, 'inheritedSettings'> & Pick<Catalog, 'mechanisms'> {
  const matrix = readOptional(sources, MATRIX, 'capability-matrix')?.mechanisms ?? {};
  const costs = readOptional(sources, COSTS, 'measured-costs')?.mechanisms ?? {};
  const mechanisms: MechanismSource[] = [];
  const inheritedSettings: Record<string, readonly string[]> = {};
  for (const [index, row] of rows.entries()) {
    const { id, firstTier } = row;
    const known = sources.known.mechanisms.find((mechanism) => mechanism.id === id);
    const required = <T>(value: T | undefined): T => {
      if (value !== undefined) return value;
      throw unknownMechanism(sources, MAPPING, `$.mechanisms[${index}].id`, id);
    };
    const title = required(row.title ?? known?.title);
    if (firstTier === null) continue;
    const guarantee = required(known?.guarantee ?? row.guarantee);
    if ((row.guarantee ?? guarantee) !== guarantee) {
      const hint = 'Remove it. The guarantee is a property of the plugin.';
      throw mistake(sources, MAPPING, `$.mechanisms[${index}].guarantee`, `must be "${guarantee}"`, hint);
    }
    const profile = required(readProfile(sources, id) ?? known?.profile);
    const defaults = readDefaults(sources, id, known);
    inheritedSettings[id] = Object.keys(known?.defaults ?? {}).filter((key) => !Object.hasOwn(defaults, key));
    mechanisms.push({
      number: mechanisms.length + 1,
      id,
      title,
      guarantee,
      weight: required(row.weight ?? known?.weight),
      firstTier,
      profile,
      capabilities: required(entryOf(matrix, id) ?? known?.capabilities),
      defaults: { ...known?.defaults, ...defaults },
      costs: entryOf(costs, id) ?? known?.costs ?? [],
    });
  }
  for (const [file, table] of [
    [MATRIX, matrix],
    [COSTS, costs],
  ] as const) {
    const unknown = Object.keys(table).find((id) => !ids.includes(id));
    if (unknown !== undefined) throw unknownMechanism(sources, file, `$.mechanisms.${unknown}`, unknown);
  }
  return { mechanisms, inheritedSettings };
}

function entryOf<T>(table: Readonly<Record<string, T>>, key: string): T | undefined {
  return Object.hasOwn(table, key) ? table[key] : undefined;
}

function unknownMechanism(sources: Sources, file: string, path: string, id: string): Error {
  const ids = sources.known.mechanisms.map((mechanism) => mechanism.id).join(', ');
  const hint = `Use one of: ${ids}. Build a mechanism of your own before you list it: hyper-publish build ./FOLDER`;
  return mistake(sources, file, path, `names the unknown mechanism "${id}"`, hint);
}

function readProfile(sources: Sources, id: string): MechanismSource['profile'] | undefined {
  const file = join('profiles', `${id}.yaml`);
  const document = readOptional(sources, file, 'resource-profile');
  if (document === undefined) return undefined;
  const { schemaVersion: _version, kind: _kind, mechanism, ...profile } = document;
  checkNamed(join(sources.directory, file), '$.mechanism', mechanism, id);
  return profile;
}

function readDefaults(sources: Sources, id: string, known: MechanismSource | undefined): Config {
  const file = join('defaults', `${id}.yaml`);
  const document = readOptional(sources, file, 'mechanism-defaults');
  if (document === undefined) return {};
  checkNamed(join(sources.directory, file), '$.mechanism', document.mechanism, id);
  if (known !== undefined) checkSettings(sources, file, '$.config', document.config, known);
  return document.config;
}

/** Requires each key to be a setting of the mechanism, and each value to have the type of its default. */
function checkSettings(sources: Sources, file: string, path: string, config: Config, of: MechanismSource): void {
  for (const [key, value] of Object.entries(config)) {
    const standard = entryOf(of.defaults, key);
    if (standard === undefined) {
      const hint = `Correct or remove it. The settings are: ${Object.keys(of.defaults).join(', ') || 'none'}.`;
      throw mistake(sources, file, `${path}.${key}`, `is not a setting of ${of.id}`, hint);
    }
    if (typeof standard !== typeof value) {
      const hint = `Give a value such as ${JSON.stringify(standard)}.`;
      throw mistake(sources, file, `${path}.${key}`, `must be a ${typeof standard}`, hint);
    }
  }
}

/**
 * Reads the overrides. Overrides for a mechanism that the tier lacks are reported as unused and are not an error, so
 * that moving a mechanism to another tier takes one edit.
 */
function readOverrides(
  sources: Sources,
  mechanisms: readonly MechanismSource[],
  ids: readonly string[],
): { readonly overrides: Catalog['overrides']; readonly unused: readonly string[] } {
  const given = readOptional(sources, OVERRIDES, 'tier-overrides')?.tiers ?? sources.known.overrides;
  const overrides: Record<string, Record<string, Config>> = {};
  const unused: string[] = [];
  for (const { id: tier } of sources.known.tiers) {
    const used: Record<string, Config> = {};
    for (const [id, config] of Object.entries(given[tier] ?? {})) {
      const path = `$.tiers.${tier}.${id}`;
      if (!ids.includes(id)) throw unknownMechanism(sources, OVERRIDES, path, id);
      const mechanism = mechanismIn(tier, mechanisms, id);
      if (mechanism === undefined) {
        unused.push(`${path} in ${OVERRIDES} has no effect, because ${tierName(tier)} does not include ${id}.`);
        continue;
      }
      checkSettings(sources, OVERRIDES, path, config, mechanism);
      used[id] = config;
    }
    overrides[tier] = used;
  }
  return { overrides, unused };
}

function mechanismIn(tier: TierId, all: readonly MechanismSource[], id: string): MechanismSource | undefined {
  return all.find((mechanism) => mechanism.id === id && tierCovers(tier, mechanism.firstTier));
}

/** Reads the vendor's rules. The known rules between settings always apply, because nodes enforce them too. */
function readRules(sources: Sources): Rules {
  const { catalog = [], configuration = [] } = readOptional(sources, 'validation-rules.yaml', 'validation-rules') ?? {};
  return { catalog, configuration: [...sources.known.rules.configuration, ...configuration] };
}

function unusableIn(tier: TierSource, all: readonly MechanismSource[]): readonly string[] {
  return all
    .filter(({ id, profile }) => tier.mechanisms.includes(id) && tier.maxNodes > 0 && profile.minNodes > tier.maxNodes)
    .map(({ id, profile }) => `${id} needs ${profile.minNodes} nodes, but ${tier.title} allows ${tier.maxNodes}.`);
}
