import { constants, open, statfs, unlink, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { observeSyncs, type SyncObserver } from '@hypersync/base/sync-observers';
import { SECTOR } from '@hypersync/storage';

export interface DiskSpace {
  /** What a user without privileges can still write. */
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** The file system that holds a node's data. */
export interface Volume {
  /** Observes the node's syncs, except for probes, until the returned function is called. */
  observe(observer: SyncObserver): () => void;
  /** Writes one sector durably. Calls must not overlap each other or `close`. */
  probe(): Promise<void>;
  space(): Promise<DiskSpace>;
  close(): Promise<void>;
}

/** The file system that holds a data directory. */
export class DirectoryVolume implements Volume {
  readonly #directory: string;
  /** The file is unlinked while it is open, so that no copy or check of the directory finds it. */
  #probeFile: FileHandle | null = null;

  constructor(directory: string) {
    this.#directory = directory;
  }

  observe(observer: SyncObserver): () => void {
    return observeSyncs(this.#directory, observer);
  }

  async probe(): Promise<void> {
    if (this.#probeFile === null) {
      const path = join(this.#directory, 'probe');
      this.#probeFile = await open(path, constants.O_WRONLY | constants.O_CREAT | constants.O_NOFOLLOW, 0o600);
      await unlink(path);
    }
    await this.#probeFile.write(new Uint8Array(SECTOR), 0, SECTOR, 0);
    await this.#probeFile.datasync();
  }

  async space(): Promise<DiskSpace> {
    const { bavail, blocks, bsize } = await statfs(this.#directory);
    return { freeBytes: bavail * bsize, totalBytes: blocks * bsize };
  }

  async close(): Promise<void> {
    await this.#probeFile?.close();
    this.#probeFile = null;
  }
}
