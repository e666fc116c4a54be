import { codes, HyperSyncError, isHyperSyncError, LIMITS, readUserFile, type JsonObject } from '@hypersync/base';
import {
  AbiWriter,
  currentSettings,
  decodeProblems,
  decodeValue,
  encodeConfig,
  type Descriptor,
} from '@hypersync/interface';
import { checkUpgrade, type PluginWorker } from '@hypersync/sandbox';
import { readSourcePackage } from '../build/bundle.ts';
import { withCheckout } from '../build/checkout.ts';
import { readMechanismFolder } from '../build/mechanism-folder.ts';
import { bundlePlugin } from '../build/plugin-bundle.ts';
import { withSandbox } from '../build/plugin-sandbox.ts';
import { pluginModuleIn } from '../build/tarball.ts';
import { ownCheckout } from '../own-checkout.ts';

/** A build from which clusters upgrade. */
export interface PreviousBuild {
  /** The path of its tarball or of its `plugin.mjs`. */
  readonly path: string;
  /** The settings of a cluster that runs it. They may have its former names. */
  readonly config: JsonObject;
}

/** A mechanism that has passed {@link checkMechanism}. */
export interface CheckedMechanism {
  readonly id: string;
  /** The version of the previous build, if there is one. */
  readonly previous: string | null;
}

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
    withSandbox(async (sandbox) => {
      const request = { checkout, directory, entry, sandbox, settings: entry, onNote: onWarning };
      const built = await bundlePlugin(readSourcePackage(directory), request);
      if (previous === null) return { id: entry.id, previous: null };

      const check = { name: entry.id, module: built.bytes, nodes: entry.profile.minNodes };
      const { version, ...old } = await loadPrevious(sandbox(), previous, check);
      const fault = await checkUpgrade(sandbox, { ...check, previous: old }).catch((thrown: unknown) =>
        built.rethrowWithSource(thrown, UPGRADE_HINT),
      );
      if (fault !== null)
        onWarning(
          `Version ${version} fails the check itself, so the two builds did not run together. ${fault.message}`,
        );
      return { id: entry.id, previous: version };
    }),
  );
}

/**
 * Loads the previous build, and validates its settings.
 * @throws HS-1002 if the file is not a build of this mechanism, or rejects the settings.
 */
async function loadPrevious(
  worker: PluginWorker,
  { path, config: given }: PreviousBuild,
  { name, nodes }: { readonly name: string; readonly nodes: number },
): Promise<{ readonly version: string; readonly module: Uint8Array; readonly config: JsonObject }> {
  const file = readUserFile(path, LIMITS.tarballBytes);
  const wrongFile = new HyperSyncError(codes.invalidUsage, `${path} is not a build of ${name}.`, {
    hint: 'Name the tarball of its package, or the plugin.mjs in it.',
  });
  let module: Uint8Array = file;
  try {
    if (!path.endsWith('.mjs')) module = pluginModuleIn(file);
  } catch (thrown) {
    throw isHyperSyncError(thrown) ? wrongFile : thrown;
  }
  if (module.length === 0) throw wrongFile;
  const realm = await worker.open(path, module);
  const descriptor = decodeValue(await realm.call('descriptor', new Uint8Array())) as unknown as Descriptor;
  if (descriptor.id !== name) throw wrongFile;

  const config = currentSettings(descriptor, given);
  const request = new AbiWriter(LIMITS.configBytes);
  encodeConfig(request, config, nodes);
  // Rejected settings are reported here. `checkUpgrade` would take them for a broken previous build, and pass without
  // running the two builds together.
  const [problem] = decodeProblems(await realm.call('validateConfig', request.written()));
  if (problem === undefined) return { version: descriptor.version, module, config };
  const message = `${name} ${descriptor.version} rejects the setting "${problem.key}": ${problem.reason}`;
  throw new HyperSyncError(codes.invalidUsage, message, {
    hint: 'Give the previous settings under the names that this version knows.',
  });
}
