/**
 * @file Moves a damaged consensus log out of the way, so that its member can rejoin with a new storage ID, and later
 * reads the intact part of that log.
 */
import { readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { pathExists } from '@hypersync/base/platform';
import type { NodeId } from '@hypersync/interface';
import { nodeLogFiles, readIntactRecords, storageError } from '@hypersync/storage';
import type { Epoch } from '../epoch/epoch.ts';
import { hasIdentity } from '../epoch/old-rules.ts';
import type { RememberedCluster } from './cluster-file.ts';
import { durableStorage, numbersIn, readStoredEpoch } from './durable-storage.ts';
import { readExclusion } from './exclusion-file.ts';
import { keepState, linkOrCopy } from './keep-state.ts';
import type { NodeStorage, SetAsideLog } from './node-storage.ts';
import { OwnerFile } from './owner-file.ts';
import { isLogLost } from './recovery-steps.ts';
import { readIds, type StoredIds } from './storage-ids.ts';

const ARCHIVE = 'set-aside';
/** The files are gathered under this name, so that a node that crashes meanwhile finishes the move. */
const UNFINISHED = 'unfinished';
/** A running node gathers its copies under this name. If it crashes meanwhile, it still has the originals. */
const COPYING = 'copying';
/** The checkpoints stay, because they hold no votes and shorten the transfer. */
const MOVED = ['epochs', 'checkpointed', 'lives', 'lives.copy'];

/**
 * Whether other members could readmit the owner of a damaged directory, as far as the readable files and the node's
 * configuration show.
 */
export async function canRejoin(
  dataDir: string,
  self: NodeId,
  known: { readonly remembered: RememberedCluster | null; readonly hasPeers: boolean },
): Promise<boolean> {
  if ((await readExclusion(dataDir)) !== null) return false;
  const [stored] = await Promise.allSettled([readStoredEpoch(dataDir, self)]);
  const epoch = stored.status === 'fulfilled' ? stored.value : null;
  if (epoch !== null) return canReadmit(epoch);
  if (known.remembered !== null) return known.remembered.clusterId !== null && known.remembered.members.length > 1;
  return known.hasPeers && hasIdentity(await OwnerFile.open(join(dataDir, 'node'), self));
}

/** Whether the other members of an epoch could readmit a member that has lost its log. */
export function canReadmit(epoch: Epoch): boolean {
  return hasIdentity(epoch) && epoch.members.length > 1;
}

/** Whether a crash has interrupted `setAside`, which must then be called again. */
export function isBeingSetAside(dataDir: string): boolean {
  return pathExists(join(dataDir, ARCHIVE, UNFINISHED));
}

/**
 * Moves the epochs to a new directory, and returns its path. The node is left with a new storage ID and the knowledge
 * that it has lost data, so it founds no cluster.
 *
 * @throws HS-2027 on an I/O error.
 */
export async function setAside(dataDir: string, self: NodeId): Promise<string> {
  const archive = join(dataDir, ARCHIVE);
  const unfinished = join(archive, UNFINISHED);
  try {
    await nodeLogFiles.makeFolder(unfinished);
    for (const name of MOVED) {
      const isPending = pathExists(join(dataDir, name)) && !pathExists(join(unfinished, name));
      if (isPending) await rename(join(dataDir, name), join(unfinished, name));
    }
    await keepState(dataDir, unfinished);
    await nodeLogFiles.syncFolder(unfinished);

    const { storageIds } = await durableStorage(dataDir, self);
    storageIds.setIdentity({ ...storageIds.identity, lostIn: await lastEpochIn(join(unfinished, 'epochs')) });
    await storageIds.flush();

    return await giveNextNumber(archive, unfinished);
  } catch (thrown) {
    throw storageError(thrown, `Cannot move the damaged files to ${archive}`);
  }
}

/**
 * Adds the methods for logs that are set aside to a node's storage.
 *
 * @param onSetAside Called with the damage that the running node has found, and the directory that keeps the log.
 */
export function withSetAside(
  storage: NodeStorage,
  { dataDir, self }: { readonly dataDir: string; readonly self: NodeId },
  onSetAside: (problem: string, directory: string) => void,
): NodeStorage {
  const damage = new Map<number, string>();
  return {
    ...storage,
    openDisk(epoch) {
      damage.delete(epoch);
      return storage.openDisk(epoch).catch((thrown: unknown) => {
        if (isLogLost(thrown)) damage.set(epoch, thrown.message);
        throw thrown;
      });
    },
    readSetAside: (logEpoch) => readSetAside(dataDir, self, logEpoch),
    async setAsideIfDamaged(logEpoch) {
      const problem = damage.get(logEpoch);
      if (problem === undefined) return false;
      await storage.storageIds.flush();
      onSetAside(problem, await copyAside(dataDir));
      return true;
    },
  };
}

/**
 * Keeps the files that {@link setAside} moves, while the node goes on using its directory. The originals are deleted
 * with their epoch. A node that restarts before that finds the damage again.
 */
async function copyAside(dataDir: string): Promise<string> {
  const archive = join(dataDir, ARCHIVE);
  const copying = join(archive, COPYING);
  try {
    await rm(copying, { recursive: true, force: true });
    await linkTree(dataDir, copying, MOVED);
    await keepState(dataDir, copying);
    return await giveNextNumber(archive, copying);
  } catch (thrown) {
    throw storageError(thrown, `Cannot copy the damaged files to ${archive}`);
  }
}

async function linkTree(from: string, to: string, only?: readonly string[]): Promise<void> {
  await nodeLogFiles.makeFolder(to);
  for (const entry of await readdir(from, { withFileTypes: true })) {
    if (only?.includes(entry.name) === false) continue;
    await (entry.isDirectory() ? linkTree : linkOrCopy)(join(from, entry.name), join(to, entry.name));
  }
  await nodeLogFiles.syncFolder(to);
}

async function giveNextNumber(archive: string, folder: string): Promise<string> {
  const kept = join(archive, String(((await numbersIn(archive)).at(-1) ?? 0) + 1));
  await rename(folder, kept);
  await nodeLogFiles.syncFolder(archive);
  return kept;
}

/**
 * Reads the log of an epoch among the files that were last set aside, without changing them. Returns null if they have
 * no such log.
 *
 * @throws HS-2027 on an I/O error.
 */
async function readSetAside(dataDir: string, self: NodeId, logEpoch: number): Promise<SetAsideLog | null> {
  const archive = join(dataDir, ARCHIVE);
  if (!pathExists(archive)) return null;
  const kept = join(archive, String((await numbersIn(archive)).at(-1)));
  const directory = join(kept, 'epochs', String(logEpoch), 'log');
  if (!pathExists(directory)) return null;

  const copies = [await readIds(join(kept, 'lives')), await readIds(join(kept, 'lives.copy'))];
  const ids = copies.find((copy) => copy.kind === 'intact')?.content;
  // The damage may be in the genesis.
  const [stored] = await Promise.allSettled([readStoredEpoch(kept, self)]);
  const epoch = stored.status === 'fulfilled' ? stored.value : null;
  return { ...(await readIntactRecords(directory)), ...originOf(logEpoch, ids, epoch) };
}

/** Returns what the storage IDs and the latest epoch of a directory tell about one of its logs. */
export function originOf(
  log: number,
  ids: StoredIds | undefined,
  epoch: Epoch | null,
): Omit<SetAsideLog, 'image' | 'later'> {
  const { startsLog, firstStart: first = 1, starts = [], clusterId = null } = ids ?? {};
  return { clusterId: epoch?.clusterId ?? clusterId, history: startsLog === log ? { log, first, starts } : null };
}

/**
 * Returns the last epoch that has a genesis. A folder without a genesis may belong to an epoch that was only prepared.
 */
async function lastEpochIn(epochs: string): Promise<number> {
  return (await numbersIn(epochs)).findLast((epoch) => pathExists(join(epochs, String(epoch), 'begin'))) ?? 1;
}
