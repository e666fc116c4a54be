import { canonicalJson, codes, HyperSyncError, toUtf8, type JsonValue } from '@hypersync/base';
import type { CatalogEntry } from '@hypersync/manifest';
import {
  descriptorProblem,
  readDescriptor,
  unknownFields,
  type SignedDescriptor,
} from '@hypersync/manifest/descriptor';

/** The members of a plugin that the publisher reads. */
export interface PluginModule {
  readonly descriptor: { readonly id: string; readonly interfaceVersion: string; readonly guarantee: string };
  readonly validateConfig?: (
    config: CatalogEntry['defaults'],
    nodes: number,
  ) => readonly { readonly key: string; readonly reason: string }[];
}

/**
 * Evaluates the bundle of the plugin whose source is `path`.
 * @throws HS-1708 if that fails.
 */
export async function loadPlugin(code: string, path: string): Promise<PluginModule> {
  try {
    const url = `data:text/javascript;base64,${Buffer.from(code).toString('base64')}`;
    return ((await import(url)) as { readonly default: PluginModule }).default;
  } catch (thrown) {
    // The cause is left out because its stack contains the whole bundle as a URL.
    throw new HyperSyncError(codes.packageNotSelfContained, `${path} fails when it is loaded: ${String(thrown)}`, {
      hint: 'Correct the code that runs at the top level of the module.',
    });
  }
}

/**
 * Returns the plugin's `descriptor.json`, after checking it against its schema and against the default settings in its
 * catalog entry. Hosts ignore an unknown field, so that is only noted.
 * @throws HS-1713 if it is invalid.
 */
export function descriptorFile(
  { descriptor }: PluginModule,
  path: string,
  { entry, onNote }: { readonly entry?: CatalogEntry | undefined; readonly onNote?: (note: string) => void },
): Uint8Array {
  const source = `The descriptor of ${path}`;
  const refusal = (message: string): HyperSyncError =>
    new HyperSyncError(codes.invalidPackageSource, message, {
      hint: 'Correct the descriptor. Its type is Descriptor in @hypersync/interface.',
    });
  if (!survivesJson(descriptor))
    throw refusal(`${source} has a value that is not plain data, such as a function or Infinity.`);

  const problem = descriptorProblem(descriptor);
  if (problem !== null) throw refusal(`${source}: ${problem.message}`);

  const bytes = toUtf8(`${JSON.stringify(descriptor, null, 2)}\n`);
  let checked: SignedDescriptor;
  try {
    checked = readDescriptor(bytes, source);
  } catch (thrown) {
    throw refusal((thrown as Error).message);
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
  return bytes;
}

/** A host compares the descriptor that the module exports with the one in the file. */
function survivesJson(value: JsonValue): boolean {
  try {
    return canonicalJson(value) === canonicalJson(JSON.parse(JSON.stringify(value)) as JsonValue);
  } catch {
    return false;
  }
}

/**
 * Checks a plugin against its catalog entry. A mismatch would fail the self-test of every installation of its tiers.
 * @throws HS-1713.
 */
export function checkCatalogEntry(plugin: PluginModule, entry: CatalogEntry, path: string): void {
  const refusal = (message: string): HyperSyncError =>
    new HyperSyncError(codes.invalidPackageSource, `${path} ${message}.`, {
      hint: 'Correct the plugin or its mechanism.yaml.',
    });
  const { guarantee } = plugin.descriptor;
  if (guarantee !== entry.guarantee)
    throw refusal(`declares the guarantee ${guarantee}, but its catalog entry says ${entry.guarantee}`);
  if (typeof plugin.validateConfig !== 'function') throw refusal('exports a plugin without validateConfig');
  const [problem] = plugin.validateConfig(entry.defaults, entry.profile.minNodes);
  if (problem !== undefined) throw refusal(`rejects ${problem.key} in the default configuration: ${problem.reason}`);
}
