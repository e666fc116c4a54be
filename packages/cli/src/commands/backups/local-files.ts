/** @file What backups need of the local file system. */
import { statfs } from 'node:fs/promises';
import { cannotWrite, codes, formatSize, HyperSyncError } from '@hypersync/base';

/** A backup leaves a tenth of its disk free, or this much if that is less, because a node may use the same disk. */
const MAX_RESERVE_BYTES = 512 * 1024 * 1024;

const FREE_SPACE = 'Free space on that volume, for example with hypersync backups delete, or choose another folder.';
const HINTS: Readonly<Record<string, string>> = {
  EACCES: 'Run the command as root, or as the user who takes the backups.',
  ENOSPC: FREE_SPACE,
  EDQUOT: FREE_SPACE,
};

/** Returns how many bytes the folder's disk can take beside its reserve. It is negative if that is in use. */
export async function roomIn(folder: string): Promise<number> {
  const { bavail, blocks, bsize } = await writing(folder, () => statfs(folder));
  // Some network file systems report no size.
  if (blocks === 0) return Infinity;
  return bavail * bsize - Math.min(Math.floor((blocks * bsize) / 10), MAX_RESERVE_BYTES);
}

/** @throws HS-2942 unless the folder's disk can take this many bytes beside its reserve. */
export async function requireRoom(folder: string, bytes: number, hint?: string): Promise<void> {
  if (bytes <= (await roomIn(folder))) return;
  throw new HyperSyncError(
    codes.noRoomForBackup,
    `The backup does not fit into ${folder}, where it must leave a tenth of the disk or ${formatSize(MAX_RESERVE_BYTES)} free.`,
    hint === undefined ? {} : { hint },
  );
}

/** Gives the system's error of a write its code. */
export async function writing<T>(path: string, operation: () => Promise<T>): Promise<T> {
  try {
    return await operation();
  } catch (cause) {
    throw cannotWrite(path, cause, HINTS[(cause as NodeJS.ErrnoException).code ?? '']);
  }
}
