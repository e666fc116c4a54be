/** @file Carries over a host's backup schedule. */
import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isHyperSyncError, toUtf8 } from '@hypersync/base';
import { anyText, count, decode, isObject, nullable, optional, record } from '@hypersync/base/shape';
import { writeOwned } from '@hypersync/enrollment';
import { isStoreLocation } from '@hypersync/object-store';
import { usageError, type Context } from '../../../context.ts';
import { mountPoints } from '../../../service/mounts.ts';
import { shellCommand } from '../../../shell-command.ts';
import type { BucketCredentials } from '../../backups/credentials.ts';
import { checkKeySettings } from '../../backups/data-keys.ts';
import { FolderDestination, MARKER } from '../../backups/folder.ts';
import { findBackupPaths, type BackupPaths } from '../../backups/paths.ts';
import {
  changeSettings,
  parseSettings,
  readSettings,
  requireWritable,
  targetOf,
  writeSettings,
  type Target,
} from '../../backups/settings.ts';
import type { HostNode } from '../host-node.ts';
import { readOwnFile, type Attempt } from './read-file.ts';

export interface SavedBackups {
  readonly intervalSeconds: number | null;
  readonly at?: string;
  readonly keep: number;
  /** Null for the member's default folder. */
  readonly to: string | null;
  /** The mount point of a folder's file system, if it is known. */
  readonly mount?: string;
  readonly endpoint?: string;
  readonly region?: string;
  /** Absent if the host saves no data keys. */
  readonly keys?: SavedKeyBackup;
}

interface SavedKeyBackup {
  /** Null if the key backup is in the destination of the backups. */
  readonly to: string | null;
  readonly mount?: string;
}

/** The check of a host's saved backup settings. */
export const SAVED_BACKUPS = record<SavedBackups>({
  intervalSeconds: nullable(count),
  at: optional(anyText),
  keep: count,
  to: nullable(anyText),
  mount: optional(anyText),
  endpoint: optional(anyText),
  region: optional(anyText),
  keys: optional(record<SavedKeyBackup>({ to: nullable(anyText), mount: optional(anyText) })),
});

interface Secrets {
  /** The only service to which the credentials may be sent. */
  readonly endpoint?: string;
  readonly credentials?: BucketCredentials;
  /** The content of the key backup's passphrase file. */
  readonly passphrase?: string;
}

/** The file in the node's folder that gets the passphrase. A path from the old host could name any file of this one. */
const PASSPHRASE_FILE = 'key-backup.passphrase';

const SECRETS = record<Secrets>({
  passphrase: optional(anyText),
  endpoint: optional(anyText),
  // A path would have root send a file of this host.
  credentials: optional(
    (value): value is BucketCredentials =>
      isObject(value) && Object.entries(value).every(([name, one]) => anyText(one) && !name.endsWith('_FILE')),
  ),
});

/** Returns null if the host has the default schedule. */
export function captureBackups(
  context: Context,
  node: HostNode,
  attempt: Attempt,
): { readonly saved: SavedBackups; readonly secrets: Secrets | null } | null {
  const { settings: file, home } = findBackupPaths(context, { config: node.configuration })!;
  if (!existsSync(file)) return null;
  const { target, intervalSeconds, at, keep, passphraseFile, keysTo } = parseSettings(readOwnFile(file), file);
  const keys = keysTo === undefined ? { to: null } : { to: keysTo, ...knownMount(context, keysTo) };
  const to = target.location === home ? null : target.location;
  const saved = {
    intervalSeconds,
    ...(at !== undefined && { at }),
    keep,
    to,
    ...(passphraseFile !== undefined && { keys }),
  };
  const ofKeys =
    passphraseFile === undefined
      ? null
      : attempt('The passphrase of the key backup', () => ({ passphrase: readOwnFile(passphraseFile) }));
  if (target.kind === 'folder')
    return { saved: { ...saved, ...knownMount(context, target.location) }, secrets: ofKeys };
  const { endpoint, region } = target;
  const ofBucket = attempt("The bucket's credentials", () => ({ endpoint, credentials: byValue(target.credentials) }));
  return { saved: { ...saved, endpoint, region }, secrets: { ...ofBucket, ...ofKeys } };
}

/** A volume is not touched, because a lost network file system would hold up the renewal of the certificate. */
function knownMount(context: Context, folder: string): { readonly mount?: string } {
  const mount = mountOf(context, folder);
  return mount !== '/' || existsSync(join(folder, MARKER)) ? { mount } : {};
}

function byValue(credentials: BucketCredentials): BucketCredentials {
  const entries = Object.entries(credentials).map(([name, value]) =>
    name.endsWith('_FILE') ? [name.replace(/_FILE$/, ''), readOwnFile(value).trim()] : [name, value],
  );
  return Object.fromEntries(entries);
}

function mountOf({ environment }: Context, path: string): string {
  const mounted = mountPoints(environment.systemRoot);
  return ancestry(path).find((folder) => mounted.has(folder)) ?? '/';
}

/** Returns a path and the folders above it, without the root. */
const ancestry = (path: string): readonly string[] =>
  dirname(path) === path ? [] : [path, ...ancestry(dirname(path))];

/** Writes the schedule, with the checks of `hypersync backups schedule`, and returns notes. */
export async function applyBackups(
  context: Context,
  node: HostNode,
  saved: SavedBackups,
  secrets: string | null,
): Promise<readonly string[]> {
  const paths = findBackupPaths(context, { config: node.configuration })!;
  const given = decode(toUtf8(secrets ?? ''), SECRETS) ?? {};
  const notes = await applySchedule(context, paths, saved, given);
  return saved.keys === undefined ? notes : [...notes, ...(await applyKeyBackup(context, paths, saved.keys, given))];
}

async function applySchedule(
  context: Context,
  paths: BackupPaths,
  saved: SavedBackups,
  secrets: Secrets,
): Promise<readonly string[]> {
  const { intervalSeconds, at = 'off', keep, to, endpoint, region } = saved;
  const flags = {
    to: paths.home,
    keep: String(keep),
    at,
    every: intervalSeconds === null ? 'off' : `${intervalSeconds}s`,
  };
  const settings = await changeSettings(context, flags, readSettings(paths));
  writeSettings(paths, settings);
  if (to === null) return [];

  const credentials = isStoreLocation(to) && 'FILE';
  const command = `sudo ${shellCommand(['backups', 'schedule'], { to, endpoint, region, credentials })}`;
  try {
    const target = await targetFor(context, to, saved, secrets);
    const isReady = target.kind === 'bucket' || (await prepareFolder(context, target.location, saved.mount));
    writeSettings(paths, { ...settings, target });
    return isReady ? [] : [unmountedNote(target.location)];
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    return [`Backups go to ${paths.home} for now. ${thrown.message} To use the old destination, run: ${command}`];
  }
}

const unmountedNote = (folder: string): string =>
  `Backups fail until the volume of ${folder} is mounted. If that is a new volume, also create the empty file ${join(folder, MARKER)}.`;

/** The host needs the same passphrase, because it renews the old host's file, which erasures reach in no other way. */
async function applyKeyBackup(
  context: Context,
  paths: BackupPaths,
  { to, mount }: SavedKeyBackup,
  { passphrase }: Secrets,
): Promise<readonly string[]> {
  try {
    if (passphrase === undefined) throw usageError('The passphrase of the key backup was not carried over.');
    const passphraseFile = join(dirname(paths.settings), PASSPHRASE_FILE);
    if (to !== null && isStoreLocation(to)) throw usageError('The data keys are not saved in a bucket.');
    const folder = to === null ? undefined : await targetOf(context, to, {}, null);
    if (folder !== undefined) requireWritable(folder);
    const settings = { ...readSettings(paths), passphraseFile, keysTo: folder?.location };
    await checkKeySettings(context, { unchecked: true }, settings, paths);
    writeOwned(passphraseFile, passphrase, 0o600);
    writeSettings(paths, settings);
    const isReady = folder === undefined || (await prepareFolder(context, folder.location, mount));
    return isReady ? [] : [unmountedNote(folder.location)];
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    const command = `sudo ${shellCommand(['backups', 'schedule'], { passphraseFile: 'FILE', keysTo: to ?? undefined })}`;
    return [`${thrown.message} Backups of personal data fail until you run, with the old passphrase: ${command}`];
  }
}

async function targetFor(context: Context, to: string, saved: SavedBackups, given: Secrets): Promise<Target> {
  const env = (given.endpoint === saved.endpoint ? given.credentials : undefined) ?? null;
  // A host that used its identity has saved an empty set. Lost keys must not be taken for that.
  if (env === null && isStoreLocation(to)) throw usageError('The credentials of the bucket were not carried over.');
  const { endpoint, region } = saved;
  const flags = { ...(endpoint !== undefined && { endpoint }), ...(region !== undefined && { region }) };
  const target = await targetOf(
    { ...context, environment: { ...context.environment, env: env ?? {}, cwd: '/' } },
    to,
    flags,
    null,
  );
  requireWritable(target);
  return target;
}

/**
 * Returns whether the folder takes backups. It prepares only an unused folder that no other user controls, and never
 * the mount point of a missing volume.
 */
async function prepareFolder(context: Context, folder: string, mount: string | undefined): Promise<boolean> {
  if (existsSync(join(folder, MARKER))) return true;
  const isOwn = ancestry(folder).every((path) => {
    const found = lstatSync(path, { throwIfNoEntry: false });
    return found === undefined || (found.isDirectory() && [0, process.geteuid!()].includes(found.uid));
  });
  if (!isOwn || mount === undefined || !mountOf(context, folder).startsWith(mount)) return false;
  if (existsSync(folder) && readdirSync(folder).some((name) => name !== 'lost+found')) return false;
  await new FolderDestination(folder, false).prepare();
  return true;
}
