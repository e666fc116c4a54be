/** @file The `personal-data keys` commands. */
import { codes, HyperSyncError } from '@hypersync/base';
import { usageError, type Context } from '../../context.ts';
import { remoteOf } from '../../remote/endpoints.ts';
import { backUpKeys, restoreKeys, type BackupFlags } from './key-backup.ts';
import { counted, print } from './shared.ts';

export type KeysAction = 'save' | 'restore' | 'forget' | 'discard-missing';

export interface KeysFlags extends BackupFlags {
  readonly yes?: boolean;
}

/** Runs `save FILE`, `restore FILE`, `forget ID` or `discard-missing`. */
export async function keys(context: Context, flags: KeysFlags, action: KeysAction, target = ''): Promise<number> {
  const actions = { save: backUpKeys, restore: restoreKeys, forget, 'discard-missing': discardMissing };
  return actions[action](context, flags, target);
}

async function forget(context: Context, flags: KeysFlags, id: string): Promise<number> {
  if (!/^[0-9a-f]{16}$/.test(id))
    throw usageError('The ID of a key backup has 16 hex digits.', 'Run hypersync personal-data status to list them.');
  const { deleted } = await remoteOf(context, flags).call('forgetKeyBackup', { body: { id } });
  if (!deleted)
    throw new HyperSyncError(codes.noSuchBackup, `Key backup ${id} is not on record.`, {
      hint: 'Run hypersync personal-data status to list the key backups.',
    });
  return print(context, { deleted }, `Key backup ${id} is no longer on record.`);
}

async function discardMissing(context: Context, flags: KeysFlags): Promise<number> {
  if (flags.yes !== true)
    throw usageError(
      'This erases every personal value whose data key is missing. No key backup brings them back to this cluster.',
      'Restore the newest key backup first. Add --yes to erase what remains unreadable.',
    );
  const result = await remoteOf(context, flags).call('discardMissingKeys');
  return print(context, result, `Erased ${counted(result.discardedValues, 'personal value')} without a data key.`);
}
