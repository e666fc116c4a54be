/** @file Opens a member's write-ahead log, and prepares it if the member is a new writer in a lineage. */
import { writerId, type Descriptor, type DurableImage, type NodeId, type Writer } from '@hypersync/interface';
import { SALVAGE_KEYS } from '@hypersync/interface/lost-writes';
import type { Disk, IntactRecords } from '@hypersync/storage';
import type { Epoch, Genesis } from '../epoch/epoch.ts';
import { periodsSince } from '../epoch/epoch-history.ts';
import { hasForked, isContinuable, lineageOf, logEpochOf } from '../epoch/lineage.ts';
import { writeImage } from '../epoch/state-import.ts';
import type { NodeStorage } from './node-storage.ts';

interface LogOwner {
  readonly self: NodeId;
  readonly joins: boolean;
  readonly storage: NodeStorage;
  readonly plugin: (mechanism: string) => { readonly descriptor: Descriptor };
}

/**
 * Opens the log that a member uses in an epoch. If the log is empty, and the peers may already have writes:
 *
 * 1. The member is marked as catching up, so that it still knows after a restart with part of the state.
 * 2. If it was readmitted because its former log was damaged, the new log starts with what was intact of that one.
 *
 * The records before the damage are a state that the member once had, so the mechanism merges it like that of a member
 * that has been away. The lost records do no harm, because their writer is retired and its counters are never used
 * again. The intact records after the damage are no such state. The mechanism gets their changes as a list, and repeats
 * the writes that nobody has (see `Salvage` in the consensus kit).
 *
 * @param open Opens the log as it is.
 */
export async function openMemberLog(genesis: Genesis, owner: LogOwner, open: () => Promise<Disk>): Promise<Disk> {
  const disk = await open();
  if (disk.records !== 0 || !followsOthers(genesis, owner)) return disk;
  try {
    await owner.storage.markCatchingUp?.(logEpochOf(genesis, owner.self), true);
    const former = await readFormerLog(genesis, owner);
    const image = former && imageOf(former, salvages(genesis.epoch, owner));
    if (image !== null && image.size > 0) await writeImage(disk, image);
  } finally {
    await disk.close();
  }
  return open();
}

/**
 * Whether the peers may already have writes when the member starts. A founder that joins has received the first epoch
 * from its peers, so they have been running without it.
 */
function followsOthers(genesis: Genesis, { joins, plugin }: LogOwner): boolean {
  const { epoch, transferred } = genesis;
  if (transferred.kind === 'continued') return true;
  return joins && epoch.number === 1 && isContinuable({ genesis, descriptor: plugin(epoch.mechanism).descriptor });
}

/** Whether the mechanism gets the list of changes after the damage. */
function salvages({ mechanism }: Epoch, { plugin }: LogOwner): boolean {
  return plugin(mechanism).descriptor.capabilities.continues?.salvages === true;
}

/**
 * Builds the first contents of the new log. A list of changes that the former log had received is dropped, because the
 * damage may hide that those writes were already repeated.
 */
function imageOf({ image, later }: IntactRecords, listsLater: boolean): DurableImage {
  const { from, put, deleted } = SALVAGE_KEYS;
  const records = new Map(image.entries().filter(([key]) => !key.startsWith(from)));
  if (!listsLater) return records;
  for (const [key, value] of later)
    if (!key.startsWith(from)) records.set((value === null ? deleted : put) + key, value ?? new Uint8Array());
  return records;
}

/**
 * Returns the intact part of the log that the member has set aside, or null if there is none or it is unsafe to use.
 */
async function readFormerLog(genesis: Genesis, { self, storage }: LogOwner): Promise<IntactRecords | null> {
  const { epoch, transferred } = genesis;
  const writer = replacedWriterOf(genesis, self);
  if (writer === undefined || transferred.kind !== 'continued') return null;
  const log = await storage.readSetAside?.(writer.since);
  if (log == null || (log.clusterId ?? epoch.clusterId) !== epoch.clusterId) return null;
  // An old copy of the directory may have reused counters that the peers know for other writes.
  const mark = transferred.marks[writerId(transferred.lineage, writer)];
  return mark !== undefined && log.history !== null && hasForked(mark, log.history) ? null : log;
}

/**
 * Returns the writer that a readmission has replaced with the member's current one. A member that was removed and added
 * again has none, because the others may have concluded in between that no more of its writes can arrive.
 */
function replacedWriterOf(genesis: Genesis, self: NodeId): Writer | undefined {
  const before = logEpochOf(genesis, self) - 1;
  const [period] = periodsSince(genesis, before);
  if (period === undefined || period.firstEpoch > before || !period.members.some(({ id }) => id === self)) return;
  return lineageOf(genesis).writers.findLast(({ node, isRetired }) => node === self && isRetired);
}
