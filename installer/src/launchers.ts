import { codes, errorFrom } from '@hypersync/base';
import { isOldNode } from '@hypersync/base/old-node';
import { newestCatalog, readInstaller, type InstallerBundle, type Launcher } from '@hypersync/store';
import about from '../package.json' with { type: 'json' };
import type { Context } from './context.ts';
import { activeManifest } from './installed.ts';

/**
 * Describes the launchers that start the runtime's `entry` and this installer with the Node.js that is running now. A
 * system update may have removed that binary, for example while an updater runs. The launchers then keep the Node.js
 * that they already use.
 */
export function runningLauncher({ environment, store }: Context, entry: string | null): Launcher {
  const { fs, anchor, nodePath, nodeLink = null, bringsNode = false, programDirectory } = environment;
  const installer: InstallerBundle | null =
    programDirectory === undefined || anchor === null
      ? null
      : readInstaller(fs, programDirectory, { version: about.version, release: anchor.floor });
  const running = { node: nodePath, keepNode: bringsNode, link: nodeLink };
  const recorded = environment.canExecute?.(nodePath) === false ? store.launcherNode() : null;
  return { ...(recorded ?? running), entry, installer };
}

/** Describes the launchers that the installation should have. They keep their Node.js for as long as it exists. */
export function expectedLauncher(context: Context): Launcher {
  const running = runningLauncher(context, activeManifest(context)?.runtime.entry ?? null);
  const recorded = context.store.launcherNode();
  return recorded === null ? running : { ...running, ...recorded, link: null };
}

/**
 * Restores the directories, lock files and launchers of an existing installation if any of them is damaged or out of
 * date. A failure is only a warning, because the user may have read-only access. Returns whether it did.
 * @param node `running` switches the launchers to this process's Node.js even if their own still exists. They also
 * switch if their own is too old, because the copy of this installer could not start on it.
 */
export async function repairInstallation(
  context: Context,
  node: 'recorded' | 'running' = 'recorded',
): Promise<boolean> {
  const { store, report } = context;
  try {
    if (!store.isInstallation()) return false;
    const wanted =
      node === 'recorded' && !hasOldNode(context)
        ? expectedLauncher(context)
        : runningLauncher(context, activeManifest(context)?.runtime.entry ?? null);
    if (store.outdatedFiles(wanted).length === 0) return false;
    const launcher = (await isOwnVendor(context)) ? wanted : { ...wanted, installer: null };
    const outdated = store.outdatedFiles(launcher);
    if (outdated.length === 0) return false;
    await store.write('repair', (session) => session.keepLauncher(launcher));
    report.progress({ event: 'note', message: `Updated ${outdated.join(', ')}.` });
    return true;
  } catch (thrown) {
    const { code, message } = errorFrom(thrown);
    // The command that holds the lock has done the same repairs.
    if (code === codes.installationLocked) return false;
    report.progress({ event: 'warning', message: `could not update the launchers in ${store.root}: ${message}` });
    return false;
  }
}

function hasOldNode({ environment, store }: Context): boolean {
  const recorded = store.launcherNode()?.node;
  if (recorded === undefined || recorded === environment.nodePath) return false;
  const version = environment.versionOfNode?.(recorded) ?? null;
  return version !== null && isOldNode(version);
}

/** Checks that this installer's anchor verifies the installation, so that another vendor's installer is never kept. */
async function isOwnVendor({ environment: { anchor, fs }, store }: Context): Promise<boolean> {
  return anchor !== null && (await newestCatalog({ root: store.root, anchor, fs })) !== null;
}

/** Describes the problem if the launcher cannot be executed, as on a file system that is mounted with `noexec`. */
export function noexecProblem({ environment, store }: Context): string | null {
  const launcher = `${store.root}/bin/hypersync`;
  if (environment.fs.stat(launcher) === null || environment.canExecute?.(launcher) !== false) return null;
  const node = store.launcherNode()?.keepNode === true ? ', with Node.js in PATH' : '';
  return `${store.root} does not allow running programs (noexec), so start the launchers with sh${node}: sh ${launcher}`;
}
