import { basename } from 'node:path';
import { sha256Hex, toUtf8 } from '@hypersync/base';
import { newestVersion } from '@hypersync/manifest';
import { codeOf } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import { makeFolders } from './folders.ts';
import { readInstallerUpdates, type InstallerUpdates } from './installer-updates.ts';
import { namesIn, type Layout } from './layout.ts';
import { removeTree, writeTree } from './tree.ts';

/** The files of a bundled `hyper-install`, with the version and release by which copies are compared. */
export interface InstallerBundle {
  /** `<version>_<release>_<digest>`, the name of its directory in an installation. */
  readonly name: string;
  readonly version: string;
  /** The vendor's release at the time when the installer was built. */
  readonly release: number;
  readonly files: ReadonlyMap<string, Uint8Array>;
}

/** The file of a bundled installer that Node.js runs. */
export const INSTALLER_ENTRY = 'hyper-install.mjs';
/** Matches the directory name of a kept installer, and captures its version and release. */
export const COPY_NAME = /^(\d+\.\d+\.\d+[\w.+-]*)_(\d+)_[0-9a-f]{32}$/;
/** Other files next to the installer, such as a license, belong to the operator and are not copied. */
const BUNDLE_FILE = /^(\w[\w.-]*\.mjs|package\.json|sbom\.cdx\.json|LICENSE)$/;
const MAX_FILE_BYTES = 1 << 25;

/** Reads a bundled installer. Returns null if the directory holds none, or is a kept copy that is damaged. */
export function readInstaller(
  fs: FileSystem,
  directory: string,
  { version, release }: Pick<InstallerBundle, 'version' | 'release'>,
): InstallerBundle | null {
  let files: ReadonlyMap<string, Uint8Array>;
  try {
    const names = fs.readDirectory(directory).filter((name) => BUNDLE_FILE.test(name));
    files = new Map(names.map((name) => [name, fs.readFile(`${directory}/${name}`, MAX_FILE_BYTES)]));
  } catch (thrown) {
    if (codeOf(thrown) === null) throw thrown;
    return null;
  }
  const digests = [...files].map(([file, bytes]) => `${sha256Hex(bytes)}  ${file}\n`).join('');
  const name = `${version}_${release}_${sha256Hex(toUtf8(digests)).slice(0, 32)}`;
  const isDamagedCopy = COPY_NAME.test(basename(directory)) && basename(directory) !== name;
  return files.has(INSTALLER_ENTRY) && !isDamagedCopy ? { name, version, release, files } : null;
}

/** The intact copies of the installer in an installation, and the record of its updates. */
export interface KeptInstallers {
  /** The copy that `self-update` selected, or else the newest. */
  readonly active: InstallerBundle | null;
  /** The copy that `self-update --rollback` would select. */
  readonly previous: InstallerBundle | null;
  readonly updates: InstallerUpdates;
}

/** Reads the copies of the installer in an installation. Damaged copies are ignored. */
export function keptInstallers(fs: FileSystem, layout: Layout): KeptInstallers {
  const copies = namesIn(fs, layout.installer).flatMap((name) => {
    const [, version, release] = COPY_NAME.exec(name) ?? [];
    const folder = `${layout.installer}/${name}`;
    // A link would stop working when its target is removed.
    if (version === undefined || fs.stat(folder)?.kind !== 'directory') return [];
    return readInstaller(fs, folder, { version, release: Number(release) }) ?? [];
  });
  const updates = readInstallerUpdates(fs, layout);
  const selected = copies.find(({ name }) => name === updates.active);
  if (selected === undefined) return { active: copies.reduce(newerInstaller, null), previous: null, updates };
  return { active: selected, previous: copies.find(({ name }) => name === updates.previous) ?? null, updates };
}

/**
 * Returns the installer that an installation should keep. If `self-update` has selected a copy, the running installer
 * replaces that copy only if it is newer and was not rolled back.
 */
export function installerToKeep(
  { active, updates }: KeptInstallers,
  running: InstallerBundle | null,
): InstallerBundle | null {
  if (active?.name !== updates.active) return newerInstaller(active, running);
  return running?.name === updates.declined ? active : newerInstaller(running, active);
}

/** Returns the installer with the higher version, or else the one built for the later release. `b` wins a tie. */
function newerInstaller(a: InstallerBundle | null, b: InstallerBundle | null): InstallerBundle | null {
  if (a === null || b === null) return a ?? b;
  if (a.version === b.version) return a.release > b.release ? a : b;
  return newestVersion([a.version, b.version]) === a.version ? a : b;
}

/** Writes a durable copy of the installer. It needs no rename, because a partial copy does not match its name. */
export async function writeInstaller(fs: FileSystem, layout: Layout, { name, files }: InstallerBundle): Promise<void> {
  const folder = `${layout.installer}/${name}`;
  await makeFolders(fs, layout.installer);
  removeTree(fs, folder);
  await fs.sync([...writeTree(fs, folder, files), layout.installer]);
}

/** Writes an installer to a temporary directory for as long as `use` runs, so that it can be tried first. */
export async function withStagedInstaller<T>(
  fs: FileSystem,
  layout: Layout,
  files: InstallerBundle['files'],
  use: (directory: string) => Promise<T>,
): Promise<T> {
  const folder = `${layout.installer}/.new-update`;
  await makeFolders(fs, layout.installer);
  removeTree(fs, folder);
  try {
    writeTree(fs, folder, files);
    return await use(folder);
  } finally {
    removeTree(fs, folder);
  }
}

/** Removes every copy of the installer that `kept` does not name. */
export function removeOtherInstallers(fs: FileSystem, layout: Layout, kept: readonly (string | undefined)[]): void {
  for (const name of namesIn(fs, layout.installer)) {
    if (!kept.includes(name) && COPY_NAME.test(name)) removeTree(fs, `${layout.installer}/${name}`);
  }
}
