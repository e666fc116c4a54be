import { codes, HyperSyncError } from '@hypersync/base';
import { codeOf } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import { namesIn, type Layout } from './layout.ts';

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
    // Private, because the license is also the registry credential.
    [layout.license, 0o700],
    // Created up front, because the registry client does not know which user should own it.
    [layout.partial, 0o700],
  ]);

export async function makeLayout(fs: FileSystem, layout: Layout): Promise<void> {
  refuseForeign(fs, layout);
  const grown = new Set<string>();
  for (const [folder, mode] of foldersOf(layout)) addFolders(fs, folder, mode, grown);
  await fs.sync([...grown]);
}

/** Entries allowed in a root before the first installation. `config-backups` is created by deploy.sh. */
const ALLOWED_ENTRIES: ReadonlySet<string> = new Set(['lost+found', 'config-backups']);

/**
 * Rejects a root that has unrelated content, so that `--root $HOME` cannot turn a home directory into an installation.
 */
function refuseForeign(fs: FileSystem, layout: Layout): void {
  const names = namesIn(fs, layout.root);
  const known = new Set([...foldersOf(layout).keys()].map((path) => path.slice(layout.root.length + 1)));
  if (names.length === 0 || names.includes('generations')) return;
  const foreign = names.find((name) => !known.has(name) && !ALLOWED_ENTRIES.has(name));
  if (foreign === undefined) return;
  throw new HyperSyncError(
    codes.notAnInstallation,
    `${layout.root} is not an installation and is not empty: it contains ${foreign}.`,
  );
}
