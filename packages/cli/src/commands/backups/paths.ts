import { dirname, join, relative, resolve } from 'node:path';
import { findConfiguration } from '../../configuration.ts';
import type { Context } from '../../context.ts';

const SYSTEM_CONFIGURATION = '/etc/hypersync';
const SYSTEM_BACKUPS = '/var/lib/hypersync-backups';

/** The files of a member's scheduled backups. */
export interface BackupPaths {
  /** The node's configuration file. */
  readonly configuration: string;
  /** The instance of `hypersync-backup@.timer` that belongs to the node; null if its files are elsewhere. */
  readonly instance: string | null;
  /** The settings. They are not in the node's file, so that a command can change them without a restart. */
  readonly settings: string;
  /** The default destination. It also holds the status, the lock, and a file on its way to or from a bucket. */
  readonly home: string;
  readonly status: string;
}

/** Returns the paths that belong to the node of this host; null if it has no configuration file. */
export function findBackupPaths(context: Context, flags: { readonly config?: string }): BackupPaths | null {
  const found = findConfiguration(context, flags);
  return found === null ? null : backupPathsOf(found);
}

/** Returns the paths that belong to the node with this configuration file. */
export function backupPathsOf(file: string): BackupPaths {
  const configuration = resolve(file);
  const folder = dirname(configuration);
  const below = relative(SYSTEM_CONFIGURATION, folder);
  const home = below.startsWith('..') ? join(folder, 'backups') : join(SYSTEM_BACKUPS, below || 'node');
  const instance = dirname(folder) === SYSTEM_CONFIGURATION ? below : null;
  return { configuration, instance, settings: join(folder, 'backups.json'), home, status: join(home, 'status.json') };
}
