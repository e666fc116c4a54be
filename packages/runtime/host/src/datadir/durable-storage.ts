import { existsSync } from 'node:fs';
import { mkdir, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS, systemRandom, type Random } from '@hypersync/base';
import { AbiReader, AbiWriter, encodeEntries, readEntries, type NodeId } from '@hypersync/interface';
import { nodeLockFiles } from '@hypersync/store';
import { DirectoryBlobs } from '../checkpoint/directory-blobs.ts';
import { decodeGenesis, encodeGenesis, type EpochEntry } from '../epoch/epoch.ts';
import { featureVersionOf } from '../epoch/features.ts';
import { KeyValue } from '../state/key-value.ts';
import type { StateMachine } from '../state/state-machine.ts';
import type { Disk } from '../storage/disk.ts';
import { readDurable, writeDurably } from '../storage/durable-file.ts';
import { nodeLogFiles } from '../storage/node-log-files.ts';
import { storageError } from '../storage/storage-error.ts';
import { parseFileName } from '../storage/wal/log-format.ts';
import { openDisk } from '../storage/wal/open-disk.ts';
import type { Recovery } from '../storage/wal/recover.ts';
import type { NodeStorage } from './node-storage.ts';
import { claimDirectory } from './owner-file.ts';
import { durableStorageIds, type StorageIds } from './storage-ids.ts';

const RECOVERY_ARCHIVE = 'before-recovery';

/** Called with the position at which a torn write was truncated from the log. */
type OnCut = (cut: NonNullable<Recovery['cut']>) => void;

/**
 * Opens a node's data directory, which has this layout:
 *
 * ```text
 * node                the node that owns the directory, and its feature version (see owner-file.ts)
 * application         marker: the state belongs to a custom state machine, not the built-in key-value store
 * lives               the storage IDs of this directory and of the other members (see storage-ids.ts)
 * epochs/<k>/begin    the genesis of epoch k and this member's state offer (see encodeEntry)
 * epochs/<k>/used     marker: the epoch's write-ahead log has been created
 * epochs/<k>/log/     the mechanism's write-ahead log and checkpoints (see storage/wal/log-format.ts)
 * epochs/<k>/record/  the mechanism's recorded inputs, for replay; kept until the next epoch has ended too
 * epochs/<k>/keep     marker: a recovery replaces this epoch, so it is moved instead of deleted
 * epochs/<k>/state/   the checkpoints at the time of that recovery (see keep-state.ts)
 * state/              the checkpoints of the application state (see checkpoint/directory-blobs.ts)
 * before-recovery/    epochs that a recovery has replaced; they are never read or deleted
 * audit/              the audit log
 * lock                held by a running node or by a recovery
 * ```
 *
 * `node`, `lives`, `begin` and the markers are durable files (see storage/durable-file.ts).
 *
 * @throws HS-2051 if the directory belongs to another node.
 * @throws HS-2025 if its feature version is too new.
 */
export async function durableStorage(
  directory: string,
  self: NodeId,
  { random = systemRandom, onCut = () => {} }: { readonly random?: Random; readonly onCut?: OnCut } = {},
): Promise<NodeStorage> {
  const epochs = join(directory, 'epochs');
  await mkdir(epochs, { recursive: true });
  const setFeatureVersion = await claimDirectory(join(directory, 'node'), self);
  const storageIds = await durableStorageIds(join(directory, 'lives'), random);
  return {
    storageIds,
    blobs: new DirectoryBlobs(join(directory, 'state')),
    async latest() {
      for (const epoch of (await numbersIn(epochs)).reverse()) {
        if (epoch < storageIds.epoch) break;
        const file = join(epochs, String(epoch), 'begin');
        const bytes = await readDurable(file, LIMITS.beginningBytes);
        if (bytes !== null) return decodeEntry(bytes, file);
      }
      if (storageIds.epoch === 0) return null;
      // The storage ID has survived, so peers would trust this node although it has lost the epoch's data.
      throw new HyperSyncError(
        codes.storageCorrupt,
        `The epoch directory ${join(epochs, String(storageIds.epoch))} is missing or incomplete.`,
      );
    },
    async begin(entry) {
      const folder = join(epochs, String(entry.genesis.epoch.number));
      await setFeatureVersion(featureVersionOf(entry.genesis.epoch));
      await writeDurably(join(folder, 'begin'), encodeEntry(entry));
    },
    openDisk: (epoch) => openLog(join(epochs, String(epoch)), storageIds, onCut),
    async retire(before) {
      await moveKeptEpochs(directory, before);
      for (const epoch of await numbersIn(epochs))
        if (epoch < before) await removeEpoch(join(epochs, String(epoch)), epoch === before - 1);
    },
  };
}

/**
 * Checks that the data directory was written by the same kind of state machine (built-in or custom), and marks a new
 * one. The wrong kind would apply the log without an error, and its snapshot would then replace the log.
 *
 * @param isNew Whether no epoch has started in this directory yet.
 * @throws HS-2051 on a mismatch.
 */
export async function claimForMachine(directory: string, machine: StateMachine, isNew: boolean): Promise<void> {
  const marker = join(directory, 'application');
  const [isMarked, isCustom] = [(await readDurable(marker, 16)) !== null, !(machine instanceof KeyValue)];
  if (isMarked === isCustom) return;
  if (isMarked)
    throw new HyperSyncError(
      codes.dataDirectoryMismatch,
      `The data directory ${directory} belongs to an application with a custom state machine.`,
      {
        hint: 'Only that application can open it. After registerStateMachine(), it calls start(), or recover() if a majority is permanently lost.',
      },
    );
  if (isNew) return writeDurably(marker, Buffer.of(1));
  throw new HyperSyncError(
    codes.dataDirectoryMismatch,
    `The data directory ${directory} belongs to the built-in key-value store, not to a custom state machine.`,
    {
      hint: 'Do not register a state machine, or bootstrap a new cluster with empty data directories.',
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
 * Marks all existing epochs so that they are moved instead of deleted when they are retired.
 *
 * @returns The directory to which they will be moved.
 * @throws HS-2027 on an I/O error.
 */
export async function keepEpochs(directory: string): Promise<string> {
  const epochs = join(directory, 'epochs');
  for (const epoch of await numbersIn(epochs)) await writeDurably(join(epochs, String(epoch), 'keep'), Buffer.of(1));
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
      if (epoch >= current || !existsSync(join(epochs, String(epoch), 'keep'))) continue;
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
async function removeEpoch(folder: string, isLast: boolean): Promise<void> {
  const keepsRecord = isLast && existsSync(join(folder, 'record'));
  const names = keepsRecord ? (await readdir(folder)).filter((name) => name !== 'record') : ['.'];
  for (const name of names) await rm(join(folder, name), { recursive: true, force: true });
}

/**
 * Opens an epoch's log. A log that existed and is now missing is an error: with an empty one, the node would forget its
 * votes.
 */
async function openLog(epoch: string, storageIds: StorageIds, onCut: OnCut): Promise<Disk> {
  const [marker, directory] = [join(epoch, 'used'), join(epoch, 'log')];
  const used = (await readDurable(marker, 16)) !== null;
  const hasLog = existsSync(directory) && (await readdir(directory)).some((name) => parseFileName(name) !== null);
  if (used && !hasLog)
    throw new HyperSyncError(codes.storageCorrupt, `The write-ahead log in ${directory} is missing.`);
  const onRecovery = ({ cut }: Recovery): void => {
    if (cut !== null) onCut(cut);
  };
  const disk = await openDisk({ directory, onRecovery, beforeWrite: () => storageIds.flush() });
  if (!used) await writeDurably(marker, Buffer.of(1));
  return disk;
}

async function numbersIn(folder: string): Promise<number[]> {
  const names = await readdir(folder);
  return names
    .filter((name) => /^[1-9]\d{0,14}$/.test(name))
    .map(Number)
    .sort((a, b) => a - b);
}

/** Encodes the `begin` file: the length-prefixed genesis, a flag, and the offered entries if the flag is set. */
function encodeEntry({ genesis, offer }: EpochEntry): Uint8Array {
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, 64 * 1024);
  writer.bytes(encodeGenesis(genesis));
  writer.flag(offer !== null);
  if (offer !== null) encodeEntries(writer, offer);
  return writer.written();
}

function decodeEntry(bytes: Uint8Array, source: string): EpochEntry {
  const reader = new AbiReader(bytes, true);
  const genesis = decodeGenesis(reader.bytes(), source);
  const offer = reader.flag() ? readEntries(reader) : null;
  reader.end();
  return { genesis, offer };
}
