/** @file The names of stored backups, and the choices among them. They depend on no clock but for `latest`. */
import { codes, HyperSyncError } from '@hypersync/base';
import { usageError } from '../../context.ts';

/** One member's backups of one cluster. Only that member adds to them or deletes them. */
export interface Series {
  readonly cluster: string;
  readonly member: string;
}

/** A complete backup. */
export interface Backup extends Series {
  /** Counts up within the series. It gives the order, which a clock that has stepped would not. */
  readonly number: number;
  /** When it was taken, in ISO 8601 to the second. */
  readonly at: string;
  readonly entries: number;
  readonly bytes: number;
}

const PATH = /^([\w-]+)\/([\w.-]+)\/(\d{6,15})-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z-(\d{1,15})keys\.snapshot$/;
/** A listing shows this much of a cluster's ID. */
const SHORT_ID_LENGTH = 12;

/** A member may be named `.` or `..`, which must not become a path. */
export const memberFolderOf = (nodeId: string): string => (/^\.+$/.test(nodeId) ? `_${nodeId}` : nodeId);

/** Returns the prefix under which a destination stores the backups of one member of a cluster. */
export const prefixOf = ({ cluster, member }: Series): string => `${cluster}/${member}/`;

/** Returns the path below the destination, such as `<cluster>/h1/000012-20300101T020000Z-345keys.snapshot`. */
export function pathOf(backup: Backup): string {
  const { number, at, entries } = backup;
  return `${prefixOf(backup)}${String(number).padStart(6, '0')}-${at.replaceAll(/[-:]/g, '')}-${entries}keys.snapshot`;
}

/** Returns null for a path that `pathOf` has not made. */
export function parsePath(path: string, bytes: number): Backup | null {
  const [, cluster, member, number, year, month, day, hour, minute, second, entries] = PATH.exec(path) ?? [];
  if (cluster === undefined || member === undefined) return null;
  const at = `${year}-${month}-${day}T${hour}:${minute}:${second}Z`;
  const backup = { cluster, member, number: Number(number), at, entries: Number(entries), bytes };
  return pathOf(backup) === path ? backup : null;
}

/** The name by which commands show and take a backup. */
export const nameOf = ({ cluster, member, number }: Backup): string =>
  `${cluster.slice(0, SHORT_ID_LENGTH)}/${member}/${number}`;

/** Orders backups by series, and the oldest first within each. */
export function inOrder(backups: readonly Backup[]): readonly Backup[] {
  return backups.toSorted((a, b) => prefixOf(a).localeCompare(prefixOf(b), 'en') || a.number - b.number);
}

/**
 * Returns the backups of one series that retention deletes. The newest `keep` backups with keys always stay, so the
 * empty backups of a cluster that has lost its keys cannot displace them.
 */
export function expiredAmong(series: readonly Backup[], keep: number): readonly Backup[] {
  const ordered = inOrder(series);
  const kept = new Set([...ordered.slice(-keep), ...ordered.filter(({ entries }) => entries > 0).slice(-keep)]);
  return ordered.filter((backup) => !kept.has(backup));
}

export interface Choice {
  /** `latest`, or `CLUSTER[/MEMBER[/NUMBER]]` with the start of a cluster's ID. */
  readonly name: string;
  /** The cluster that `latest` means; null if it is not known. */
  readonly ownCluster: string | null;
  /** The destination, for messages. */
  readonly location: string;
}

/** Returns every backup that a name covers. */
export function named(backups: readonly Backup[], { name, ownCluster, location }: Choice): readonly Backup[] {
  const [, start = '', member, number] = /^([\w-]{4,})(?:\/([\w.-]+)(?:\/(\d+))?)?$/.exec(name) ?? [];
  if (start === '')
    throw usageError(
      'Name a backup as CLUSTER, CLUSTER/MEMBER or CLUSTER/MEMBER/NUMBER. verify and restore also take latest.',
    );
  const ofCluster = backups.filter(({ cluster }) =>
    name === 'latest' ? cluster === ownCluster : cluster.startsWith(start),
  );
  if (new Set(ofCluster.map(({ cluster }) => cluster)).size > 1)
    throw usageError(`The IDs of several clusters in ${location} start with ${start}. Give more of the ID.`);
  return ofCluster
    .filter((backup) => member === undefined || backup.member === member)
    .filter((backup) => number === undefined || backup.number === Number(number));
}

/**
 * Returns the backup with a number, or else the newest one with keys.
 * @throws HS-2943 if there is none.
 */
export function choose(backups: readonly Backup[], choice: Choice): Backup {
  const { name, location } = choice;
  const number = name.split('/')[2];
  const found = newestOf(named(backups, choice).filter(({ entries }) => number !== undefined || entries > 0));
  if (found !== undefined) return found;

  const subject = name === 'latest' ? 'this cluster' : name;
  const wanted = number === undefined ? `backup of ${subject} that has keys` : `backup ${name}`;
  const other = newestOf(backups.filter(({ entries }) => entries > 0));
  const hint =
    other && `The newest one with keys is ${nameOf(other)}, of ${other.at}. hypersync backups list shows all.`;
  throw new HyperSyncError(codes.noSuchBackup, `${location} has no ${wanted}.`, hint === undefined ? {} : { hint });
}

/** Returns the backups with keys that other clusters took after the last one of a backup's cluster, oldest first. */
export function newerOfOthers(backups: readonly Backup[], chosen: Backup): readonly Backup[] {
  const withKeys = backups.filter(({ entries }) => entries > 0).toSorted((a, b) => a.at.localeCompare(b.at, 'en'));
  const last = withKeys.findLast(({ cluster }) => cluster === chosen.cluster) ?? chosen;
  return withKeys.filter(({ cluster, at }) => cluster !== chosen.cluster && at > last.at);
}

/** Numbers decide within a series. Between members, only their clocks can. */
export function newestOf(backups: readonly Backup[]): Backup | undefined {
  const lastOfSeries = new Map(inOrder(backups).map((backup) => [prefixOf(backup), backup]));
  return [...lastOfSeries.values()].toSorted((a, b) => a.at.localeCompare(b.at, 'en')).at(-1);
}
