/** @file Bundles a plugin's sources, and checks the result in the sandbox. */
import { join } from 'node:path';
import { codes, fromUtf8, HyperSyncError, isHyperSyncError, toUtf8 } from '@hypersync/base';
import type { Descriptor } from '@hypersync/interface';
import type { CatalogEntry } from '@hypersync/manifest';
import { stackOf } from '@hypersync/sandbox';
import { bundle, type BundleRequest } from './bundle.ts';
import { refuseMissingGlobals } from './missing-globals.ts';
import {
  checkCatalogEntry,
  checkDigest,
  descriptorFile,
  loadDescriptor,
  runCheck,
  type PluginModule,
  type PluginSettings,
} from './plugin-module.ts';
import type { OpenWorker } from './plugin-sandbox.ts';
import { isOwnSource, sourcePlace } from './source-place.ts';

/** The source of a plugin, and the sandbox and settings with which to check it. */
export interface PluginRequest {
  readonly checkout: string;
  /** The absolute directory of the source package. */
  readonly directory: string;
  /** The catalog entry of a vendor's own mechanism. */
  readonly entry?: CatalogEntry;
  readonly onNote?: (note: string) => void;
  readonly sandbox: OpenWorker;
  /** The settings with which the plugin is checked, or null if it is in no tier. */
  readonly settings: PluginSettings | null;
  /** The `checked` digests of earlier builds. */
  readonly passed?: ReadonlySet<string | undefined>;
}

/** A bundle that has passed its check. */
export interface CheckedPlugin extends PluginModule {
  readonly descriptor: Descriptor;
  /** The contents of the plugin's `descriptor.json`. */
  readonly file: Uint8Array;
  /** The plugin's `checkDigest`. */
  readonly checked: string;
  /** The absolute paths of the plugin's sources. */
  readonly modules: readonly string[];
  /** Rethrows an error of the sandbox with the place in the sources, and with this hint. */
  readonly rethrowWithSource: (thrown: unknown, hint: string) => Promise<never>;
}

const BUILD_HINT =
  'Correct the plugin, and build again. A plugin and its libraries run without a clock, randomness, code generation, or the globals of Node.js and browsers. Replace a library that needs one of those.';

/**
 * Bundles a plugin, stamps its version, and checks the bundle in the sandbox.
 * @throws HS-1708 or HS-1713, or HS-2099 if the plugin fails its check.
 */
export async function bundlePlugin(
  { name, version }: Pick<PluginModule, 'name' | 'version'>,
  request: PluginRequest,
): Promise<CheckedPlugin> {
  // The version comes only from package.json or --version. A generated entry module writes it into the descriptor.
  const stamp = join(request.directory, 'src', 'stamped-entry.ts');
  const text = [
    `import plugin from ${JSON.stringify('./index.ts')};`,
    `const descriptor = Object.freeze({ ...plugin.descriptor, version: ${JSON.stringify(version)} });`,
    'export default Object.freeze({ ...plugin, descriptor });',
  ].join('\n');
  const bundling: BundleRequest = {
    checkout: request.checkout,
    entries: { plugin: stamp },
    replace: new Map([[stamp, text]]),
    kind: 'plugin',
    outside: request.entry !== undefined,
  };
  const made = await bundle(bundling);
  const bytes = toUtf8(made.files.get('plugin.mjs') ?? '');
  const plugin = { name, version, bytes };
  const rethrowWithSource = async (thrown: unknown, hint: string): Promise<never> => {
    throw await forAuthor(thrown, bundling, request.directory, hint);
  };
  const examined = await examine(plugin, request).catch((thrown: unknown) => rethrowWithSource(thrown, BUILD_HINT));
  const modules = made.modules.filter((id) => id !== stamp);
  const own = modules.filter((path) => isOwnSource(path, request.directory) && /\.[cm]?[jt]s$/.test(path));
  if (request.entry !== undefined) await refuseMissingGlobals(own, fromUtf8(bytes));
  return { ...plugin, ...examined, modules, rethrowWithSource };
}

/** Reads the plugin's descriptor in the sandbox, and checks the plugin there unless it has passed before. */
async function examine(
  plugin: PluginModule,
  { sandbox, directory, entry, settings, passed, onNote }: PluginRequest,
): Promise<Pick<CheckedPlugin, 'descriptor' | 'file' | 'checked'>> {
  const path = join(directory, 'src', 'index.ts');
  const descriptor = await loadDescriptor(sandbox, plugin, path);
  const file = descriptorFile(descriptor, path, { entry, onNote });
  if (`@hypersync/mechanism-${descriptor.id}` !== plugin.name) {
    throw new HyperSyncError(
      codes.invalidPackageSource,
      `${path} describes the mechanism ${descriptor.id}, but its package is ${plugin.name}.`,
    );
  }
  if (entry !== undefined)
    await checkCatalogEntry(sandbox, { ...plugin, guarantee: descriptor.guarantee }, entry, path);
  const checked = checkDigest(plugin, settings);
  if (passed?.has(checked) !== true) await runCheck(sandbox, plugin, settings);
  return { descriptor, file, checked };
}

const SANDBOX_FAULTS: ReadonlySet<string> = new Set([
  codes.pluginLoadFailed,
  codes.pluginViolatedInterface,
  codes.pluginTimeout,
  codes.pluginTerminated,
  codes.pluginCheckFailed,
]);

/** Rewrites an error of the sandbox, which addresses an operator, with the place in the sources. */
async function forAuthor(thrown: unknown, bundling: BundleRequest, directory: string, hint: string): Promise<unknown> {
  if (!isHyperSyncError(thrown) || !SANDBOX_FAULTS.has(thrown.code)) return thrown;
  const { maps } = await bundle({ ...bundling, maps: true });
  const place = sourcePlace(stackOf(thrown), maps.get('plugin.mjs')!, directory);
  const message =
    place === null
      ? `${thrown.message} Its source is ${join(directory, 'src', 'index.ts')}.`
      : thrown.message.replace(/plugin\.mjs:\d+:\d+\.$/, () => `${place}.`);
  const code = thrown.code === codes.pluginLoadFailed ? codes.packageNotSelfContained : thrown.code;
  return new HyperSyncError(code, message, {
    details: thrown.details,
    hint,
  });
}
