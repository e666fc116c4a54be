import { toUtf8 } from '@hypersync/base';
import { codeOf, isReadFailure } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import { writeInstallerUpdates, type InstallerUpdates } from './installer-updates.ts';
import {
  INSTALLER_ENTRY,
  installerToKeep,
  keptInstallers,
  removeOtherInstallers,
  writeInstaller,
  type InstallerBundle,
  type KeptInstallers,
} from './kept-installer.ts';
import {
  installerInScript,
  installerScript,
  linkInScript,
  nodeInScript,
  OWN_NODE,
  runtimeScript,
  type LauncherNode,
} from './launcher-script.ts';
import { layoutOf, type Layout } from './layout.ts';
import { hasContent, replaceFiles, type FileContent } from './metadata-files.ts';
import { removeTree } from './tree.ts';

/** What the scripts in `<root>/bin` should run. */
export interface Launcher extends LauncherNode {
  /** The runtime's entry file, relative to its tree. If it is null, `bin/hypersync` is left alone. */
  readonly entry: string | null;
  /** The installer to copy into the installation, unless a newer one is there. */
  readonly installer?: InstallerBundle | null;
}

const MODE = 0o755;
const NODE_LICENSE = `${OWN_NODE}.LICENSE`;
const MAX_SCRIPT_BYTES = 1 << 14;

/** Returns the path of the Node.js binary that is copied into an installation. */
export const ownNodePath = (root: string): string => `${layoutOf(root).bin}/${OWN_NODE}`;

/** Writes the launchers in `<root>/bin` and the copy of the installer. Files that are up to date are left alone. */
export async function keepLauncher(fs: FileSystem, layout: Layout, launcher: Launcher): Promise<void> {
  const { files, installer, previous, isCopied } = launcherChanges(fs, layout, launcher);
  if (installer !== null && !isCopied) await writeInstaller(fs, layout, installer);
  if (files.size > 0) await replaceFiles(fs, layout.bin, files, MODE);
  if (installer !== null) removeOtherInstallers(fs, layout, [installer.name, previous?.name]);
  if (launcher.keepNode) await keepNodeLicense(fs, layout, launcher.node);
  else if (launcher.entry !== null)
    for (const name of [OWN_NODE, NODE_LICENSE]) removeTree(fs, `${layout.bin}/${name}`);
}

/** Copies the license that a single-file installer has beside its Node.js. */
async function keepNodeLicense(fs: FileSystem, layout: Layout, node: string): Promise<void> {
  const license = { copyOf: `${node}.LICENSE` };
  if (fs.stat(license.copyOf) === null || hasContent(fs, `${layout.bin}/${NODE_LICENSE}`, license)) return;
  await replaceFiles(fs, layout.bin, new Map([[NODE_LICENSE, license]]), 0o644);
}

/**
 * Makes `installer` the one that `bin/hyper-install` runs. Writing the record commits the change. If the script is not
 * replaced afterwards, the next {@link keepLauncher} does it.
 */
export async function selectInstaller(
  fs: FileSystem,
  layout: Layout,
  launcher: Launcher & { readonly installer: InstallerBundle },
  updates: Omit<InstallerUpdates, 'active'>,
): Promise<void> {
  const { installer } = launcher;
  const { active, previous } = keptInstallers(fs, layout);
  if (installer.name !== active?.name && installer.name !== previous?.name) await writeInstaller(fs, layout, installer);
  await writeInstallerUpdates(fs, layout, { ...updates, active: installer.name });
  await keepLauncher(fs, layout, launcher);
}

/** Lists the launcher scripts and the installer's copy that are missing or out of date. It changes nothing. */
export function outdatedLaunchers(fs: FileSystem, layout: Layout, launcher: Launcher): readonly string[] {
  const { files, isCopied } = launcherChanges(fs, layout, launcher);
  return [...[...files.keys()].map((name) => `${layout.bin}/${name}`), ...(isCopied ? [] : [layout.installer])];
}

/** Returns the Node.js that `bin/hypersync` names, or null if the script is damaged or that binary is gone. */
export function launcherNode(fs: FileSystem, layout: Layout): LauncherNode | null {
  for (const script of readScripts(fs, layout)) {
    try {
      const named = nodeInScript(script, ownNodePath(layout.root));
      if (named !== null && fs.stat(named.node)?.kind === 'file') return named;
    } catch {
      // This user cannot reach the binary. The other script may name a usable one, and the caller has a default.
    }
  }
  return null;
}

/** Returns the text of the launchers that can be read. */
function readScripts(fs: FileSystem, layout: Layout): readonly string[] {
  return ['hypersync', 'hyper-install'].flatMap((name) => {
    try {
      return [Buffer.from(fs.readFile(`${layout.bin}/${name}`, MAX_SCRIPT_BYTES)).toString()];
    } catch {
      // An unreadable script counts as missing. `keepLauncher` then writes the script again, and reports a disk error.
      return [];
    }
  });
}

function launcherChanges(fs: FileSystem, layout: Layout, wanted: Launcher) {
  const link = wanted.link ?? linkInScript(readScripts(fs, layout).join('\n'));
  const launcher = { ...wanted, link };
  const kept = readableInstallers(fs, layout);
  const installer = kept && installerToKeep(kept, launcher.installer ?? null);
  // The binary comes first, so that a script never refers to a missing one.
  const files = new Map<string, FileContent>(launcher.keepNode ? [[OWN_NODE, { copyOf: launcher.node }]] : []);
  if (launcher.entry !== null) files.set('hypersync', toUtf8(runtimeScript(launcher, launcher.entry)));
  if (installer !== null) {
    files.set('hyper-install', toUtf8(installerScript(launcher, `installer/${installer.name}/${INSTALLER_ENTRY}`)));
  }
  for (const [name, content] of files) {
    const path = `${layout.bin}/${name}`;
    const isExecutable = ((fs.stat(path)?.mode ?? 0) & 0o100) !== 0;
    if (isExecutable && hasContent(fs, path, content)) files.delete(name);
  }
  const isCopied = installer?.name === kept?.active?.name;
  return { files, installer, previous: isCopied ? kept?.previous : null, isCopied };
}

function readableInstallers(fs: FileSystem, layout: Layout): KeptInstallers | null {
  try {
    return keptInstallers(fs, layout);
  } catch (thrown) {
    // It is unknown which installer the operator has selected or rolled back, so the caller leaves them all as they
    // are. A repair or rollback of the runtime can then continue, and `self-update` reports the error.
    if (isReadFailure(thrown)) return null;
    throw thrown;
  }
}

/** Returns the name of the installer that `bin/hyper-install` starts, or null if that file is missing or damaged. */
export function launchedInstaller(fs: FileSystem, layout: Layout): string | null {
  try {
    return installerInScript(new TextDecoder().decode(fs.readFile(`${layout.bin}/hyper-install`, MAX_SCRIPT_BYTES)));
  } catch (thrown) {
    if (codeOf(thrown) === null) throw thrown;
    return null;
  }
}
