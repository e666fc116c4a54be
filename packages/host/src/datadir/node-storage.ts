import type { Entrance } from '../epoch/epoch.ts';
import type { Disk } from '../storage/disk.ts';
import { MemoryDisk } from '../storage/memory-disk.ts';
import { memoryLives, type Lives } from './storage-ids.ts';

/** A node's persistent state: the genesis and the disk of each epoch. */
export interface NodeStorage {
  readonly lives: Lives;
  /** Returns the newest epoch that this node has entered, or null if it has never run. */
  latest(): Promise<Entrance | null>;
  /** Durably records the entry into an epoch. Once this resolves, the node never returns to an earlier epoch. */
  begin(entrance: Entrance): Promise<void>;
  /** Opens an epoch's disk, with the contents that the last incarnation left. */
  openDisk(epoch: number): Promise<Disk>;
  /** Discards all epochs older than `before`. */
  retire(before: number): Promise<void>;
}

/** Returns in-memory storage, for clusters that end with their process. */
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
