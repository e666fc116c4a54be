import { mkdir, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS, systemRandom, type Random } from '@hypersync/base';
import { nodeLockFiles } from '@hypersync/base/lock-files';
import { pathExists } from '@hypersync/base/platform';
import type { NodeId } from '@hypersync/interface';
import { KeyValue, type BlobStore, type StateMachine } from '@hypersync/state';
import {
  nodeLogFiles,
  storageError,
  writeDurably,
  type Disk,
  type Finding,
  type OnFinding,
  type Scrub,
} from '@hypersync/storage';
import type { Epoch, EpochEntry, Genesis } from '../epoch/epoch.ts';
import { featureVersionOf } from '../epoch/old-rules.ts';
import { CheckpointMark, MarkedBlobs } from './checkpoint-mark.ts';
import { saveDroppedData } from './dropped-data.ts';
import { EpochFolder, type OnCut } from './epoch-folder.ts';
import { readExclusion, writeExclusion } from './exclusion-file.ts';
import { GuardedFile, MARKER, readExpendable, rewriteReason } from './guarded-file.ts';
import { keepState } from './keep-state.ts';
import type { NodeStorage } from './node-storage.ts';
import { OwnerFile } from './owner-file.ts';
import { withRecoverySteps } from './recovery-steps.ts';
import { durableStorageIds, type StorageIds } from './storage-ids.ts';
import { DirectoryVolume } from './volume.ts';

const ENDORSEMENTS = 'endorsements';

const RECOVERY_ARCHIVE = 'before-recovery';

interface StorageOptions {
  readonly random?: Random;
  readonly logSegmentBytes?: number;
  readonly onCut?: OnCut;
  /** Checks the files that higher layers keep in the directory. It runs at the end of each scrub. */
  readonly scrubOthers?: Scrub;
}

/**
 * Opens a node's data directory, which has this layout:
 *
 * ```text
 * node                the node that owns the directory, and its feature version (see owner-file.ts)
 * application         marker: the state belongs to a custom state machine, not the built-in key-value store
 * application.copy    a second such marker
 * lives               the storage IDs of this directory and of the other members (see storage-ids.ts)
 * lives.copy          a second copy of them
 * checkpointed        the length of the write-ahead log at the latest checkpoint (see checkpoint-mark.ts)
 * epochs/<k>/begin    the genesis of epoch k and this member's state offer (see epoch-folder.ts)
 * epochs/<k>/used     marker: the epoch's write-ahead log has been created
 * epochs/<k>/length   a lower bound on the number of records in that log (see log-length.ts)
 * epochs/<k>/log/     the mechanism's write-ahead log and checkpoints (see storage/wal/log-format.ts)
 * epochs/<k>/behind   marker: the member that uses this log has yet to catch up (see member-log.ts)
 * epochs/<k>/entered  when the member entered the epoch, if that is governed (see node/governor.ts)
 * epochs/<k>/vote     the member's vote on how the epoch ends (see lifecycle/ballots.ts and seal-votes.ts)
 * epochs/<k>/final-*  the final states that this vote names, by digest (see continuation/seal-records.ts)
 * epochs/<k>/record/  the mechanism's recorded inputs, for replay; kept until the next epoch has ended too
 * epochs/<k>/keep     marker: a recovery replaces this epoch, so it is moved instead of deleted
 * epochs/<k>/state/   the checkpoints at the time of that recovery (see keep-state.ts)
 * state/              the checkpoints of the application state (see checkpoint/directory-blobs.ts)
 * before-recovery/    epochs that a recovery has replaced; they are never read or deleted
 * before-raise/       the files as they were before the node left an old epoch (see old-epochs/backup.ts)
 * set-aside/<n>/      the files that the node had when it found its log damaged (see set-aside.ts)
 * excluded            the node was removed, and serves nothing (see exclusion-file.ts)
 * endorsements        the signatures of earlier members on later ones (see receipts/endorsements.ts)
 * dropped/            backups of the data that migrations have dropped or changed; never read or deleted
 * audit/              the audit log
 * audit.inventory     the names and ends of the audit log's files (see audit/inventory.ts)
 * upgrade             this member's part in the latest upgrade of the cluster (see upgrade/part.ts)
 * updater.sock        the socket for the node's updater (see upgrade/updater-link.ts)
 * lock                held by a running node or by a recovery
 * ```
 *
 * `node`, `lives`, `begin` and the markers are durable files (see storage/durable-file.ts). A marker counts by its
 * existence, whatever it holds. An epoch that continues an earlier one goes on using that one's log.
 *
 * @throws HS-2051 if the directory belongs to another node.
 * @throws HS-2025 if its feature version is too new.
 */
export async function durableStorage(
  directory: string,
  self: NodeId,
  options: StorageOptions = {},
): Promise<NodeStorage> {
  const epochs = join(directory, 'epochs');
  if (!pathExists(epochs)) await mkdir(epochs, { recursive: true });
  const owner = await OwnerFile.open(join(directory, 'node'), self);
  if (owner.condition === 'missing' && (await numbersIn(epochs)).length === 0) await owner.raiseTo(1);
  const repairs: Finding[] = [];
  const onRepair: OnFinding = (finding) => void repairs.push(finding);
  const idFiles = [new GuardedFile(join(directory, 'lives')), new GuardedFile(join(directory, 'lives.copy'))] as const;
  const storageIds = await durableStorageIds(idFiles, options.random ?? systemRandom, onRepair).catch(
    (thrown: unknown) => {
      throw withRecoverySteps(thrown, directory, null);
    },
  );
  const mark = await CheckpointMark.open(join(directory, 'checkpointed'), onRepair);
  const storage = new DirectoryStorage(directory, { owner, idFiles, storageIds, mark, repairs }, options);
  // Callers wrap single methods by spreading the result.
  return {
    storageIds,
    blobs: storage.blobs,
    volume: new DirectoryVolume(directory),
    latest: () => storage.latest(),
    readGenesis: (epoch) => storage.readGenesis(epoch),
    begin: (entry) => storage.begin(entry),
    openDisk: (epoch) => storage.openDisk(epoch),
    isCatchingUp: (logEpoch) => storage.isCatchingUp(logEpoch),
    markCatchingUp: (logEpoch, isSet) => storage.markCatchingUp(logEpoch, isSet),
    enteredAt: (epoch, now) => storage.enteredAt(epoch, now),
    readVote: (epoch) => storage.readVote(epoch),
    writeVote: (epoch, vote) => storage.writeVote(epoch, vote),
    readFinalState: (epoch, digest) => storage.readFinalState(epoch, digest),
    writeFinalState: (epoch, digest, state) => storage.writeFinalState(epoch, digest, state),
    saveDropped: (epoch, lines) => saveDroppedData(directory, epoch, lines),
    keep: async () => {
      await keepEpochs(directory);
    },
    readExclusion: () => readExclusion(directory),
    writeExclusion: (exclusion) => writeExclusion(directory, exclusion),
    async readEndorsements() {
      const stored = await readExpendable(join(directory, ENDORSEMENTS), LIMITS.messageBytes);
      return stored.kind === 'intact' ? stored.content : null;
    },
    writeEndorsements: (encoded) => writeDurably(join(directory, ENDORSEMENTS), encoded),
    retire: (before, logEpoch) => storage.retire(before, logEpoch),
    scrub: (onFinding) => storage.scrub(onFinding),
  };
}

/**
 * Reads the record of the latest epoch without locking or changing the directory. Returns null if there is none.
 *
 * @throws HS-2051 or HS-2025, as {@link durableStorage} does.
 */
export async function readStoredEpoch(directory: string, self: NodeId | null): Promise<Epoch | null> {
  return (await readStoredGenesis(directory, self))?.epoch ?? null;
}

/** Like {@link readStoredEpoch}, but returns the whole genesis. */
export async function readStoredGenesis(directory: string, self: NodeId | null): Promise<Genesis | null> {
  const epochs = join(directory, 'epochs');
  if (!pathExists(epochs)) return null;
  if (self !== null) await OwnerFile.open(join(directory, 'node'), self);
  for (const number of (await numbersIn(epochs)).reverse()) {
    const entry = await new EpochFolder(join(epochs, String(number)), number).readEntry();
    if (entry !== null) return entry.genesis;
  }
  return null;
}

/** The files at the top of a data directory, once they have been opened. */
interface OpenedFiles {
  readonly owner: OwnerFile;
  readonly idFiles: readonly GuardedFile[];
  readonly storageIds: StorageIds;
  readonly mark: CheckpointMark;
  /** What was repaired outside a scrub. The next scrub reports these repairs. */
  readonly repairs: Finding[];
}

class DirectoryStorage implements Omit<NodeStorage, `${'read' | 'write'}${'Exclusion' | 'Endorsements'}`> {
  readonly storageIds: StorageIds;
  readonly blobs: BlobStore;
  readonly #directory: string;
  readonly #epochs: string;
  readonly #files: OpenedFiles;
  readonly #options: StorageOptions;
  readonly #markers: readonly GuardedFile[];
  readonly #folders = new Map<number, EpochFolder>();
  /** The size of the cluster; null until an epoch has been read. */
  #members: number | null = null;

  constructor(directory: string, files: OpenedFiles, options: StorageOptions) {
    this.storageIds = files.storageIds;
    this.blobs = new MarkedBlobs(join(directory, 'state'), (epoch) => this.#markCheckpoint(epoch));
    this.#directory = directory;
    this.#epochs = join(directory, 'epochs');
    this.#files = files;
    this.#options = options;
    this.#markers = markersIn(directory).map((path) => new GuardedFile(path));
  }

  async latest(): Promise<EpochEntry | null> {
    const { owner, repairs } = this.#files;
    const entry = await this.#findLatest().catch(this.#explain);
    this.#members = entry?.genesis.epoch.members.length ?? null;
    if (await owner.raiseTo(featureVersionOf(entry?.genesis.epoch ?? {})))
      repairs.push({ file: owner.file.path, problem: rewriteReason(owner.condition), isRepaired: true });
    return entry;
  }

  async readGenesis(epoch: number): Promise<Genesis | null> {
    return (await this.#folderOf(epoch).readEntry())?.genesis ?? null;
  }

  async begin(entry: EpochEntry): Promise<void> {
    const { epoch } = entry.genesis;
    await this.#files.owner.raiseTo(featureVersionOf(epoch));
    await this.#folderOf(epoch.number).writeEntry(entry);
    this.#members = epoch.members.length;
  }

  openDisk(epoch: number): Promise<Disk> {
    const { mark, repairs } = this.#files;
    if (this.#markers.some(({ path }) => pathExists(path))) for (const file of this.#markers) file.holds(() => MARKER);
    const opening = this.#folderOf(epoch).openLog({
      segmentBytes: this.#options.logSegmentBytes,
      beforeWrite: () => this.storageIds.flush(),
      checkAgainstState: (records, directory) => mark.check(epoch, records, directory),
      onCut: (cut) => this.#options.onCut?.(cut),
      onRepair: (finding) => void repairs.push(finding),
    });
    return opening.catch(this.#explain);
  }

  async isCatchingUp(logEpoch: number): Promise<boolean> {
    return this.#folderOf(logEpoch).isCatchingUp;
  }

  markCatchingUp(logEpoch: number, isCatchingUp: boolean): Promise<void> {
    return this.#folderOf(logEpoch).markCatchingUp(isCatchingUp);
  }

  enteredAt(epoch: number, now: number): Promise<number> {
    return this.#folderOf(epoch).enteredAt(now);
  }

  readVote(epoch: number): Promise<Uint8Array | null> {
    return this.#folderOf(epoch).readVote().catch(this.#explain);
  }

  writeVote(epoch: number, vote: Uint8Array): Promise<void> {
    return this.#folderOf(epoch).writeVote(vote);
  }

  readFinalState(epoch: number, digest: string): Promise<Uint8Array | null> {
    return this.#folderOf(epoch).readFinalState(digest);
  }

  writeFinalState(epoch: number, digest: string, state: Uint8Array): Promise<void> {
    return this.#folderOf(epoch).writeFinalState(digest, state);
  }

  async retire(before: number, logEpoch?: number): Promise<void> {
    const isRetired = (epoch: number): boolean => epoch < before && epoch !== logEpoch;
    for (const [epoch, folder] of this.#folders) {
      if (!isRetired(epoch)) continue;
      this.#folders.delete(epoch);
      await folder.release();
    }
    await moveKeptEpochs(this.#directory, Math.min(before, logEpoch ?? before));
    for (const epoch of await numbersIn(this.#epochs))
      if (isRetired(epoch)) await removeEpoch(join(this.#epochs, String(epoch)), epoch === before - 1);
  }

  async *scrub(onFinding: OnFinding): AsyncGenerator<number, void> {
    const { owner, idFiles, mark, repairs } = this.#files;
    for (const finding of repairs.splice(0)) onFinding(finding);
    const parts = [owner.file, ...idFiles, mark.file, ...this.#markers, ...this.#folders.values()];
    for (const part of parts) yield* part.scrub(onFinding);
    if (this.#options.scrubOthers !== undefined) yield* this.#options.scrubOthers(onFinding);
  }

  /** @throws HS-2024 if the rest of the directory shows that the node has been in a later epoch than it finds. */
  async #findLatest(): Promise<EpochEntry | null> {
    // The latest epoch that other files mention; 0 if they mention none.
    const reached = Math.max(this.storageIds.seen.epoch, this.#files.mark.epoch);
    for (const epoch of (await numbersIn(this.#epochs)).reverse()) {
      if (epoch < reached) break;
      const entry = await this.#folderOf(epoch).readEntry();
      if (entry !== null) return entry;
    }
    if (reached === 0) return null;
    throw new HyperSyncError(
      codes.storageCorrupt,
      `The epoch directory ${join(this.#epochs, String(reached))} is missing or incomplete.`,
    );
  }

  #folderOf(epoch: number): EpochFolder {
    const folder = this.#folders.get(epoch) ?? new EpochFolder(join(this.#epochs, String(epoch)), epoch);
    this.#folders.set(epoch, folder);
    return folder;
  }

  async #markCheckpoint(epoch: number): Promise<void> {
    const records = this.#folders.get(epoch)?.records;
    if (records !== undefined) await this.#files.mark.set(epoch, records);
  }

  readonly #explain = (thrown: unknown): never => {
    throw withRecoverySteps(thrown, this.#directory, this.#members);
  };
}

/** Either of these files marks the directory of a custom state machine. If one is lost, a scrub restores it. */
function markersIn(directory: string): readonly [string, string] {
  return [join(directory, 'application'), join(directory, 'application.copy')];
}

/**
 * Checks that the data directory was written by the same kind of state machine (built-in or custom), and marks a new
 * one. The wrong kind would apply the log without an error, and its snapshot would then replace the log.
 *
 * @param isNew Whether no epoch has started in this directory yet.
 * @throws HS-2051 on a mismatch.
 */
export async function claimForMachine(
  directory: string,
  machine: StateMachine,
  { isNew }: { isNew: boolean },
): Promise<void> {
  const [marker, copy] = markersIn(directory);
  const [isMarked, isCustom] = [pathExists(marker) || pathExists(copy), !(machine instanceof KeyValue)];
  if (!isMarked && !isCustom) return;
  if (isCustom && (isMarked || isNew)) {
    if (!isMarked) await writeDurably(marker, MARKER);
    if (!pathExists(copy)) await writeDurably(copy, MARKER);
    return;
  }
  if (isMarked)
    throw new HyperSyncError(
      codes.dataDirectoryMismatch,
      `The data directory ${directory} belongs to an application with a custom state machine.`,
      {
        hint: 'Only that application can open it. After registerStateMachine(), it calls start(), or recover() if a majority is permanently lost. If the cluster uses the built-in store, and the application has failed to start here, move the directory away. The node then joins by itself.',
      },
    );
  throw new HyperSyncError(
    codes.dataDirectoryMismatch,
    `The data directory ${directory} belongs to the built-in key-value store, not to a custom state machine.`,
    {
      hint: `Do not register a state machine. To discard that cluster and its data instead, run hypersync wipe --force --forget-cluster for every member. Only if this application has served from the directory before, it has lost the file ${marker}: create it empty.`,
    },
  );
}

/**
 * Locks a data directory against other processes, until the returned function is called or the process exits.
 *
 * @throws HS-2026 if the directory is already locked.
 * @throws HS-2027 on an I/O error.
 */
export async function lockDataFolder(directory: string): Promise<() => void> {
  try {
    await nodeLogFiles.makeFolder(directory);
    const release = nodeLockFiles.acquire(join(directory, 'lock'), 'exclusive');
    if (release === null)
      throw new HyperSyncError(codes.storageLocked, `The data directory ${directory} is in use by another process.`);
    return release;
  } catch (thrown) {
    throw storageError(thrown, `Cannot open ${directory}`);
  }
}

/**
 * Marks all existing epochs so that they are moved instead of deleted when they are retired. The latest epoch also
 * keeps the checkpoints.
 *
 * @returns The directory to which they will be moved.
 * @throws HS-2027 on an I/O error.
 */
export async function keepEpochs(directory: string): Promise<string> {
  const epochs = join(directory, 'epochs');
  const numbers = await numbersIn(epochs);
  const latest = numbers.findLast((epoch) => pathExists(join(epochs, String(epoch), 'begin')));
  if (latest !== undefined) await keepState(directory, join(epochs, String(latest)));
  for (const epoch of numbers) await writeDurably(join(epochs, String(epoch), 'keep'), MARKER);
  return join(directory, RECOVERY_ARCHIVE);
}

/**
 * Moves the marked epochs older than `current` to `before-recovery`.
 *
 * @throws HS-2027 on an I/O error.
 */
export async function moveKeptEpochs(directory: string, current: number): Promise<void> {
  const [epochs, kept] = [join(directory, 'epochs'), join(directory, RECOVERY_ARCHIVE)];
  try {
    for (const epoch of await numbersIn(epochs)) {
      if (epoch >= current || !pathExists(join(epochs, String(epoch), 'keep'))) continue;
      await nodeLogFiles.makeFolder(kept);
      await rename(join(epochs, String(epoch)), join(kept, String(epoch)));
      await nodeLogFiles.syncFolder(kept);
    }
  } catch (thrown) {
    throw storageError(thrown, `Epoch ${current} has started, but the earlier epochs cannot be moved`);
  }
}

/**
 * Deletes an epoch's directory. The previous epoch keeps its recording, because a replay is most often wanted right
 * after a migration.
 */
async function removeEpoch(folder: string, isPrevious: boolean): Promise<void> {
  const keepsRecord = isPrevious && pathExists(join(folder, 'record'));
  // The genesis goes first, so that a log that is half deleted is never resumed.
  await rm(join(folder, 'begin'), { force: true });
  const names = keepsRecord ? (await readdir(folder)).filter((name) => name !== 'record') : ['.'];
  for (const name of names) await rm(join(folder, name), { recursive: true, force: true });
}

/** Returns the numbers among the names in a folder, in ascending order. */
export async function numbersIn(folder: string): Promise<number[]> {
  const names = await readdir(folder);
  return names
    .filter((name) => /^[1-9]\d{0,14}$/.test(name))
    .map(Number)
    .sort((a, b) => a - b);
}
