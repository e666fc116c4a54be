/** @file Loads a built plugin in the sandbox, and checks it there. */
import { hash } from 'node:crypto';
import {
  canonicalJson,
  codes,
  fromUtf8,
  HyperSyncError,
  isHyperSyncError,
  toUtf8,
  type JsonValue,
} from '@hypersync/base';
import {
  AbiWriter,
  decodeProblems,
  decodeValue,
  encodeConfig,
  type ConfigProblem,
  type Descriptor,
} from '@hypersync/interface';
import type { CatalogEntry } from '@hypersync/manifest';
import {
  descriptorProblem,
  readDescriptor,
  unknownFields,
  type SignedDescriptor,
} from '@hypersync/manifest/descriptor';
import { checkPlugin, NEWEST_FEATURE_VERSION, type PluginCheck, type Realm } from '@hypersync/sandbox';
import type { OpenWorker } from './plugin-sandbox.ts';

/** The bundle of a plugin. */
export interface PluginModule {
  /** The plugin's name in error messages. */
  readonly name: string;
  readonly version: string;
  readonly bytes: Uint8Array;
}

/** What the catalog says about how a plugin runs. */
export type PluginSettings = Pick<CatalogEntry, 'defaults' | 'profile'> & {
  /** The complete settings of each tier that does not use the defaults. */
  readonly overrides?: Readonly<Partial<Record<string, CatalogEntry['defaults']>>>;
};

async function inRealm<T>(open: OpenWorker, plugin: PluginModule, use: (realm: Realm) => Promise<T>): Promise<T> {
  const realm = await open().open(plugin.name, plugin.bytes);
  try {
    return await use(realm);
  } finally {
    await realm.release(new HyperSyncError(codes.clusterStopped, 'The publisher has read the plugin.'));
  }
}

/**
 * Returns the descriptor that a plugin exports. It has not been validated.
 * @throws HS-2008 if the plugin cannot be loaded, or HS-1713 if the descriptor cannot leave the sandbox.
 */
export async function loadDescriptor(open: OpenWorker, plugin: PluginModule, path: string): Promise<Descriptor> {
  try {
    const reply = await inRealm(open, plugin, (realm) => realm.call('descriptor', new Uint8Array()));
    return decodeValue(reply) as unknown as Descriptor;
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || thrown.code !== codes.pluginViolatedInterface) throw thrown;
    throw descriptorRefusal(`The descriptor of ${path} is not plain data, or nests too deeply. ${thrown.message}`);
  }
}

function descriptorRefusal(message: string): HyperSyncError {
  return new HyperSyncError(codes.invalidPackageSource, message, {
    hint: 'Correct the descriptor. Its type is Descriptor in @hypersync/interface.',
  });
}

/**
 * Returns the plugin's `descriptor.json`, after checking it against its schema and against the default settings in its
 * catalog entry. Hosts ignore an unknown field, so that is only noted.
 * @throws HS-1713 if it is invalid.
 */
export function descriptorFile(
  descriptor: Descriptor,
  path: string,
  {
    entry,
    onNote,
  }: { readonly entry?: CatalogEntry | undefined; readonly onNote?: ((note: string) => void) | undefined },
): Uint8Array {
  const source = `The descriptor of ${path}`;
  if (!survivesJson(descriptor as unknown as JsonValue))
    throw descriptorRefusal(`${source} has a value that is not plain data, such as a function or Infinity.`);

  const problem = descriptorProblem(descriptor);
  if (problem !== null) throw descriptorRefusal(`${source}: ${problem.message}`);

  const bytes = toUtf8(`${JSON.stringify(descriptor, null, 2)}\n`);
  let checked: SignedDescriptor;
  try {
    checked = readDescriptor(bytes, source);
  } catch (thrown) {
    throw descriptorRefusal((thrown as Error).message);
  }

  for (const [former, current] of Object.entries(checked.descriptor.formerSettings ?? {})) {
    if (!Object.hasOwn(entry?.defaults ?? {}, former)) continue;
    const message = `The defaults of ${descriptor.id} set ${former}, which its descriptor lists in formerSettings.`;
    throw new HyperSyncError(codes.invalidPackageSource, message, {
      hint: `In mechanism.yaml, ${current === null ? `remove ${former}` : `rename ${former} to ${current}`}.`,
    });
  }

  for (const { field, nearest } of unknownFields(checked.descriptor)) {
    const suggestion = nearest === null ? '' : `; did you mean "${nearest}"?`;
    onNote?.(`${descriptor.id} declares the unknown field ${JSON.stringify(field)}, which hosts ignore${suggestion}`);
  }
  const { maxFeatureVersion = 0 } = descriptor.capabilities;
  if (maxFeatureVersion > NEWEST_FEATURE_VERSION) {
    onNote?.(
      `${descriptor.id} declares maxFeatureVersion ${maxFeatureVersion}, but the newest feature version is ${NEWEST_FEATURE_VERSION}; for a new message or record, raise formats.max in the descriptor instead`,
    );
  }
  return bytes;
}

/**
 * Whether a value is unchanged by a round trip through JSON. A host compares the descriptor that the module exports
 * with the descriptor in the file, so the two must be equal.
 */
function survivesJson(value: JsonValue): boolean {
  try {
    return canonicalJson(value) === canonicalJson(JSON.parse(JSON.stringify(value)) as JsonValue);
  } catch {
    // The encoders throw only for a value that JSON cannot represent.
    return false;
  }
}

/**
 * Checks a plugin against its catalog entry. A mismatch would fail the self-test of every installation of its tiers.
 * @throws HS-1713.
 */
export async function checkCatalogEntry(
  open: OpenWorker,
  plugin: PluginModule & Pick<Descriptor, 'guarantee'>,
  entry: CatalogEntry,
  path: string,
): Promise<void> {
  const refusal = (message: string): HyperSyncError =>
    new HyperSyncError(codes.invalidPackageSource, `${path} ${message}.`, {
      hint: 'Correct the plugin or its mechanism.yaml.',
    });
  const { guarantee } = plugin;
  if (guarantee !== entry.guarantee)
    throw refusal(`declares the guarantee ${guarantee}, but its catalog entry says ${entry.guarantee}`);
  const [problem] = await problemsOf(open, plugin, entry);
  if (problem !== undefined) throw refusal(`rejects ${problem.key} in the default configuration: ${problem.reason}`);
}

async function problemsOf(
  open: OpenWorker,
  plugin: PluginModule,
  { defaults, profile }: PluginSettings,
): Promise<readonly ConfigProblem[]> {
  const request = new AbiWriter(1024 * 1024);
  encodeConfig(request, defaults, profile.minNodes);
  return decodeProblems(await inRealm(open, plugin, (realm) => realm.call('validateConfig', request.written())));
}

/**
 * Runs the sandbox's check with the settings of each tier. If the plugin accepts none of these settings, it runs with
 * its own defaults. `publish` reports the rejected settings later.
 * @throws The errors of `checkPlugin`.
 */
export async function runCheck(open: OpenWorker, plugin: PluginModule, settings: PluginSettings | null): Promise<void> {
  const accepted: Pick<PluginCheck, 'config' | 'nodes'>[] = [];
  for (const config of configsIn(settings)) {
    const problems = await problemsOf(open, plugin, { ...settings!, defaults: config });
    if (problems.length === 0) accepted.push({ config, nodes: settings!.profile.minNodes });
  }
  for (const given of accepted.length > 0 ? accepted : [{ config: {} }])
    await checkPlugin(open(), { name: plugin.name, module: plugin.bytes, ...given });
}

/** Returns the distinct settings among the tiers, the defaults first. */
function configsIn(settings: PluginSettings | null): readonly CatalogEntry['defaults'][] {
  const all = settings === null ? [] : [settings.defaults, ...Object.values(settings.overrides ?? {})];
  return [...new Map(all.map((config) => [canonicalJson(config as JsonValue), config!])).values()];
}

/**
 * Returns a digest of the code and settings that decide the result of a check. The digest leaves out the version, so
 * that the same code needs no second check under a new number.
 */
export function checkDigest({ bytes, version }: PluginModule, settings: PluginSettings | null): string {
  const code = fromUtf8(bytes);
  const stamp = `version: ${JSON.stringify(version)}`;
  const at = code.lastIndexOf(stamp);
  const unstamped = at < 0 ? code : code.slice(0, at) + code.slice(at + stamp.length);
  return hash(
    'sha256',
    canonicalJson([
      unstamped,
      configsIn(settings)
        .map((config) => canonicalJson(config as JsonValue))
        .sort(),
      settings?.profile.minNodes ?? null,
    ] as JsonValue),
  );
}
