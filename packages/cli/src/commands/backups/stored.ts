/** @file The commands that read stored backups. */
import { formatSize } from '@hypersync/base';
import { isStoreLocation } from '@hypersync/object-store';
import type { Context } from '../../context.ts';
import { remoteOf, type NodeFlags } from '../../remote/endpoints.ts';
import { plain, table } from '../../report.ts';
import { snapshot, type SnapshotFlags } from '../snapshot.ts';
import { choose, inOrder, nameOf } from './backup.ts';
import type { Destination } from './destination.ts';
import { authorityOf, requireBackupPaths } from './local-member.ts';
import { openDestination } from './open-destination.ts';
import { findBackupPaths } from './paths.ts';
import { readSettings, targetOf, type BucketFlags } from './settings.ts';
import { awaitSeries } from './source.ts';

export interface SourceFlags extends NodeFlags, BucketFlags {
  readonly from?: string;
}

export interface RestoreFlags extends SourceFlags, SnapshotFlags {}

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
  context.report.note(plain(`Reading backup ${nameOf(backup)} from ${source.location}.`));
  return source.withFile(backup, (file) => snapshot(context, flags, action, file, nameOf(backup)));
}

async function askCluster(context: Context, flags: NodeFlags): Promise<string> {
  const request = { authority: authorityOf(context, flags), waitSeconds: FOUNDING_SECONDS, mustBeReady: false };
  return (await awaitSeries(context, remoteOf(context, flags), request)).cluster;
}

async function openSource(context: Context, flags: SourceFlags): Promise<Destination> {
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
