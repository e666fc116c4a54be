import type { Entrance } from '../epoch/epoch.ts';
import type { Disk } from '../storage/disk.ts';
import { MemoryDisk } from '../storage/memory-disk.ts';
import { memoryLives, type Lives } from './storage-ids.ts';

/** What a node keeps: how each epoch began for it, and each epoch's disk. */
export interface NodeStorage {
  readonly lives: Lives;
  /** The newest epoch that this node has begun; null for a node that never ran. */
  latest(): Promise<Entrance | null>;
  /** Durable once it resolves: from then on the node never goes back behind this epoch. */
  begin(entrance: Entrance): Promise<void>;
  /** As the last incarnation left it. */
  openDisk(epoch: number): Promise<Disk>;
  /** Nobody needs the epochs before this one any more. */
  retire(before: number): Promise<void>;
}

/** For clusters that live no longer than their process. */
export function memoryStorage(life?: string): NodeStorage {
  const disks = new Map<number, Disk>();
  let latest: Entrance | null = null;
  return {
    lives: memoryLives(life),
    latest: async () => latest,
    begin: async (entrance) => void (latest = entrance),
    async openDisk(epoch) {
      const disk = disks.get(epoch) ?? new MemoryDisk();
      disks.set(epoch, disk);
      return disk;
    },
    async retire(before) {
      for (const epoch of disks.keys()) if (epoch < before) disks.delete(epoch);
    },
  };
}
