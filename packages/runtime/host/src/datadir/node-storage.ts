import { memoryBlobs, type BlobStore } from '@hypersync/state';
import { MemoryDisk, type Disk, type IntactRecords, type OnFinding } from '@hypersync/storage';
import type { EpochEntry, Genesis } from '../epoch/epoch.ts';
import type { StartHistory } from '../epoch/peer-messages.ts';
import type { StoredExclusion } from './exclusion-file.ts';
import { memoryStorageIds, type StorageIds } from './storage-ids.ts';
import type { Volume } from './volume.ts';

/** What remains of a log that was set aside. */
export interface SetAsideLog extends IntactRecords {
  /** The cluster to which the log belongs, and the processes that have opened it. Each is null if it is unknown. */
  readonly clusterId: string | null;
  readonly history: StartHistory | null;
}

/** A node's persistent state: the genesis and the disk of each epoch, and the checkpoints of the application. */
export interface NodeStorage {
  readonly storageIds: StorageIds;
  readonly blobs: BlobStore;
  /** The file system of the data directory. Storage in memory lacks this. */
  readonly volume?: Volume;
  /** Returns the newest epoch that this node has entered, or null if it has never run. */
  latest(): Promise<EpochEntry | null>;
  /** Returns the genesis of an epoch that this node has entered and not yet retired, or null. */
  readGenesis(epoch: number): Promise<Genesis | null>;
  /** Durably records the entry into an epoch. Once this resolves, the node never returns to an earlier epoch. */
  begin(entry: EpochEntry): Promise<void>;
  /** Opens an epoch's disk, with the contents that the last run left. */
  openDisk(epoch: number): Promise<Disk>;
  /** Returns the log of an epoch among the files that were last set aside, or null. Storage in memory lacks this. */
  readSetAside?(logEpoch: number): Promise<SetAsideLog | null>;
  /**
   * Sets an epoch's log aside if it was damaged when it was last opened, and returns whether it was. Storage in memory
   * lacks this.
   */
  setAsideIfDamaged?(logEpoch: number): Promise<boolean>;
  /** Whether the member that uses an epoch's log has yet to catch up with its peers for the first time. */
  isCatchingUp?(logEpoch: number): Promise<boolean>;
  /** Durably stores whether the member has yet to catch up. Storage in memory has neither of the two methods. */
  markCatchingUp?(logEpoch: number, isCatchingUp: boolean): Promise<void>;
  /**
   * Returns the time, in Unix ms, of the first call for an epoch that the node has entered. That call stores `now`. It
   * is absent without files.
   */
  enteredAt?(epoch: number, now: number): Promise<number>;
  /** Returns the member's vote on the end of an epoch, or null if it has cast none. */
  readVote(epoch: number): Promise<Uint8Array | null>;
  /** Durably replaces the member's vote. Calls must not overlap. */
  writeVote(epoch: number, vote: Uint8Array): Promise<void>;
  /** Returns a final state of an epoch by its digest, or null if it is missing or damaged. */
  readFinalState(epoch: number, digest: string): Promise<Uint8Array | null>;
  /** Durably stores a final state that the member's vote names. It is discarded with the epoch. */
  writeFinalState(epoch: number, digest: string, state: Uint8Array): Promise<void>;
  /** Stores the backup of what the end of an epoch drops, and returns its path. Storage in memory lacks this. */
  saveDropped?(epoch: number, lines: Iterable<string>): Promise<string>;
  /** Keeps the present epochs and checkpoints aside when they are retired. Storage in memory lacks this. */
  keep?(): Promise<void>;
  readExclusion(): Promise<StoredExclusion | null>;
  /** Durably stores why the node is out of service, or that it no longer is. Calls must not overlap. */
  writeExclusion(exclusion: StoredExclusion | null): Promise<void>;
  /**
   * Returns the stored signatures on changes of members, or null if they are missing or damaged. Peers have them too.
   */
  readEndorsements(): Promise<Uint8Array | null>;
  /** Durably replaces those signatures. Calls must not overlap. */
  writeEndorsements(encoded: Uint8Array): Promise<void>;
  /** Discards all epochs older than `before`, except the one whose log is still in use. */
  retire(before: number, logEpoch?: number): Promise<void>;
  /**
   * Makes one pass over the files outside `state/` while the node runs. It reads and checks them in small steps, yields
   * the bytes read after each, and rewrites what it safely can from memory. The first pass also reports what was
   * repaired when the directory was opened. Damage that remains is reported in every pass. Passes must not overlap.
   *
   * @throws HS-2027 if the process lacks the resources to read a file.
   */
  scrub(onFinding: OnFinding): AsyncGenerator<number, void>;
}

/** Returns in-memory storage, for clusters that end with their process. */
export function memoryStorage(storageId?: string): NodeStorage {
  const disks = new Map<number, Disk>();
  const votes = new Map<number, Uint8Array>();
  const finalStates = new Map<number, ReadonlyMap<string, Uint8Array>>();
  const geneses = new Map<number, Genesis>();
  let latest: EpochEntry | null = null;
  let exclusion: StoredExclusion | null = null;
  let endorsements: Uint8Array | null = null;
  return {
    storageIds: memoryStorageIds(storageId),
    blobs: memoryBlobs(),
    latest: async () => latest,
    readGenesis: async (epoch) => geneses.get(epoch) ?? null,
    async begin(entry) {
      latest = entry;
      geneses.set(entry.genesis.epoch.number, entry.genesis);
    },
    async openDisk(epoch) {
      const disk = disks.get(epoch) ?? new MemoryDisk();
      disks.set(epoch, disk);
      return disk;
    },
    readVote: async (epoch) => votes.get(epoch) ?? null,
    writeVote: async (epoch, vote) => void votes.set(epoch, vote),
    readFinalState: async (epoch, digest) => finalStates.get(epoch)?.get(digest) ?? null,
    writeFinalState: async (epoch, digest, state) =>
      void finalStates.set(epoch, new Map(finalStates.get(epoch)).set(digest, state)),
    readExclusion: async () => exclusion,
    writeExclusion: async (stored) => void (exclusion = stored),
    readEndorsements: async () => endorsements,
    writeEndorsements: async (encoded) => void (endorsements = encoded),
    async retire(before, logEpoch) {
      for (const epoch of disks.keys()) if (epoch < before && epoch !== logEpoch) disks.delete(epoch);
      for (const files of [geneses, votes, finalStates])
        for (const epoch of files.keys()) if (epoch < before) files.delete(epoch);
    },
    async *scrub() {},
  };
}
