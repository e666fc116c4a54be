/** @file The handlers for backups of the data keys. Each action is in the audit log before it is carried out. */
import type { BackupRecord } from '@hypersync/compliance/personal-data';
import type { Handler } from '../call.ts';
import { personalDataOf } from '../personal-data-source.ts';
import type { DataKeyQuery, DataKeyRestore, KeyBackupId } from '../rest.ts';

export const readDataKeys: Handler = async ({ body, caller: { name: by } }, context) => {
  const { from } = body as DataKeyQuery;
  const { buckets, entries, next } = await (await personalDataOf(context)).backups.read(from);
  await context.audit?.record({ by, event: 'personal-data.keys-read', facts: { from, entries } });
  return { buckets: buckets.map((bytes) => bytes.toString('base64')), next };
};

export const restoreDataKeys: Handler = async ({ body, caller: { name: by } }, context) => {
  const { entries, ...origin } = body as DataKeyRestore;
  const { backups } = await personalDataOf(context);
  return backups.restore(Buffer.from(entries, 'base64'), async (keyIds, counts) => {
    await context.audit?.record({ by, event: 'personal-data.keys-restored', facts: { ...origin, ...counts, keyIds } });
  });
};

export const discardMissingKeys: Handler = async ({ caller: { name: by } }, context) => {
  const { backups } = await personalDataOf(context);
  const discardedValues = await backups.discardMissing(async (keyIds) => {
    await context.audit?.record({ by, event: 'personal-data.keys-discarded', facts: { keyIds } });
  });
  return { discardedValues };
};

export const registerKeyBackup: Handler = async ({ body, caller: { name: by } }, context) => {
  const record = body as BackupRecord;
  const { backups } = await personalDataOf(context);
  await context.audit?.record({ by, event: 'personal-data.backup-registered', facts: { ...record } });
  await backups.register(record);
  return { backups: await backups.list() };
};

export const forgetKeyBackup: Handler = async ({ body, caller: { name: by } }, context) => {
  const { id } = body as KeyBackupId;
  const { backups } = await personalDataOf(context);
  await context.audit?.record({ by, event: 'personal-data.backup-forgotten', facts: { id } });
  return { deleted: await backups.forget(id) };
};
