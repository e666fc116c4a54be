import { codes, errorFrom, formatSize, isHyperSyncError } from '@hypersync/base';
import { clip } from '@hypersync/base/shape';
import { readBackupStatus, type BackupStatus } from '@hypersync/server/configuration';
import { timeoutFlag, type Context } from '../../context.ts';
import { remoteOf, type NodeFlags } from '../../remote/endpoints.ts';
import { plain } from '../../report.ts';
import { expiredAmong, inOrder, nameOf, type Backup } from './backup.ts';
import { readServiceVariables } from './credentials.ts';
import { needsRenewal, saveDataKeys } from './data-keys.ts';
import { lockHome, statusUnder, writeStatus } from './home.ts';
import { authorityOf, requireBackupPaths } from './local-member.ts';
import { openDestination } from './open-destination.ts';
import type { BackupPaths } from './paths.ts';
import { removeBackups } from './removal.ts';
import { isDue, readSettings } from './settings.ts';
import { awaitSeries } from './source.ts';
import { takeBackup } from './take.ts';

export interface RunFlags extends NodeFlags {
  readonly ifDue?: boolean;
  readonly wait?: string;
}

interface Outcome {
  /** Null if none was due. */
  readonly backup: Backup | null;
  readonly content: string;
  readonly deleted: readonly Backup[];
}

const NOT_DUE: Outcome = { backup: null, content: '', deleted: [] };

/** Takes a backup, deletes those that retention no longer keeps, and records the outcome. */
export async function runBackup(context: Context, flags: RunFlags): Promise<number> {
  const waitSeconds = timeoutFlag(flags.wait ?? '5s', '--wait', { least: 0 }) / 1000;
  const paths = requireBackupPaths(context, flags);
  using _ = await lockHome(context, paths);
  const outcome = await attempt(context, flags, paths, waitSeconds).catch(async (thrown: unknown) => {
    await recordFailure(context, paths, thrown);
    throw thrown;
  });

  const destination = readSettings(paths).target.location;
  const backup = outcome.backup && { name: nameOf(outcome.backup), ...outcome.backup };
  const deleted = outcome.deleted.map(nameOf);
  context.report.result(
    { schemaVersion: 1, kind: 'backup-run', destination, backup, deleted },
    outcomeText(outcome, destination),
  );
  return 0;
}

/**
 * Adds the variables of the backup service. A member backs up only its own node, because the lock guards only its own
 * series.
 */
function asService(context: Context): Context {
  const { environment } = context;
  const variables = readServiceVariables(context);
  // The libraries of the clouds read the address of a metadata service from the process.
  for (const [name, value] of Object.entries(variables))
    if (environment.env === process.env) process.env[name] ??= value;
  const env = { ...variables, ...environment.env, HYPERSYNC_API: undefined };
  return { ...context, environment: { ...environment, env } };
}

async function attempt(given: Context, flags: RunFlags, paths: BackupPaths, waitSeconds: number): Promise<Outcome> {
  const context = asService(given);
  const { clock } = context.environment;
  const settings = readSettings(paths);
  if (flags.ifDue === true && settings.intervalSeconds === null) return NOT_DUE;
  const status = statusUnder(settings, readBackupStatus(paths.status));
  const canWait = (lastAt: number | undefined): boolean =>
    flags.ifDue === true && lastAt !== undefined && !isDue(settings, lastAt, clock.now());

  const remote = remoteOf(context, flags);
  const isFresh = canWait(status.last?.at);
  const request = { authority: authorityOf(context, flags), waitSeconds: isFresh ? 0 : waitSeconds, mustBeReady: true };
  const series = await awaitSeries(context, remote, request).catch((thrown: unknown) => {
    // A node that is down between two backups has not failed one.
    if (isFresh && isHyperSyncError(thrown)) return null;
    throw thrown;
  });
  if (series === null) return NOT_DUE;
  const destination = await openDestination(context, settings.target, paths);
  const isStored = async (): Promise<boolean> => {
    try {
      return (await destination.list(series)).some(({ at }) => canWait(Date.parse(at)));
    } catch (thrown) {
      if (settings.target.kind !== 'bucket' || !isHyperSyncError(thrown)) throw thrown;
      // A failure is reported until the next backup, which would be long after a short outage has ended.
      context.report.warn(`The last backup could not be looked up. ${thrown.message}`);
      return true;
    }
  };
  /** Saves the data keys if the last backup needs them, or an erasure has not reached their file. */
  const secureKeys = async (last: NonNullable<BackupStatus['last']>): Promise<void> => {
    if (!last.lacksDataKeys && !(await needsRenewal(context, flags, settings, series))) return;
    await saveDataKeys(context, flags, settings, series, paths);
    await writeStatus(paths, { ...status, last: { ...last, lacksDataKeys: false }, failure: null });
  };
  if (isFresh && status.last?.cluster === series.cluster && (await isStored())) {
    // The volume is back. Any other failure stands until a backup succeeds.
    if (status.failure?.code === codes.backupFolderMissing) await writeStatus(paths, { ...status, failure: null });
    await secureKeys(status.last);
    return NOT_DUE;
  }
  // The backups of an earlier cluster on this host say nothing about this one.
  if (status.last !== null && status.last.cluster !== series.cluster)
    await writeStatus(paths, { ...status, last: null });

  const recordStored = async (at: number, lacksDataKeys: boolean): Promise<void> => {
    const last = { at, cluster: series.cluster, lacksDataKeys };
    await writeStatus(paths, { ...status, last, failure: null });
    await secureKeys(last);
  };
  const earlier = inOrder(await destination.list(series));
  const storedAt = earlier.map(({ at }) => Date.parse(at)).at(-1);
  // Otherwise a status that cannot be written would have every run take a backup, and rotate the older ones away.
  if (storedAt !== undefined && canWait(storedAt)) {
    await recordStored(storedAt, status.last?.lacksDataKeys ?? false);
    return NOT_DUE;
  }

  const number = (earlier.at(-1)?.number ?? 0) + 1;
  const taken = await takeBackup(context, remote, destination, { ...series, number });
  const { backup, content, needsDataKeys, displaced } = taken;
  // The keys are saved after the values, so that they cover all of them. A failure keeps the older backups.
  await recordStored(Date.parse(backup.at), needsDataKeys).catch((thrown: unknown) => {
    context.report.note(`Backup ${nameOf(backup)} was saved and verified.`);
    throw thrown;
  });

  const remaining = earlier.filter((one) => !displaced.some((gone) => gone.number === one.number));
  const expired = expiredAmong([...remaining, backup], settings.keep);
  const { deleted, refusals } = await removeBackups(context, destination, expired).catch((thrown: unknown) => {
    context.report.note(`Backup ${nameOf(backup)} was saved and verified, but the expired ones could not be deleted.`);
    throw thrown;
  });
  if (refusals.length > 0)
    context.report.note(
      `A lock still protects ${refusals.length} of the expired backups. The first run after its end deletes them.`,
    );
  return { backup, content, deleted: [...displaced, ...deleted] };
}

async function recordFailure({ report }: Context, paths: BackupPaths, thrown: unknown): Promise<void> {
  const { code, message } = errorFrom(thrown);
  try {
    const status = readBackupStatus(paths.status) ?? statusUnder(readSettings(paths), null);
    await writeStatus(paths, { ...status, failure: { code, message: clip(message) } });
  } catch (second) {
    report.note(plain(`The failure could not be recorded. ${errorFrom(second).message}`));
  }
}

function outcomeText({ backup, content, deleted }: Outcome, destination: string): string {
  if (backup === null) return '';
  return [
    `Backup ${nameOf(backup)} was saved in ${plain(destination)} and verified: ${content}, ${formatSize(backup.bytes)}.`,
    ...deleted.map((one) => `Backup ${nameOf(one)} was deleted.`),
  ].join('\n');
}
