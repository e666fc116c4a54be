/** @file What backups need of the local file system. */
import { globSync, statSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { cannotWrite, codes, formatSize, HyperSyncError } from '@hypersync/base';

/** The start of the name of a folder in which a command downloads a backup. */
export const DOWNLOAD = 'download-';

/** A backup leaves a tenth of its disk free, or this much if that is less, because a node may use the same disk. */
const MAX_RESERVE_BYTES = 512 * 1024 * 1024;

/** The rest of a pod's ephemeral storage is for its logs and temporary files. */
const EPHEMERAL_SHARE = 0.8;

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
  await requireEphemeralStorage(folder, bytes);
  if (bytes <= (await roomIn(folder))) return;
  throw new HyperSyncError(
    codes.noRoomForBackup,
    `The backup does not fit into ${folder}, where it must leave a tenth of the disk or ${formatSize(MAX_RESERVE_BYTES)} free.`,
    hint === undefined ? {} : { hint },
  );
}

/**
 * The kubelet evicts a pod, and with it the member, if the pod exceeds its limit of ephemeral storage or if less than a
 * tenth of the machine's disk is free. The chart passes that limit, which is 0 if the kubelet enforces none.
 */
async function requireEphemeralStorage(folder: string, bytes: number): Promise<void> {
  const limit = Number(process.env['HYPERSYNC_EPHEMERAL_STORAGE']);
  if (!(limit > 0)) return;
  const { bavail, blocks, bsize } = await writing(folder, () => statfs(folder));
  const staged = await writing(folder, async () => bytesIn(folder));
  const usable = EPHEMERAL_SHARE * limit;
  const exceedsLimit = staged + bytes > usable;
  const fillsDisk = bytes > (bavail - blocks / 10) * bsize - MAX_RESERVE_BYTES;
  if (!exceedsLimit && !fillsDisk) return;
  const problem = exceedsLimit
    ? `does not fit into the ${formatSize(Math.floor(usable))} of the pod's ephemeral storage that all running backup commands share`
    : 'would leave so little of the disk free that Kubernetes evicts pods';
  throw new HyperSyncError(codes.noRoomForBackup, `The backup in ${folder} ${problem}.`, {
    hint: "In the chart's values, raise the ephemeral-storage of the backups, or give the pods an extra volume named backup-staging.",
  });
}

/** Counts a backup on its way to a bucket, and the downloads of other commands, which may end at any time. */
function bytesIn(folder: string): number {
  const staged = globSync(['*.partial', `${DOWNLOAD}*/*`], { cwd: folder });
  return staged.reduce((sum, name) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0), 0);
}

/** Gives the system's error of a write its code. */
export async function writing<T>(path: string, operation: () => Promise<T>): Promise<T> {
  try {
    return await operation();
  } catch (cause) {
    throw cannotWrite(path, cause, HINTS[(cause as NodeJS.ErrnoException).code ?? '']);
  }
}
