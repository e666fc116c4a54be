import { existsSync } from 'node:fs';
import { mkdir, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS, systemRandom, type Random } from '@hypersync/base';
import { BorderReader, BorderWriter, encodeEntries, readEntries, type NodeId } from '@hypersync/interface';
import { nodeLockFiles } from '@hypersync/store';
import { decodeBeginning, encodeBeginning, type Entrance } from '../epoch/epoch.ts';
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
import { durableLives, type Lives } from './storage-ids.ts';

const KEPT = 'before-recovery';

/** Hears where a write was cut off that a crash had torn. */
type OnCut = (cut: NonNullable<Recovery['cut']>) => void;

/**
 * A node's data folder:
 *
 *     node               whose it is
 *     application        that its state is of an application's own machine, not keys and values
 *     lives              which folder this is, and those of the other members in this epoch
 *     epochs/<k>/begin   how epoch k began here
 *     epochs/<k>/used    that there is such a log
 *     epochs/<k>/log/    what its mechanism keeps
 *     epochs/<k>/record/ what it was asked, for a replay; stays until the next epoch is over, too
 *     epochs/<k>/keep    that a recovery was about to replace it
 *     before-recovery/   epochs that a recovery has replaced; nothing reads or removes them
 *     audit/             the audit log
 *     lock               held by the node while it runs, and by a recovery
 *
 * Throws HS-2051 for a folder of another node.
 */
export async function durableStorage(
  directory: string,
  self: NodeId,
  { random = systemRandom, onCut = () => {} }: { readonly random?: Random; readonly onCut?: OnCut } = {},
): Promise<NodeStorage> {
  const epochs = join(directory, 'epochs');
  await mkdir(epochs, { recursive: true });
  await claim(join(directory, 'node'), self);
  const lives = await durableLives(join(directory, 'lives'), random);
  return {
    lives,
    async latest() {
      for (const epoch of (await numbersIn(epochs)).reverse()) {
        if (epoch < lives.epoch) break;
        const file = join(epochs, String(epoch), 'begin');
        const bytes = await readDurable(file, LIMITS.beginningBytes);
        if (bytes !== null) return decodeEntrance(bytes, file);
      }
      if (lives.epoch === 0) return null;
      // The others would know the folder by its name, and believe it.
      throw new HyperSyncError(codes.storageCorrupt, `${join(epochs, String(lives.epoch))} is gone.`);
    },
    async begin(entrance) {
      const folder = join(epochs, String(entrance.beginning.epoch.number));
      await writeDurably(join(folder, 'begin'), encodeEntrance(entrance));
    },
    openDisk: (epoch) => openLog(join(epochs, String(epoch)), lives, onCut),
    async retire(before) {
      await moveKeptEpochs(directory, before);
      for (const epoch of await numbersIn(epochs))
        if (epoch < before) await removeEpoch(join(epochs, String(epoch)), epoch === before - 1);
    },
  };
}

/**
 * A machine would go through the log of another one without a complaint, and its snapshot would take the log's place. `isNew`: no
 * epoch has begun in the folder. Throws HS-2051.
 */
export async function claimForMachine(directory: string, machine: StateMachine, isNew: boolean): Promise<void> {
  const mark = join(directory, 'application');
  const [isMarked, isOwn] = [(await readDurable(mark, 16)) !== null, !(machine instanceof KeyValue)];
  if (isMarked === isOwn) return;
  if (isMarked)
    throw new HyperSyncError(
      codes.dataDirectoryMismatch,
      `${directory} is of an application with a state machine of its own.`,
      {
        hint: 'Only that application can work with it: after registerStateMachine it calls start(), or recover() when the majority is gone for good.',
      },
    );
  if (isNew) return writeDurably(mark, Buffer.of(1));
  throw new HyperSyncError(
    codes.dataDirectoryMismatch,
    `${directory} holds keys and values, not the state of an application's machine.`,
    {
      hint: 'Register no state machine, or found a new cluster in empty folders.',
    },
  );
}

/** Keeps other programs out of a data folder until what it returns is called, or the process ends. Throws HS-2026, HS-2027. */
export async function lockDataFolder(directory: string): Promise<() => void> {
  try {
    await nodeLogFiles.makeFolder(directory);
    const release = nodeLockFiles.acquire(join(directory, 'lock'), 'exclusive');
    if (release === null) throw new HyperSyncError(codes.storageLocked, `Another process uses ${directory}.`);
    return release;
  } catch (thrown) {
    throw storageError(thrown, `Opening ${directory}`);
  }
}

/** The epochs that there are now will not be removed, whoever ends them. Returns where they go then. Throws HS-2027. */
export async function keepEpochs(directory: string): Promise<string> {
  const epochs = join(directory, 'epochs');
  for (const epoch of await numbersIn(epochs)) await writeDurably(join(epochs, String(epoch), 'keep'), Buffer.of(1));
  return join(directory, KEPT);
}

/** Of the epochs before one that has begun, those that are to be kept. Throws HS-2027. */
export async function moveKeptEpochs(directory: string, begun: number): Promise<void> {
  const [epochs, kept] = [join(directory, 'epochs'), join(directory, KEPT)];
  try {
    for (const epoch of await numbersIn(epochs)) {
      if (epoch >= begun || !existsSync(join(epochs, String(epoch), 'keep'))) continue;
      await nodeLogFiles.makeFolder(kept);
      await rename(join(epochs, String(epoch)), join(kept, String(epoch)));
      await nodeLogFiles.syncFolder(kept);
    }
  } catch (thrown) {
    throw storageError(thrown, `Epoch ${begun} has begun. Moving those before it`);
  }
}

/** Right after a migration is when somebody wants to replay how the epoch ended. */
async function removeEpoch(folder: string, isLast: boolean): Promise<void> {
  const keepsRecord = isLast && existsSync(join(folder, 'record'));
  const names = keepsRecord ? (await readdir(folder)).filter((name) => name !== 'record') : ['.'];
  for (const name of names) await rm(join(folder, name), { recursive: true, force: true });
}

/** A log that was there and is gone is no new one: the node would forget what it has promised. */
async function openLog(epoch: string, lives: Lives, onCut: OnCut): Promise<Disk> {
  const [mark, directory] = [join(epoch, 'used'), join(epoch, 'log')];
  const used = (await readDurable(mark, 16)) !== null;
  const hasLog = existsSync(directory) && (await readdir(directory)).some((name) => parseFileName(name) !== null);
  if (used && !hasLog) throw new HyperSyncError(codes.storageCorrupt, `${directory} is gone.`);
  const onRecovery = ({ cut }: Recovery): void => {
    if (cut !== null) onCut(cut);
  };
  const disk = await openDisk({ directory, onRecovery, beforeWrite: () => lives.flush() });
  if (!used) await writeDurably(mark, Buffer.of(1));
  return disk;
}

async function claim(file: string, self: NodeId): Promise<void> {
  const owner = await readDurable(file, 256);
  if (owner === null) return writeDurably(file, Buffer.from(self));
  if (Buffer.from(owner).toString() !== self)
    throw new HyperSyncError(
      codes.dataDirectoryMismatch,
      `${file} says that this is the data of ${Buffer.from(owner).toString()}, not of ${self}.`,
    );
}

async function numbersIn(folder: string): Promise<number[]> {
  const names = await readdir(folder);
  return names
    .filter((name) => /^[1-9]\d{0,14}$/.test(name))
    .map(Number)
    .sort((a, b) => a - b);
}

function encodeEntrance({ beginning, offer }: Entrance): Uint8Array {
  const writer = new BorderWriter(Number.MAX_SAFE_INTEGER, 64 * 1024);
  writer.bytes(encodeBeginning(beginning));
  writer.flag(offer !== null);
  if (offer !== null) encodeEntries(writer, offer);
  return writer.written();
}

function decodeEntrance(bytes: Uint8Array, source: string): Entrance {
  const reader = new BorderReader(bytes, true);
  const beginning = decodeBeginning(reader.bytes(), source);
  const offer = reader.flag() ? readEntries(reader) : null;
  reader.end();
  return { beginning, offer };
}
