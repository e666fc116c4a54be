import { codes, HyperSyncError } from '@hypersync/base';
import { codeOf } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import { generationIds, namesIn, treeDigest, type Layout } from './layout.ts';
import { removeTree } from './tree.ts';

/** Durably creates a directory and any missing parents. */
export async function makeFolders(fs: FileSystem, path: string): Promise<void> {
  const grown = new Set<string>();
  addFolders(fs, path, 0o755, grown);
  await fs.sync([...grown]);
}

/** Creates missing directories, and adds their parents to `grown` so that the caller can fsync them. */
function addFolders(fs: FileSystem, path: string, mode: number, grown: Set<string>): void {
  if (path === '' || fs.stat(path) !== null) return;
  const parent = path.slice(0, path.lastIndexOf('/'));
  addFolders(fs, parent, 0o755, grown);
  try {
    fs.makeDirectory(path, mode);
  } catch (thrown) {
    if (codeOf(thrown) === 'EEXIST') return;
    throw thrown;
  }
  grown.add(parent === '' ? '/' : parent);
}

/** The directories of an installation and their modes. */
const foldersOf = (layout: Layout): ReadonlyMap<string, number> =>
  new Map([
    [layout.trees, 0o755],
    [layout.generations, 0o755],
    [layout.trust, 0o755],
    [layout.journal, 0o755],
    [layout.locks, 0o755],
    [layout.receipts, 0o755],
    [layout.bin, 0o755],
    [layout.installer, 0o755],
    // Private, because the license is also the registry credential.
    [layout.license, 0o700],
    // Created up front, because the registry client does not know which user should own it.
    [layout.partial, 0o700],
  ]);

/**
 * Creates the directories of an installation. In an existing installation, it first removes any file that has replaced
 * a directory or a lock file.
 */
export async function makeLayout(fs: FileSystem, layout: Layout): Promise<void> {
  if (isInstallation(fs, layout)) for (const path of obstacles(fs, layout)) removeTree(fs, path);
  else if (!namesIn(fs, layout.root).includes('generations')) refuseForeign(fs, layout);
  const grown = new Set<string>();
  for (const [folder, mode] of foldersOf(layout)) {
    // An installation may lack the installer's directory, and `gc` must not need space to create it.
    if (folder !== layout.installer) addFolders(fs, folder, mode, grown);
  }
  await fs.sync([...grown]);
}

/** Creates the missing lock files of generations. A node needs the lock file to protect its generation from `gc`. */
export function restoreLockFiles(fs: FileSystem, layout: Layout): void {
  for (const path of missingLockFiles(fs, layout)) fs.writeFile(path, new Uint8Array(), 0o644);
}

/** Lists the directories and lock files that were replaced by something else, and the lock files that are missing. */
export function damagedLayout(fs: FileSystem, layout: Layout): readonly string[] {
  return [...obstacles(fs, layout), ...missingLockFiles(fs, layout)];
}

function missingLockFiles(fs: FileSystem, layout: Layout): readonly string[] {
  return generationIds(fs, layout)
    .map((id) => layout.use(id))
    .filter((path) => fs.stat(path) === null);
}

function obstacles(fs: FileSystem, layout: Layout): readonly string[] {
  const folders = [...foldersOf(layout).keys()].filter((path) => fs.stat(path) !== null && !isFolder(fs, path));
  const locks = namesIn(fs, layout.locks)
    .filter((name) => /^(write|generation-\d+)$/.test(name))
    .map((name) => `${layout.locks}/${name}`);
  return [...folders, ...locks.filter((path) => !isEmptyFile(fs, path))];
}

/** Checks for a directory or a link to a directory. Operators use such links to move a directory to another volume. */
function isFolder(fs: FileSystem, path: string): boolean {
  const kind = fs.stat(path)?.kind;
  return kind === 'directory' || (kind === 'symlink' && fs.stat(`${path}/.`) !== null);
}

/** Checks for an empty regular file, which every intact lock file is. */
export function isEmptyFile(fs: FileSystem, path: string): boolean {
  const stat = fs.stat(path);
  return stat?.kind === 'file' && stat.size === 0;
}

/**
 * Checks for files that only the installer creates. Any one of these files is enough, so that a damaged installation is
 * recognized.
 */
export function isInstallation(fs: FileSystem, layout: Layout): boolean {
  return (
    isEmptyFile(fs, `${layout.locks}/write`) ||
    generationIds(fs, layout).some((id) => fs.stat(`${layout.generation(id)}/seal.json`) !== null) ||
    namesIn(fs, layout.trees).some((name) => treeDigest(name) !== null)
  );
}

/** Entries allowed in a root before the first installation. `config-backups` is created by deploy.sh. */
const ALLOWED_ENTRIES: ReadonlySet<string> = new Set(['lost+found', 'config-backups']);

/**
 * Rejects a root that has unrelated content, so that `--root $HOME` cannot turn a home directory into an installation.
 */
function refuseForeign(fs: FileSystem, layout: Layout): void {
  const folders = foldersOf(layout);
  const foreign = namesIn(fs, layout.root).find(
    (name) => !folders.has(`${layout.root}/${name}`) && !ALLOWED_ENTRIES.has(name),
  );
  if (foreign === undefined) return;
  throw new HyperSyncError(
    codes.notAnInstallation,
    `${layout.root} is not an installation and is not empty: it contains ${foreign}.`,
  );
}

/** Lists what a root without an installation holds, other than its empty directories and the allowed entries. */
export function foreignEntries(fs: FileSystem, layout: Layout): readonly string[] {
  const folders = foldersOf(layout);
  const isOwn = (path: string): boolean => folders.has(path) && isFolder(fs, path) && namesIn(fs, path).length === 0;
  return namesIn(fs, layout.root).filter((name) => !ALLOWED_ENTRIES.has(name) && !isOwn(`${layout.root}/${name}`));
}
