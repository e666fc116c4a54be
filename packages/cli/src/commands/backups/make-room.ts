/** @file Frees space at a full destination, without giving up the last good backup. */
import { codes, formatSize, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { Context } from '../../context.ts';
import { verifyFile } from '../../snapshot/file.ts';
import { fileInput } from '../../snapshot/input.ts';
import { inOrder, nameOf, type Backup } from './backup.ts';
import type { Destination } from './destination.ts';

/** Reads backups from the newest on, and returns the first that is intact. Those with keys come first. */
export async function findLastGood(
  context: Context,
  destination: Destination,
  backups: readonly Backup[],
): Promise<Backup | null> {
  const ordered = inOrder(backups).toSorted((a, b) => Math.sign(a.entries) - Math.sign(b.entries));
  for (const backup of ordered.toReversed()) {
    try {
      await destination.withFile(backup, async (file) => verifyFile(context, await fileInput(file)));
      return backup;
    } catch (thrown) {
      if (!isHyperSyncError(thrown) || thrown.code !== codes.snapshotCorrupt) throw thrown;
      context.report.warn(`Backup ${nameOf(backup)} is damaged.`);
    }
  }
  return null;
}

/**
 * Deletes the oldest backups of one series, so that one of `bytes` fits, and returns them.
 * @throws HS-2942 if it would not fit beside the last good backup. Nothing is deleted then.
 */
export async function makeRoom(
  context: Context,
  destination: Destination,
  series: readonly Backup[],
  bytes: number,
): Promise<readonly Backup[]> {
  const ordered = inOrder(series);
  // A damaged backup is still better than none.
  const kept = (await findLastGood(context, destination, ordered)) ?? ordered.at(-1);
  // A quota does not show in the free space, so the caller tries again after each deletion.
  let lacking = Math.max(1, bytes - (await destination.room()));
  const doomed: Backup[] = [];
  for (const backup of ordered.filter((one) => one !== kept)) {
    if (lacking <= 0) break;
    doomed.push(backup);
    lacking -= backup.bytes;
  }
  if (lacking > 0) {
    const beside = kept === undefined ? '' : ` beside backup ${nameOf(kept)}, which must stay`;
    const message = `${destination.location} has no space for a backup of ${formatSize(bytes)}${beside}.`;
    throw new HyperSyncError(codes.noRoomForBackup, message);
  }

  // The backups would be out of reach, and the destination as full as before.
  if (await destination.keepsRemoved(doomed[0]!))
    throw new HyperSyncError(
      codes.noRoomForBackup,
      `${destination.location} is full, and has versioning, so deleting a backup would free no space.`,
      { hint: 'Raise the quota of the bucket, or add a lifecycle rule that expires its noncurrent versions.' },
    );

  for (const backup of doomed) {
    context.report.warn(`${destination.location} is short of space, so backup ${nameOf(backup)} is deleted first.`);
    await destination.remove(backup);
  }
  return doomed;
}
