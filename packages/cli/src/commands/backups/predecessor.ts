/** @file Chooses the backup from which a new cluster starts. A backup does not record which cluster replaced which. */
import { codes, HyperSyncError } from '@hypersync/base';
import { nameOf, newestOf, type Backup } from './backup.ts';

/** What a new cluster has found. */
export interface Found {
  /** The backups at its own destination, which other clusters may use too. */
  readonly own: readonly Backup[];
  /** The backups at a place that the operator has named as the source. */
  readonly offered: readonly Backup[];
  /** The names of its members. */
  readonly members: readonly string[];
}

/** Returns a member's name without its number. A cluster that replaces another may have fewer members. */
const stemOf = (member: string): string => member.replace(/\d+$/, '');

const described = (backup: Backup): string => `${nameOf(backup)}, from ${backup.at}`;

/**
 * Returns the newest backup of the cluster that the new one replaces, or null if there are no backups at all.
 * @throws HS-2949 if the backups do not tell which one that is.
 */
export function newestOfPredecessor({ own, offered, members }: Found): Backup | null {
  const stems = new Set(members.map(stemOf));
  const ours = [...own.filter(({ member }) => stems.has(stemOf(member))), ...offered];
  const clusters = new Set(ours.map(({ cluster }) => cluster));
  const { related = [], foreign = [] } = Object.groupBy([...own, ...offered], ({ cluster }) =>
    clusters.has(cluster) ? 'related' : 'foreign',
  );
  const newest = newestOf(related);

  // A cluster that took backups while ours did cannot be its successor under another name.
  const before = new Set(foreign.filter(({ at }) => newest && at < newest.at).map(({ cluster }) => cluster));
  const stranger = newestOf(foreign.filter(({ cluster }) => !before.has(cluster)));
  if (stranger !== undefined)
    throw unclear(
      `The backup ${described(stranger)}, is of a cluster whose members have other names. That may be this cluster under a former name, or another one that shares the destination.`,
    );
  if (newest === undefined) return null;

  const rival = newestOf(related.filter(({ cluster }) => cluster !== newest.cluster));
  if (rival !== undefined && related.some(({ cluster, at }) => cluster === newest.cluster && at < rival.at))
    throw unclear(
      `Two clusters took backups at the same time. Their newest are ${described(newest)}, and ${described(rival)}.`,
    );

  const withKeys = newestOf(related.filter(({ entries }) => entries > 0));
  if (newest.entries === 0 && withKeys !== undefined)
    throw unclear(
      `The newest backup ${described(newest)}, is empty, but ${described(withKeys)}, has keys. They may have been deleted on purpose, or lost.`,
    );
  return newest;
}

const unclear = (reason: string): HyperSyncError =>
  new HyperSyncError(codes.backupUnclear, `${reason} Nothing was restored.`);
