import { codes, HyperSyncError } from '@hypersync/base';
import { codeOf } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import { namesIn, type Layout } from './layout.ts';

/** With parents; durable. What is there already stays as it is. */
export async function makeFolders(fs: FileSystem, path: string): Promise<void> {
  const grown = new Set<string>();
  addFolders(fs, path, 0o755, grown);
  await fs.sync([...grown]);
}

/** `grown`: the folders that got entries, which are to be flushed. */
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

/** The folders of an installation and their modes. */
const foldersOf = (layout: Layout): ReadonlyMap<string, number> =>
  new Map([
    [layout.trees, 0o755],
    [layout.generations, 0o755],
    [layout.trust, 0o755],
    [layout.journal, 0o755],
    [layout.locks, 0o755],
    [layout.receipts, 0o755],
    [layout.bin, 0o755],
    // The license is also the registry's credential.
    [layout.license, 0o700],
    // Here, and not only when a download breaks off: the registry's client does not know whose the installation is.
    [layout.partial, 0o700],
  ]);

export async function makeLayout(fs: FileSystem, layout: Layout): Promise<void> {
  refuseForeign(fs, layout);
  const grown = new Set<string>();
  for (const [folder, mode] of foldersOf(layout)) addFolders(fs, folder, mode, grown);
  await fs.sync([...grown]);
}

/** What a folder may hold before its first installation: the file system's own, and what deploy.sh keeps there. */
const HARMLESS: ReadonlySet<string> = new Set(['lost+found', 'config-backups']);

/** `--root $HOME` must not make a home folder an installation. */
function refuseForeign(fs: FileSystem, layout: Layout): void {
  const names = namesIn(fs, layout.root);
  const known = new Set([...foldersOf(layout).keys()].map((path) => path.slice(layout.root.length + 1)));
  if (names.length === 0 || names.includes('generations')) return;
  const foreign = names.find((name) => !known.has(name) && !HARMLESS.has(name));
  if (foreign === undefined) return;
  throw new HyperSyncError(
    codes.notAnInstallation,
    `${layout.root} is not empty (${foreign}) and is not an installation.`,
  );
}
