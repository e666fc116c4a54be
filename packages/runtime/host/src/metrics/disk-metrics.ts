import type { Node } from '../node/node.ts';
import { single, type Family } from './family.ts';

/** Returns a node's metrics about the speed and the space of its disk, and about stalls. */
export function diskMetrics({ disk, unreadiness }: Node): readonly Family[] {
  return [
    single(
      'gauge',
      'hypersync_stalled',
      'Whether the disk of this node hangs, or its writes do not commit although it has a quorum.',
      unreadiness?.kind === 'stalled',
    ),
    single(
      'gauge',
      'hypersync_storage_sync_pending_seconds',
      'How long the oldest unfinished sync in the data directory has been waiting.',
      (disk?.pendingMs ?? 0) / 1000,
    ),
    single(
      'counter',
      'hypersync_storage_slow_syncs_total',
      'Number of syncs in the data directory that took more than a second.',
      disk?.slowSyncs ?? 0,
    ),
    single(
      'gauge',
      'hypersync_storage_free_bytes',
      'Available space on the file system of the data directory.',
      disk?.space?.freeBytes ?? null,
    ),
    single(
      'gauge',
      'hypersync_storage_capacity_bytes',
      'Size of the file system of the data directory.',
      disk?.space?.totalBytes ?? null,
    ),
    single(
      'gauge',
      'hypersync_storage_space_low',
      'Whether the file system of the data directory is nearly full.',
      disk?.isSpaceLow ?? false,
    ),
  ];
}
