/** @file The commands that read or delete stored backups. */
import { existsSync } from 'node:fs';
import { codes, formatSize, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { fallbackIf } from '@hypersync/base/system-error';
import { isStoreLocation } from '@hypersync/object-store';
import { readBackupStatus } from '@hypersync/server/configuration';
import { usageError, type Context } from '../../context.ts';
import { ownNode, remoteOf, type NodeFlags } from '../../remote/endpoints.ts';
import { plain, table } from '../../report.ts';
import { snapshot, type SnapshotFlags } from '../snapshot.ts';
import { choose, inOrder, named, nameOf, newerOfOthers, type Backup } from './backup.ts';
import { restoreDataKeys, type KeySourceFlags } from './data-keys.ts';
import type { Destination } from './destination.ts';
import { lockHome, writeStatus } from './home.ts';
import { authorityOf, requireBackupPaths } from './local-member.ts';
import { findLastGood } from './make-room.ts';
import { openDestination } from './open-destination.ts';
import { findBackupPaths, type BackupPaths } from './paths.ts';
import { removeBackups } from './removal.ts';
import { readSettings, targetOf, type BucketFlags } from './settings.ts';
import { awaitSeries } from './source.ts';

export interface SourceFlags extends NodeFlags, BucketFlags {
  readonly from?: string;
}

export interface RestoreFlags extends SourceFlags, SnapshotFlags, KeySourceFlags {}

export interface DeleteFlags extends SourceFlags {
  readonly force?: boolean;
}

interface Chosen {
  readonly source: Destination;
  readonly backups: readonly Backup[];
  readonly backup: Backup;
}

/** How long `latest` waits for a new cluster to get its ID. */
const FOUNDING_SECONDS = 10;

/** Lists the backups of every cluster and member at a destination. */
export async function listBackups(context: Context, flags: SourceFlags): Promise<number> {
  const { report } = context;
  const source = await openSource(context, flags);
  const backups = inOrder(await source.list()).map((backup) => ({ name: nameOf(backup), ...backup }));
  const head = ['backup', 'taken', 'keys', 'size'].map(report.style.bold);
  const rows = backups.map(({ name, at, entries, bytes }) => [name, at, String(entries), formatSize(bytes)]);
  report.result(
    { schemaVersion: 1, kind: 'backup-list', destination: source.location, backups },
    backups.length === 0 ? `${plain(source.location)} has no backups.` : table([head, ...rows]),
  );
  return 0;
}

/** Passes a stored backup to `snapshot verify` or `snapshot restore`. */
export async function useBackup(
  context: Context,
  flags: RestoreFlags,
  action: 'verify' | 'restore',
  name: string,
): Promise<number> {
  const source = await openSource(context, flags);
  const backups = await source.list();
  const ownCluster = name === 'latest' ? await askCluster(context, flags) : null;
  const backup = choose(backups, { name, ownCluster, location: source.location });
  if (action === 'restore' && name !== 'latest' && flags.force !== true)
    await refuseOutdated(context, flags, source, backups, backup);
  return useStored(context, flags, action, { source, backups, backup });
}

/** Verifies or restores one of the backups at a source. If it is damaged, the error names an intact one. */
export async function useStored(
  context: Context,
  flags: RestoreFlags,
  action: 'verify' | 'restore',
  { source, backups, backup }: Chosen,
): Promise<number> {
  const stored = {
    name: nameOf(backup),
    restoreDataKeys: () => restoreDataKeys(context, flags, source.location, backup),
  };
  context.report.note(plain(`Reading backup ${nameOf(backup)} from ${source.location}.`));
  try {
    return await source.withFile(backup, (file) => snapshot(context, flags, action, file, stored));
  } catch (cause) {
    if (!isHyperSyncError(cause) || cause.code !== codes.snapshotCorrupt) throw cause;
    const others = backups.filter((other) => other !== backup && other.cluster === backup.cluster);
    const intact = await findLastGood(context, source, others);
    if (intact === null) throw cause;
    const hint = `Name another backup. The newest intact one of that cluster is ${nameOf(intact)}, from ${intact.at}.`;
    throw new HyperSyncError(cause.code, cause.message, { hint, details: cause.details, cause });
  }
}

/**
 * A rebuilt cluster gets a new ID, so a name that was right for the first disaster is outdated at the second.
 * @throws HS-2947 if a third cluster has later backups, in the source or at this member's own destination.
 */
async function refuseOutdated(
  context: Context,
  flags: RestoreFlags,
  source: Destination,
  backups: readonly Backup[],
  chosen: Backup,
): Promise<void> {
  const paths = flags.from === undefined ? null : findBackupPaths(context, flags);
  const own = paths !== null && existsSync(paths.settings) ? await listOwn(context, paths, source) : null;
  const all = [...backups, ...(own?.backups ?? [])];
  if (newerOfOthers(all, chosen).length === 0) return;
  // A client without the REST API cannot rule out any of the clusters.
  const target = await askCluster(context, flags).catch(fallbackIf(isHyperSyncError, null));
  refuseSuperseded(all, chosen, target, (newer) => (backups.includes(newer) ? source : own!).location);
}

/** @throws HS-2947 if a cluster other than the chosen backup's and the target has later backups. */
export function refuseSuperseded(
  backups: readonly Backup[],
  chosen: Backup,
  target: string | null,
  placeOf: (newer: Backup) => string,
): void {
  const latest = newerOfOthers(backups, chosen).findLast(({ cluster }) => cluster !== target);
  if (latest === undefined || chosen.cluster === target) return;
  throw new HyperSyncError(
    codes.restoreNeedsConsent,
    `${placeOf(latest)} has the newer backup ${nameOf(latest)}, from ${latest.at}, of a cluster that may have replaced that of backup ${nameOf(chosen)}. Nothing was restored.`,
    {
      hint: 'Name the newer backup, or take the newest with latest --new-cluster. If it is of an unrelated cluster, pass --force.',
    },
  );
}

/** Lists the destination of this member's schedule, unless that is the source or cannot be read. */
async function listOwn(
  context: Context,
  paths: BackupPaths,
  source: Destination,
): Promise<{ readonly location: string; readonly backups: readonly Backup[] } | null> {
  try {
    const destination = await openDestination(context, readSettings(paths).target, paths);
    const { location } = destination;
    return location === source.location ? null : { location, backups: await destination.list() };
  } catch (thrown) {
    // That destination may have been lost together with the cluster.
    if (!isHyperSyncError(thrown)) throw thrown;
    context.report.note(plain(`The destination of the schedule was not searched for newer backups. ${thrown.message}`));
    return null;
  }
}

/** Deletes every backup that the names cover. Without `--force`, each cluster keeps an intact backup with keys. */
export async function deleteBackups(context: Context, flags: DeleteFlags, names: readonly string[]): Promise<number> {
  if (names.includes('latest') || names.includes(''))
    throw usageError('Name the backups to delete as CLUSTER/MEMBER/NUMBER, CLUSTER/MEMBER or CLUSTER.');
  using _ = flags.from === undefined ? await lockHome(context, requireBackupPaths(context, flags)) : null;
  const source = await openSource(context, flags);
  const { location } = source;
  const backups = inOrder(await source.list());
  const doomed = new Set(
    names.flatMap((name) => {
      const found = named(backups, { name, ownCluster: null, location });
      if (found.length === 0) throw new HyperSyncError(codes.noSuchBackup, `${location} has no backup ${name}.`);
      return found;
    }),
  );

  const guarded = flags.force === true ? [] : backups.filter(({ entries }) => entries > 0);
  for (const ofCluster of Map.groupBy(guarded, ({ cluster }) => cluster).values()) {
    const { going = [], staying = [] } = Object.groupBy(ofCluster, (one) => (doomed.has(one) ? 'going' : 'staying'));
    if (going.length === 0 || (await findLastGood(context, source, staying)) !== null) continue;
    const last = await findLastGood(context, source, going);
    if (last !== null)
      throw usageError(
        `Nothing was deleted, because backup ${nameOf(last)} is the last good one of its cluster in ${location}.`,
        'Name only the others, or pass --force.',
      );
  }

  const removal = await removeBackups(context, source, [...doomed]);
  await forgetDeleted(context, flags, location, removal.deleted, backups);
  const deleted = removal.deleted.map(nameOf);
  const lines = deleted.map((name) => `Backup ${name} was deleted.`);
  const [refusal] = removal.refusals;
  if (refusal !== undefined) {
    for (const line of lines) context.report.note(line);
    throw refusal;
  }
  context.report.result(
    { schemaVersion: 1, kind: 'backup-deletion', destination: location, deleted },
    lines.join('\n'),
  );
  return 0;
}

/** Keeps `hypersync status` and the metrics from counting on a backup of this member that is gone. */
async function forgetDeleted(
  context: Context,
  flags: NodeFlags,
  location: string,
  deleted: readonly Backup[],
  all: readonly Backup[],
): Promise<void> {
  const paths = findBackupPaths(context, flags);
  const status = paths && readBackupStatus(paths.status);
  if (paths === null || status?.last == null || status.destination !== location) return;
  const { last } = status;
  const self = ownNode(context, flags)?.nodeId;
  const own = all
    .filter(({ cluster, member }) => cluster === last.cluster && member === self)
    .sort((a, b) => b.number - a.number);
  const newest = own.find((backup) => !deleted.includes(backup));
  if (newest !== own[0])
    await writeStatus(paths, { ...status, last: newest === undefined ? null : { ...last, at: Date.parse(newest.at) } });
}

/** Returns the ID of the cluster, as the names of its backups have it. */
export async function askCluster(context: Context, flags: NodeFlags): Promise<string> {
  const request = { authority: authorityOf(context, flags), waitSeconds: FOUNDING_SECONDS, mustBeReady: false };
  return (await awaitSeries(context, remoteOf(context, flags), request)).cluster;
}

/** Opens the place in `--from`, or else the destination of the schedule. */
export async function openSource(context: Context, flags: SourceFlags): Promise<Destination> {
  if (flags.from === undefined) {
    const paths = requireBackupPaths(context, flags);
    const { target } = readSettings(paths);
    return openDestination(context, await targetOf(context, target.location, flags, target), paths);
  }
  const paths = findBackupPaths(context, flags);
  // A folder, or a bucket that the flags describe in full, can be read even if the settings cannot.
  const isComplete = !isStoreLocation(flags.from) || (flags.endpoint !== undefined && flags.credentials !== undefined);
  const known = paths === null || isComplete ? null : readSettings(paths).target;
  return openDestination(context, await targetOf(context, flags.from, flags, known), paths);
}
