/** @file Opens a member's write-ahead log, and prepares it if the member is new in a lineage. */
import type { NodeId } from '@hypersync/interface';
import type { Disk } from '@hypersync/storage';
import type { Genesis } from '../epoch/epoch.ts';
import { logEpochOf } from '../epoch/lineage.ts';
import type { NodeStorage } from './node-storage.ts';

/**
 * Opens the log that a member uses in an epoch. If that continues an earlier epoch and the log is empty, the member is
 * first marked as catching up, so that it still knows after a restart with part of the state.
 *
 * @param open Opens the log as it is.
 */
export async function openMemberLog(
  genesis: Genesis,
  { self, storage }: { readonly self: NodeId; readonly storage: NodeStorage },
  open: () => Promise<Disk>,
): Promise<Disk> {
  const disk = await open();
  if (genesis.transferred.kind !== 'continued' || disk.records !== 0) return disk;
  try {
    await storage.markCatchingUp(logEpochOf(genesis, self), true);
  } finally {
    await disk.close();
  }
  return open();
}
