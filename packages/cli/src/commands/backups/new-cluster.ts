/** @file Gives a new cluster its first state. The same command serves the first start and every recovery. */
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { NodeReport, SnapshotHead } from '@hypersync/host';
import { isStoreLocation } from '@hypersync/object-store';
import { usageError, type Context } from '../../context.ts';
import { withClient } from '../../remote/client.ts';
import { plain } from '../../report.ts';
import { verifyFile } from '../../snapshot/file.ts';
import { fileInput } from '../../snapshot/input.ts';
import { choose, nameOf, type Backup } from './backup.ts';
import type { Destination } from './destination.ts';
import { newestOfPredecessor } from './predecessor.ts';
import { askCluster, openSource, refuseSuperseded, useStored, type RestoreFlags } from './stored.ts';

export interface NewClusterFlags extends RestoreFlags {
  readonly newCluster?: boolean;
  /** The destination of the new cluster's own backups. */
  readonly to?: string;
}

interface Listing {
  readonly source: Destination;
  readonly backups: readonly Backup[];
}

/** Restores a backup, unless the cluster is new and there is none. */
export async function startCluster(context: Context, flags: NewClusterFlags, name: string): Promise<number> {
  if (flags.newCluster !== true) throw usageError('--to applies only with --new-cluster.');
  const cluster = await askCluster(context, flags);
  const { own, offered } = await listPlaces(context, flags, name);
  const listings = [offered, own].filter((listing) => listing !== null);
  const all = listings.flatMap(({ backups }) => backups);
  const location = listings.map(({ source }) => source.location).join(' or ');
  if (all.some((backup) => backup.cluster === cluster && backup.entries > 0))
    return skip(context, 'not-new', `This cluster is not new, because it has backups in ${location}.`);

  const { mechanism, members } = (await withClient(context, flags, (client) => client.status())) as NodeReport;
  const earlier = (listing: Listing | null): readonly Backup[] =>
    listing?.backups.filter((backup) => backup.cluster !== cluster) ?? [];
  const backup =
    name === 'latest'
      ? newestOfPredecessor({ own: earlier(own), offered: earlier(offered), members: members.map(({ id }) => id) })
      : choose(all, { name, ownCluster: null, location });
  if (backup === null) return skip(context, 'no-backup', `There is no backup in ${location}.`);
  if (name !== 'latest' && flags.force !== true) refuseSuperseded(all, backup, cluster, () => location);

  const { source, backups } = listings.find((listing) => listing.backups.includes(backup))!;
  const hasStore = mechanism.guarantee === 'total-order';
  const isEmpty = name === 'latest' && backup.entries === 0;
  if (isEmpty) {
    // A backup without keys can still have an access policy, and a revision that fencing tokens must stay above.
    const { security, revision = 0 } = await headOf(context, source, backup);
    if (security === undefined && !(hasStore && revision > 0))
      return skip(context, 'empty-backup', `All backups in ${location} are empty.`);
  }
  if (mechanism.guarantee === 'approximate' && members.length > 1 && backup.entries > 0)
    throw new HyperSyncError(
      codes.restoreNeedsConsent,
      `Under ${mechanism.id}, one member cannot restore backup ${nameOf(backup)} for the others. Nothing was restored.`,
      { hint: 'Start the cluster empty, and restore that backup at f + 1 members, such as 2 of 4.' },
    );
  // Into an empty cluster, --exact changes only revisions and leases. A mechanism without keys would refuse it.
  const choices = { exact: flags.exact === true && hasStore, force: flags.force === true || isEmpty };
  return useStored(context, { ...flags, ...choices }, 'restore', { source, backups, backup });
}

/** Lists the cluster's own destination, and the source in `--from`. Only a named backup can do without the first. */
async function listPlaces(
  context: Context,
  flags: NewClusterFlags,
  name: string,
): Promise<Readonly<Record<'own' | 'offered', Listing | null>>> {
  const { from, to, endpoint, region, credentials, ...others } = flags;
  const hasBucket = [from, to].some((place) => place !== undefined && isStoreLocation(place));
  const list = async (place: string | undefined): Promise<Listing> => {
    const takesBucketFlags = !hasBucket || (place !== undefined && isStoreLocation(place));
    const bucket = { ...(endpoint && { endpoint }), ...(region && { region }), ...(credentials && { credentials }) };
    const source = await openSource(context, {
      ...others,
      ...(place !== undefined && { from: place }),
      ...(takesBucketFlags && bucket),
    });
    return { source, backups: await source.list() };
  };
  if (from === undefined || from === to) return { own: await list(to), offered: null };
  const offered = await list(from);
  try {
    return { own: await list(to), offered };
  } catch (thrown) {
    if (name === 'latest' || !isHyperSyncError(thrown)) throw thrown;
    context.report.note(plain(`The cluster's own destination was not searched for newer backups. ${thrown.message}`));
    return { own: null, offered };
  }
}

function headOf(context: Context, source: Destination, backup: Backup): Promise<SnapshotHead> {
  return source.withFile(backup, async (file) => (await verifyFile(context, await fileInput(file))).head);
}

function skip({ report }: Context, reason: 'not-new' | 'no-backup' | 'empty-backup', text: string): number {
  report.result({ schemaVersion: 1, kind: 'backup-not-restored', reason }, plain(`${text} Nothing was restored.`));
  return 0;
}
