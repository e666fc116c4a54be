/** @file An updater's durable record, `<root>/updaters/<hash>.json`, and the lock that it holds while it runs. */
import { codes, HyperSyncError, LIMITS, sha256Hex, toUtf8 } from '@hypersync/base';
import { isJobStatus, shape, type JobStatus } from '@hypersync/base/updater';
import { fileMetadataStore, namesIn, nodeLockFiles } from '@hypersync/store';
import type { InstallationContext } from '../context.ts';
import { isChoice, type Choice } from '../releases/choice.ts';

/** An updater's work on one upgrade. */
export interface Job extends JobStatus {
  readonly release: number;
  /** Set if the upgrade changes the tier. */
  readonly tier?: string | undefined;
  readonly timeoutSeconds: number;
  /** Whether `generation` was written for this upgrade, and so is removed if the host does not keep it. */
  readonly isOwnGeneration: boolean;
  /** The node's generation if it has the contents of `generation`, so that the node needs no restart. */
  readonly equivalent?: number | undefined;
  /** The channel or pin to save with the release, and the one to restore with a rollback. */
  readonly choice: Choice | null;
  readonly previousChoice: Choice | null;
}

/** The absolute paths by which an updater knows its node. */
export interface NodePaths {
  readonly nodeFile: string;
  readonly dataDir: string;
}

interface Entry extends NodePaths {
  readonly job: Job | null;
}

const hasJobFields = shape.record<Omit<Job, keyof JobStatus>>({
  release: shape.count,
  tier: shape.optional(shape.text),
  timeoutSeconds: shape.count,
  isOwnGeneration: shape.flag,
  equivalent: shape.optional(shape.count),
  choice: shape.nullable(isChoice),
  previousChoice: shape.nullable(isChoice),
});
const isPath = shape.textUpTo(4096);
const isEntry = shape.record<Entry>({
  nodeFile: isPath,
  dataDir: isPath,
  job: shape.nullable((value): value is Job => isJobStatus(value) && hasJobFields(value)),
});

const folderOf = ({ store }: InstallationContext): string => `${store.root}/updaters`;

/** An updater's open journal. Disposing of it releases the updater's lock. */
export interface Journal extends Disposable {
  /** The job that was stored at the start; null if there was none or the file was damaged. */
  readonly job: Job | null;
  save(job: Job | null): Promise<void>;
}

/**
 * Opens and locks the journal of a node's updater.
 * @throws HS-1650 if another updater serves this node.
 */
export async function openJournal(context: InstallationContext, node: NodePaths): Promise<Journal> {
  const { fs, locks = nodeLockFiles } = context.environment;
  const folder = folderOf(context);
  const name = sha256Hex(toUtf8(node.dataDir)).slice(0, 16);
  const files = fileMetadataStore(folder, fs);
  const save = async (job: Job | null): Promise<void> => {
    try {
      await files.write(`${name}.json`, shape.encode({ schemaVersion: 1, kind: 'updater-journal', ...node, job }));
    } catch (thrown) {
      // If the end of a job cannot be saved, the old entry is removed. It would otherwise make `prune` refuse to free
      // the full disk.
      if (job?.isEnded === true) await files.remove(`${name}.json`);
      throw thrown;
    }
  };
  if (fs.stat(`${folder}/${name}.json`) === null) await save(null);
  const release = locks.acquire(`${folder}/${name}.lock`, 'exclusive');
  if (release === null)
    throw new HyperSyncError(codes.updaterRunning, `The node in ${node.dataDir} already has an updater.`);
  return { job: readEntry(context, name)?.job ?? null, save, [Symbol.dispose]: release };
}

/**
 * Refuses a change by hand while a running updater is in the middle of an upgrade. A stopped updater blocks nothing,
 * so that an operator can always repair a host.
 * @throws HS-1651.
 */
export function refuseDuringUpgrade(context: InstallationContext): void {
  const upgrading = upgradingUpdater(context);
  if (upgrading === null) return;
  throw new HyperSyncError(
    codes.installationUpgrading,
    `The updater of the node in ${upgrading.dataDir} is taking part in an upgrade to release ${upgrading.release}.`,
  );
}

/** Finds a running updater of the installation that is in the middle of an upgrade. */
export function upgradingUpdater(
  context: InstallationContext,
): { readonly dataDir: string; readonly release: number } | null {
  const { fs, locks = nodeLockFiles } = context.environment;
  const folder = folderOf(context);
  for (const file of namesIn(fs, folder)) {
    const name = /^([0-9a-f]{16})\.lock$/.exec(file)?.[1];
    const entry = name === undefined ? null : readEntry(context, name);
    if (entry?.job?.isEnded !== false) continue;
    const release = locks.acquire(`${folder}/${file}`, 'shared');
    release?.();
    if (release === null) return { dataDir: entry.dataDir, release: entry.job.release };
  }
  return null;
}

/** Lists the generations between which an unfinished upgrade moves a node, even if its updater is stopped. */
export function generationsOfUpgrades(context: InstallationContext): readonly number[] {
  return namesIn(context.environment.fs, folderOf(context)).flatMap((file) => {
    const name = /^([0-9a-f]{16})\.json$/.exec(file)?.[1];
    const job = name === undefined ? null : readEntry(context, name)?.job;
    return job?.isEnded === false ? [job.generation, job.previous, job.equivalent].flatMap((id) => id ?? []) : [];
  });
}

/** Returns null if the updater's record is missing, too large or damaged. */
function readEntry(context: InstallationContext, name: string): Entry | null {
  const { fs } = context.environment;
  const path = `${folderOf(context)}/${name}.json`;
  const size = fs.stat(path)?.size ?? Infinity;
  return size > LIMITS.upgradeMessageBytes ? null : shape.decode(fs.readFile(path, size), isEntry);
}
