/**
 * @file The mechanism's settings in an epoch record, and who owns each: the operator has chosen some, and the others
 * follow the vendor's defaults.
 *
 * The record keeps a setting that a plugin has renamed or dropped under its former name, so that a member can still be
 * rolled back. Each member translates the names for the build that it runs.
 */
import { codes, HyperSyncError } from '@hypersync/base';
import { currentSettings, type Descriptor, type MechanismInit } from '@hypersync/interface';
import type { Realm } from '@hypersync/sandbox';
import { canonicalSettings } from '@hypersync/settings';
import type { AdmittedPlugin } from '../plugins/admission.ts';
import { configProblems, plainConfig, type PlainConfig } from '../plugins/config.ts';
import type { Epoch } from './epoch.ts';
import { mechanismConfigOf } from './features.ts';
import { namesChosenSettings, passesVersion } from './old-rules.ts';

type Value = PlainConfig[string];
type Settings = Pick<Epoch, 'config' | 'chosen'>;
type Recorded = Settings & Pick<Epoch, 'featureVersion'>;

/** A plugin, with the defaults of the release in which it is installed. */
export interface Build {
  readonly descriptor: Descriptor;
  readonly defaults: PlainConfig;
}

/** A setting of the running mechanism, and where its value comes from. */
export interface SettingInForce {
  readonly name: string;
  /** Null if the epoch has no value, so that the plugin supplies its own. */
  readonly value: Value | null;
  readonly source: 'operator' | 'vendor';
  /** The default of the installed release; null if it has none. */
  readonly default: Value | null;
}

/** Returns a plugin's descriptor together with the defaults of its release. */
export function buildOf({ descriptor, entry }: AdmittedPlugin): Build {
  return { descriptor, defaults: plainConfig(entry.config) };
}

/**
 * Returns the settings with which a cluster is founded. A node's configuration may be older than the plugin, so former
 * names of settings are accepted.
 *
 * @throws HS-2015 if a value is not a scalar.
 */
export function firstSettings(build: Build, given: Readonly<Record<string, unknown>>): Settings {
  const chosen = plainConfig(currentSettings(build.descriptor, canonicalSettings(given)));
  return nextSettings(build, { config: build.defaults }, chosen);
}

/**
 * Returns the settings after an operator's changes. Null returns a setting to the vendor's default.
 *
 * @throws HS-2015 if a change names a setting that the plugin has dropped, or resets one that does not exist.
 */
export function nextSettings(
  build: Build,
  current: Recorded,
  changes: Readonly<Record<string, Value | null>>,
): Settings {
  const { descriptor, defaults } = build;
  const config = new Map(Object.entries(current.config));
  const chosen = new Set(chosenIn(build, current));
  const named = canonicalSettings(changes);
  for (const [given, wanted] of Object.entries(named)) {
    const name = currentName(descriptor, given);
    if (name === null) throw refusal(descriptor, `no longer has the setting "${given}"`);
    if (name !== given && Object.hasOwn(named, name))
      throw refusal(descriptor, `has renamed "${given}" to "${name}", so give only one of them`);
    const key = config.keys().find((recorded) => currentName(descriptor, recorded) === name) ?? name;
    const value = wanted ?? valueIn(defaults, name);
    if (value !== null) config.set(key, value);
    else if (!config.delete(key)) throw refusal(descriptor, `has neither a value nor a default for "${given}"`);
    if (wanted === null) chosen.delete(key);
    else chosen.add(key);
  }
  return { config: Object.fromEntries(config), ...(chosen.size > 0 && { chosen: [...chosen].sort() }) };
}

/** Returns the settings without former names, for an epoch that earlier builds cannot run anyway. */
export function withCurrentNames(descriptor: Descriptor, { config, chosen = [] }: Settings): Settings {
  const names = chosen.flatMap((name) => currentName(descriptor, name) ?? []).sort();
  return { config: currentSettings(descriptor, config), ...(names.length > 0 && { chosen: names }) };
}

/** Lists the epoch's settings and the release's defaults, under the names that the build uses. */
export function settingsInForce(build: Build, epoch: Recorded): readonly SettingInForce[] {
  const { config, chosen = [] } = withCurrentNames(build.descriptor, { ...epoch, chosen: chosenIn(build, epoch) });
  return Object.keys({ ...build.defaults, ...config }).map((name) => ({
    name,
    value: valueIn(config, name),
    source: chosen.includes(name) ? 'operator' : 'vendor',
    default: valueIn(build.defaults, name),
  }));
}

/** Lists the settings that follow the vendor, and do not have the installed release's default yet. */
export function pendingDefaults(build: Build, epoch: Recorded): readonly SettingInForce[] {
  if (!namesChosenSettings(epoch)) return [];
  return settingsInForce(build, epoch).filter((one) => one.source === 'vendor' && one.value !== one.default);
}

/**
 * Returns the settings with which a plugin runs an epoch. After a rollback, the record can have the default of a
 * setting that only a later build knows. The operator has not chosen such a setting, so it is left out.
 */
export async function settingsToRun(plugin: AdmittedPlugin, realm: Realm, epoch: Epoch): Promise<PlainConfig> {
  const config = currentSettings(plugin.descriptor, mechanismConfigOf(epoch));
  const foreign = pendingDefaults(buildOf(plugin), epoch).filter((one) => one.default === null);
  if (foreign.length === 0) return config;
  const problems = await configProblems(realm, config, epoch.members.length);
  const unknown = foreign.map(({ name }) => name).filter((name) => problems.some(({ key }) => key === name));
  return Object.fromEntries(Object.entries(config).filter(([name]) => !unknown.includes(name)));
}

/** Returns the settings and the versions with which a plugin runs an epoch. */
export async function setupToRun(
  plugin: AdmittedPlugin,
  realm: Realm,
  epoch: Epoch,
): Promise<Pick<MechanismInit, 'config' | 'featureVersion' | 'format'>> {
  const { featureVersion, format } = epoch;
  const config = await settingsToRun(plugin, realm, epoch);
  return {
    config,
    ...(featureVersion !== undefined && passesVersion(epoch) && { featureVersion }),
    ...(format !== undefined && { format }),
  };
}

/**
 * Returns the plugin's objection to the epoch's settings, or else to the pending defaults; null if it has none. A
 * plugin that was installed by hand runs even if it objects.
 */
export async function settingsProblemOf(plugin: AdmittedPlugin, realm: Realm, epoch: Epoch): Promise<string | null> {
  const build = buildOf(plugin);
  const pending = pendingDefaults(build, epoch);
  if (pending.length === 0 && settingsInForce(build, epoch).every((one) => one.default !== null)) return null;
  const resets = Object.fromEntries(pending.map(({ name }) => [name, null]));
  const candidates = [
    ['the settings in force', epoch],
    ['its new defaults', { ...epoch, chosen: [], ...nextSettings(build, epoch, resets) }],
  ] as const;
  for (const [subject, one] of candidates) {
    const [problem] = await configProblems(realm, await settingsToRun(plugin, realm, one), epoch.members.length);
    if (problem !== undefined)
      return `rejects ${subject}: ${problem.key} must be ${problem.allowed} (${problem.reason})`;
  }
  return null;
}

/** Whether one of these settings, which have the build's names, differs between two epochs. */
export function changesAny(descriptor: Descriptor, names: readonly string[], from: Settings, to: Settings): boolean {
  const [before, after] = [currentSettings(descriptor, from.config), currentSettings(descriptor, to.config)];
  return names.some((name) => before[name] !== after[name]);
}

/**
 * Returns the names of the settings that the operator has chosen. If the epoch does not record these names,
 * every value that differs from the default counts as chosen.
 */
function chosenIn(
  { descriptor, defaults }: Build,
  { config, chosen = [], featureVersion }: Recorded,
): readonly string[] {
  if (namesChosenSettings({ featureVersion })) return chosen;
  return Object.keys(config).filter((key) => config[key] !== valueIn(defaults, currentName(descriptor, key) ?? key));
}

/** Returns the name that this build uses for a setting, or null if the build has dropped the setting. */
function currentName({ formerSettings = {} }: Descriptor, name: string): string | null {
  return Object.hasOwn(formerSettings, name) ? (formerSettings[name] ?? null) : name;
}

function valueIn(config: PlainConfig, name: string): Value | null {
  return Object.hasOwn(config, name) ? config[name]! : null;
}

function refusal({ id }: Descriptor, problem: string): HyperSyncError {
  return new HyperSyncError(codes.invalidMechanismConfig, `Mechanism "${id}" ${problem}.`, {
    hint: `hypersync info ${id} lists its settings.`,
  });
}
