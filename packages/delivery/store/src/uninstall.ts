import { codes, HyperSyncError } from '@hypersync/base';
import type { LockFiles } from '@hypersync/base/lock-files';
import { codeOf } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import { COPY_NAME } from './kept-installer.ts';
import { generationId, namesIn, type Layout } from './layout.ts';
import { removeTree } from './tree.ts';

/** What an uninstallation removed and left. */
export interface Uninstalled {
  readonly bytes: number;
  /** The paths that remain because the installer did not create them. */
  readonly kept: readonly string[];
}

const TEMPORARY = /^\.(new|old|gone|removing)-/;

/**
 * The names that the installer creates in each directory, in order of removal. `current` goes first, so that no node
 * starts from a partial installation. The installer and the lock go last, so that an interrupted run can be repeated.
 */
const ownEntries = (layout: Layout): readonly (readonly [folder: string, names: RegExp])[] => [
  [layout.root, /^((\.new-\d+-)?(choice|history)\.json|current|\.current-new|container-revisions)$/],
  [layout.journal, /^pending\.json$/],
  [`${layout.root}/updaters`, /^[0-9a-f]{16}\.(json|lock)$/],
  [layout.generations, /^[1-9]\d*(\.health\.json)?$/],
  [layout.trees, /^sha512-[0-9a-f]{128}$/],
  [layout.partial, /./],
  [layout.trust, /\.json$/],
  [layout.license, /^(license|displaced)\.jwt$/],
  [`${layout.root}/source`, /^(source\.json|ca\.crt|token|bundle\.tgz)$/],
  [layout.receipts, TEMPORARY],
  [layout.installer, COPY_NAME],
  [layout.bin, /^(hypersync|hyper-install|nodejs(\.LICENSE)?)$/],
  [layout.locks, /^(generation-\d+|owner|write)$/],
];

/**
 * Removes everything that the installer created under the root. The caller holds the installation lock.
 * @throws HS-1511 if a process uses a generation, in which case nothing is removed.
 */
export async function removeInstallation(
  fs: FileSystem,
  layout: Layout,
  locks: LockFiles,
  beforeRemoval?: () => Promise<void>,
): Promise<Uninstalled> {
  const release = lockGenerations(fs, layout, locks);
  let bytes = 0;
  try {
    await beforeRemoval?.();
    for (const [folder, own] of ownEntries(layout)) {
      const isOwn = (name: string): boolean => own.test(name) || (folder !== layout.root && TEMPORARY.test(name));
      const names = namesIn(fs, folder).filter(isOwn);
      for (const name of names) bytes += removeTree(fs, `${folder}/${name}`);
      if (names.length > 0) await fs.sync([folder]);
    }
  } finally {
    release();
  }
  return { bytes, kept: removeEmptyFolders(fs, layout) };
}

/** Removes the directories of an installation that are empty, the root included. Returns the paths that remain. */
export function removeEmptyFolders(fs: FileSystem, layout: Layout): readonly string[] {
  const folders = ownEntries(layout).map(([folder]) => folder);
  for (const folder of folders.toReversed()) {
    try {
      fs.removeDirectory(folder);
    } catch (thrown) {
      // The directory has other content, or is a link or a mount point, or its parent belongs to someone else.
      if (codeOf(thrown) === null) throw thrown;
    }
  }
  const paths = folders.flatMap((folder) => namesIn(fs, folder).map((name) => `${folder}/${name}`));
  return paths.filter((path) => !folders.includes(path)).sort();
}

/** Locks every generation exclusively, and returns the function that releases the locks. */
function lockGenerations(fs: FileSystem, layout: Layout, locks: LockFiles): () => void {
  const held = namesIn(fs, layout.locks)
    .map((name) => generationId(name.replace(/^generation-/, '')))
    .filter((id) => id !== null)
    .map((id) => ({ id, release: locks.acquire(layout.use(id), 'exclusive') }));
  const releaseAll = (): void => {
    for (const { release } of held) release?.();
  };
  const inUse = held.filter(({ release }) => release === null).map(({ id }) => id);
  if (inUse.length === 0) return releaseAll;
  releaseAll();
  throw new HyperSyncError(
    codes.installationInUse,
    `A running process uses generation ${inUse.join(' and generation ')} in ${layout.root}. Nothing was removed.`,
    { details: { root: layout.root, inUse } },
  );
}
