/** @file Carries over a host's backup schedule. */
import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isHyperSyncError, toUtf8 } from '@hypersync/base';
import { anyText, count, decode, isObject, nullable, optional, record } from '@hypersync/base/shape';
import { isStoreLocation } from '@hypersync/object-store';
import { usageError, type Context } from '../../../context.ts';
import { mountPoints } from '../../../service/mounts.ts';
import { shellCommand } from '../../../shell-command.ts';
import type { BucketCredentials } from '../../backups/credentials.ts';
import { FolderDestination, MARKER } from '../../backups/folder.ts';
import { findBackupPaths } from '../../backups/paths.ts';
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
  readonly keep: number;
  /** Null for the member's default folder. */
  readonly to: string | null;
  /** The mount point of a folder's file system, if it is known. */
  readonly mount?: string;
  readonly endpoint?: string;
  readonly region?: string;
}

/** The check of a host's saved backup settings. */
export const SAVED_BACKUPS = record<SavedBackups>({
  intervalSeconds: nullable(count),
  keep: count,
  to: nullable(anyText),
  mount: optional(anyText),
  endpoint: optional(anyText),
  region: optional(anyText),
});

/** Credentials, and the only service to which they may be sent. */
interface Secrets {
  readonly endpoint: string;
  readonly credentials: BucketCredentials;
}

const SECRETS = record<Secrets>({
  endpoint: anyText,
  // A path would have root send a file of this host.
  credentials: (value): value is BucketCredentials =>
    isObject(value) && Object.entries(value).every(([name, one]) => anyText(one) && !name.endsWith('_FILE')),
});

/** Returns null if the host has the default schedule. */
export function captureBackups(
  context: Context,
  node: HostNode,
  attempt: Attempt,
): { readonly saved: SavedBackups; readonly secrets: Secrets | null } | null {
  const { settings: file, home } = findBackupPaths(context, { config: node.configuration })!;
  if (!existsSync(file)) return null;
  const { target, intervalSeconds, keep } = parseSettings(readOwnFile(file), file);
  const saved = { intervalSeconds, keep, to: target.location === home ? null : target.location };
  if (target.kind === 'folder') {
    // A volume is not touched, because a lost network file system would hold up the renewal of the certificate.
    const mount = mountOf(context, target.location);
    const isMounted = mount !== '/' || existsSync(join(target.location, MARKER));
    return { saved: { ...saved, ...(isMounted && { mount }) }, secrets: null };
  }
  const { endpoint, region } = target;
  const secrets = attempt("The bucket's credentials", () => ({ endpoint, credentials: byValue(target.credentials) }));
  return { saved: { ...saved, endpoint, region }, secrets };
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
  const { intervalSeconds, keep, to, endpoint, region } = saved;
  const flags = { to: paths.home, keep: String(keep), every: intervalSeconds === null ? 'off' : `${intervalSeconds}s` };
  const settings = await changeSettings(context, flags, readSettings(paths));
  writeSettings(paths, settings);
  if (to === null) return [];

  const credentials = isStoreLocation(to) && 'FILE';
  const command = `sudo ${shellCommand(['backups', 'schedule'], { to, endpoint, region, credentials })}`;
  try {
    const target = await targetFor(context, to, saved, secrets);
    const isReady = target.kind === 'bucket' || (await prepareFolder(context, target.location, saved.mount));
    writeSettings(paths, { ...settings, target });
    if (isReady) return [];
    const marker = join(target.location, MARKER);
    return [
      `Backups fail until the volume of ${to} is mounted. If that is a new volume, also create the empty file ${marker}.`,
    ];
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    return [`Backups go to ${paths.home} for now. ${thrown.message} To use the old destination, run: ${command}`];
  }
}

async function targetFor(context: Context, to: string, saved: SavedBackups, secrets: string | null): Promise<Target> {
  const given = decode(toUtf8(secrets ?? ''), SECRETS);
  const env = given !== null && given.endpoint === saved.endpoint ? given.credentials : null;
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
