/**
 * @file The key backup that a schedule keeps beside its backups. Each member has one encrypted file for each cluster.
 * It is replaced in place, so that an erasure also makes the subject unreadable in all older backups.
 */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { codes, errorFrom, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { isStoreLocation } from '@hypersync/object-store';
import { absolute, usageError, type Context } from '../../context.ts';
import type { NodeFlags } from '../../remote/endpoints.ts';
import { isKeyFileOutdated, loadKeyFile, saveKeyFile } from '../personal-data/key-backup.ts';
import { countAfterRestore, missingValuesError } from '../personal-data/missing-values.ts';
import { checkStrength, readPassphrase } from '../personal-data/passphrase.ts';
import { prefixOf, type Series } from './backup.ts';
import { FolderDestination } from './folder.ts';
import { findBackupPaths, type BackupPaths } from './paths.ts';
import { readSettings, requireWritable, type BackupSettings, type ChangeFlags } from './settings.ts';

const FILE = 'data-keys.backup';
/** How long a key backup stays valid after the next one was due. */
const GRACE_SECONDS = 30 * 86_400;

export interface KeySourceFlags extends NodeFlags {
  readonly passphraseFile?: string;
  readonly keysFrom?: string;
}

/** Returns the folder of the key backup; undefined if the destination is a bucket, and no folder was named. */
export function keyFolderOf({ keysTo, target }: BackupSettings): string | undefined {
  return keysTo ?? (target.kind === 'folder' ? target.location : undefined);
}

/** Checks the settings of the key backup, and prepares a new folder for it. */
export async function checkKeySettings(
  context: Context,
  flags: ChangeFlags & { readonly unchecked?: boolean },
  settings: BackupSettings,
  paths: BackupPaths,
): Promise<void> {
  const { passphraseFile, keysTo } = settings;
  if (passphraseFile === undefined && keysTo !== undefined) throw usageError('--keys-to needs --passphrase-file.');
  if (passphraseFile !== undefined && keyFolderOf(settings) === undefined)
    throw usageError('The data keys are not saved in a bucket.', 'Name a folder for them with --keys-to.');
  if (keysTo !== undefined && paths.instance !== null) requireWritable({ kind: 'folder', location: keysTo });
  if (flags.unchecked === true) return;
  if (flags.passphraseFile !== undefined)
    checkStrength(await readPassphrase(context, { passphraseFile: flags.passphraseFile }));
  if (flags.keysTo !== undefined && keysTo !== undefined) await new FolderDestination(keysTo, false).prepare();
}

/** Whether the member has a key backup that an erasure has not reached. */
export async function needsRenewal(
  context: Context,
  flags: NodeFlags,
  settings: BackupSettings,
  series: Series,
): Promise<boolean> {
  const folder = keyFolderOf(settings);
  if (folder === undefined) return false;
  const file = join(folder, prefixOf(series), FILE);
  try {
    return existsSync(file) && (await isKeyFileOutdated(context, flags, file));
  } catch (thrown) {
    if (errorFrom(thrown).code !== codes.personalDataDisabled) throw thrown;
    return false;
  }
}

/** @throws HS-2948 if the schedule has no key backup. */
export async function saveDataKeys(
  context: Context,
  flags: NodeFlags,
  settings: BackupSettings,
  series: Series,
  { home }: BackupPaths,
): Promise<void> {
  const { passphraseFile, intervalSeconds } = settings;
  const folder = keyFolderOf(settings);
  if (passphraseFile === undefined || folder === undefined)
    throw new HyperSyncError(
      codes.backupLacksDataKeys,
      'The last backup cannot bring personal data back, because the schedule has no passphrase with which to save the data keys.',
    );
  const passphrase = await readPassphrase(context, { passphraseFile });
  const name = join(await new FolderDestination(folder, folder === home).folderFor(series), FILE);
  await saveKeyFile(context, flags, { name, passphrase }, 1000 * (GRACE_SECONDS + (intervalSeconds ?? 0)));
}

/**
 * Restores the data keys for a backup whose values have been restored, unless the cluster has them.
 * Returns why personal data stays unreadable, if it does.
 */
export async function restoreDataKeys(
  context: Context,
  flags: KeySourceFlags,
  source: string,
  { cluster }: Series,
): Promise<HyperSyncError | undefined> {
  if ((await countAfterRestore(context, flags)) === 0) return undefined;
  try {
    const paths = findBackupPaths(context, flags);
    const settings = paths && readSettings(paths);
    const passphraseFile = flags.passphraseFile ?? settings?.passphraseFile;
    const folders = flags.keysFrom === undefined ? [settings?.keysTo, source] : [flags.keysFrom];
    const name = newestKeyFile(context, folders, cluster);
    const passphrase = await readPassphrase(context, passphraseFile === undefined ? {} : { passphraseFile });
    const { lines } = await loadKeyFile(context, flags, { name, passphrase });
    context.report.note(lines.join('\n'));
  } catch (cause) {
    if (!isHyperSyncError(cause)) throw cause;
    return new HyperSyncError(codes.dataKeysMissing, `The data keys were not restored. ${cause.message}`, {
      hint: 'Repeat the restore with --passphrase-file and --keys-from, or run hypersync personal-data keys restore FILE.',
      cause,
    });
  }
  return missingValuesError(await countAfterRestore(context, flags));
}

/** The newest file of any member has the most keys and erasures. */
function newestKeyFile({ environment }: Context, folders: readonly (string | undefined)[], cluster: string): string {
  const files = folders
    .filter((folder): folder is string => folder !== undefined && !isStoreLocation(folder))
    .map((folder) => join(absolute(environment, folder), cluster))
    .flatMap((folder) => (existsSync(folder) ? readdirSync(folder).map((member) => join(folder, member, FILE)) : []))
    .filter((file) => existsSync(file));
  const newest = files.toSorted((a, b) => statSync(a).mtimeMs - statSync(b).mtimeMs).at(-1);
  if (newest !== undefined) return newest;
  throw new HyperSyncError(codes.noSuchBackup, `No member of that cluster has saved a file ${FILE}.`);
}
