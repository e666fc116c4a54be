/**
 * @file The backup that a member saves before it leaves an old epoch. It is a copy of the member's files, because an
 * export of keys would lack types, siblings, events or undecided writes, and the release that wrote the files can run
 * on the copy.
 */
import { constants, copyFile, readdir, rename, rm, stat } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { flush } from '@hypersync/base/durable-write';
import { pathExists } from '@hypersync/base/platform';
import { nodeLogFiles, storageError } from '@hypersync/storage';
import { keepState, linkOrCopy } from '../datadir/keep-state.ts';

/** Data keys are left out, so that an erasure also reaches the values in the backup. */
const FILES = ['node', 'application', 'application.copy', 'lives', 'lives.copy', 'checkpointed'];
/** Unfinished files and recordings, which a node does not need in order to start. */
const EXPENDABLE = /\.new$|\/record\//;

/**
 * Copies a running node's epochs and state to `before-raise` in its data directory, and resolves to that folder. It
 * replaces an earlier backup only when it is complete.
 *
 * The result is what a crash could have left. Logs only grow, so the files that state their minimum length are copied
 * first. Every other change adds, removes or replaces a file, and makes the backup fail.
 *
 * @throws HS-2027 on an I/O error, or if the files have changed meanwhile.
 */
export async function saveBackup(dataDir: string): Promise<string> {
  const [folder, unfinished] = [join(dataDir, 'before-raise'), join(dataDir, 'before-raise.new')];
  try {
    await rm(unfinished, { recursive: true, force: true });
    const before = await versionOf(dataDir);
    await copy(
      dataDir,
      unfinished,
      FILES.filter((name) => pathExists(join(dataDir, name))),
    );
    await keepState(dataDir, unfinished);
    await copy(dataDir, unfinished, await epochFilesIn(dataDir));
    if ((await versionOf(dataDir)) !== before)
      throw new HyperSyncError(codes.storageFailed, `The files in ${dataDir} changed while they were being copied.`);
    await rm(folder, { recursive: true, force: true });
    await rename(unfinished, folder);
    await nodeLogFiles.syncFolder(dataDir);
    return folder;
  } catch (thrown) {
    // A partial copy would keep a full disk full.
    await rm(unfinished, { recursive: true, force: true });
    throw storageError(thrown, `Cannot save a backup in ${folder}`);
  }
}

async function copy(from: string, to: string, files: readonly string[]): Promise<void> {
  for (const file of files) {
    const [source, target] = [join(from, file), join(to, file)];
    await nodeLogFiles.makeFolder(dirname(target));
    // The checkpoints of a log can be as large as the state, and are never changed in place.
    if (file.endsWith('.image')) await linkOrCopy(source, target);
    else await copyFile(source, target, constants.COPYFILE_FICLONE).then(() => flush(target));
    await nodeLogFiles.syncFolder(dirname(target));
  }
}

/** Lists the files of all epochs. The order puts each epoch's `length` before its `log/`. */
async function epochFilesIn(dataDir: string): Promise<string[]> {
  const entries = await readdir(join(dataDir, 'epochs'), { recursive: true, withFileTypes: true });
  return entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => relative(dataDir, join(parentPath, name)))
    .filter((file) => !EXPENDABLE.test(file))
    .sort();
}

/** Returns a text that changes when a log gains or loses a file, or the state gets another checkpoint. */
async function versionOf(dataDir: string): Promise<string> {
  const root = join(dataDir, 'state', 'checkpoint');
  const { ino, mtimeMs } = pathExists(root) ? await stat(root) : {};
  return JSON.stringify([ino, mtimeMs, await epochFilesIn(dataDir)]);
}
