/** @file Removes backups from destinations that may lock them or keep their versions. */
import { isLocked } from '@hypersync/object-store';
import type { Context } from '../../context.ts';
import { plain } from '../../report.ts';
import type { Backup } from './backup.ts';
import type { Destination } from './destination.ts';

export interface Removal {
  readonly deleted: readonly Backup[];
  /** The destination's refusal for each backup that a lock protects. */
  readonly refusals: readonly Error[];
}

/** Removes the backups that no lock protects, and says so if the destination keeps their bytes. */
export async function removeBackups(
  { report }: Context,
  destination: Destination,
  backups: readonly Backup[],
): Promise<Removal> {
  const deleted: Backup[] = [];
  const refusals: Error[] = [];
  let isKept = false;
  for (const backup of backups) {
    isKept ||= await destination.keepsRemoved(backup);
    try {
      await destination.remove(backup);
      deleted.push(backup);
    } catch (thrown) {
      if (!isLocked(thrown)) throw thrown;
      refusals.push(thrown as Error);
    }
  }
  if (isKept && deleted.length > 0)
    report.note(
      `${plain(destination.location)} has versioning, so it keeps the bytes of a deleted backup until a lifecycle rule expires its noncurrent versions.`,
    );
  return { deleted, refusals };
}
