import { codes, HyperSyncError, isHyperSyncError, LIMITS, readUserFile, type JsonObject } from '@hypersync/base';
import {
  AbiWriter,
  currentSettings,
  decodeProblems,
  decodeValue,
  encodeConfig,
  type Descriptor,
} from '@hypersync/interface';
import { checkPlugin, checkUpgrade, type PluginWorker } from '@hypersync/sandbox';
import { withCheckout } from '../build/checkout.ts';
import { readMechanismFolder } from '../build/mechanism-folder.ts';
import { ownCheckout } from '../own-checkout.ts';
import { bundleWithMap, pluginModuleIn, withSandbox } from './sandbox-build.ts';

/** A build from which clusters upgrade. */
export interface PreviousBuild {
  /** The path of its tarball or of its `plugin.mjs`. */
  readonly path: string;
  /** The settings of a cluster that runs it. They may have its former names. */
  readonly config: JsonObject;
}

export interface CheckedMechanism {
  readonly id: string;
  /** The version of the previous build, if there is one. */
  readonly previous: string | null;
}

const BUILD_HINT = 'Correct the plugin. The sandbox offers only ECMAScript, without clocks, randomness and Node.js.';
const UPGRADE_HINT =
  'Use a new message or record only from a new format on, and list renamed settings in formerSettings.';

/**
 * Runs the sandbox's check on a mechanism's folder, alone and then beside a previous build. It stores nothing.
 * @throws HS-1708 or HS-1713 if the folder cannot be built, or the errors of `checkPlugin`.
 */
export async function checkMechanism(
  folder: string,
  previous: PreviousBuild | null,
  onWarning: (warning: string) => void,
): Promise<CheckedMechanism> {
  const { directory, entry } = readMechanismFolder(folder);
  return withCheckout(ownCheckout(), (checkout) =>
    withSandbox(checkout, async (open) => {
      const built = await bundleWithMap(checkout, directory);
      const check = { name: entry.id, module: built.module, nodes: entry.profile.minNodes };
      await checkPlugin(open(), { ...check, config: entry.defaults }).catch((thrown: unknown) => {
        throw forAuthor(thrown, BUILD_HINT, built.placeOf);
      });
      if (previous === null) return { id: entry.id, previous: null };

      const { version, ...old } = await loadPrevious(open(), previous, check);
      const fault = await checkUpgrade(open, { ...check, previous: old }).catch((thrown: unknown) => {
        throw forAuthor(thrown, UPGRADE_HINT, built.placeOf);
      });
      if (fault !== null)
        onWarning(
          `Version ${version} fails the check itself, so the two builds did not run together. ${fault.message}`,
        );
      return { id: entry.id, previous: version };
    }),
  );
}

/** Replaces an error's advice for operators, and its position in the bundle with that in the sources. */
function forAuthor(thrown: unknown, hint: string, placeOf: (error: HyperSyncError) => string | null): unknown {
  if (!isHyperSyncError(thrown)) return thrown;
  const place = placeOf(thrown);
  const message = thrown.message.replace(/plugin\.mjs:\d+:\d+(?=\.$)/, (position) => place ?? position);
  return new HyperSyncError(thrown.code, message, { hint, details: thrown.details });
}

/** @throws HS-1002 if the file is no build of this mechanism, or rejects the settings. */
async function loadPrevious(
  worker: PluginWorker,
  { path, config: given }: PreviousBuild,
  { name, nodes }: { readonly name: string; readonly nodes: number },
): Promise<{ readonly version: string; readonly module: Uint8Array; readonly config: JsonObject }> {
  const file = readUserFile(path, LIMITS.tarballBytes);
  const module = path.endsWith('.mjs') ? file : pluginModuleIn(file);
  const wrongFile = new HyperSyncError(codes.invalidUsage, `${path} is not a build of ${name}.`, {
    hint: 'Name the tarball of its package, or the plugin.mjs in it.',
  });
  if (module.length === 0) throw wrongFile;
  const realm = await worker.open(path, module);
  const descriptor = decodeValue(await realm.call('descriptor', new Uint8Array())) as unknown as Descriptor;
  if (descriptor.id !== name) throw wrongFile;

  const config = currentSettings(descriptor, given);
  const request = new AbiWriter(LIMITS.configBytes);
  encodeConfig(request, config, nodes);
  // The check would take this for a broken previous build, and pass without running the two together.
  const [problem] = decodeProblems(await realm.call('validateConfig', request.written()));
  if (problem === undefined) return { version: descriptor.version, module, config };
  const message = `${name} ${descriptor.version} rejects the setting "${problem.key}": ${problem.reason}`;
  throw new HyperSyncError(codes.invalidUsage, message, {
    hint: 'Give the previous settings under the names that this version knows.',
  });
}
