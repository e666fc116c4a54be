import { LIMITS } from '@hypersync/base';
import type { Schema } from '../operation.ts';
import { count, flag, list, moment, object, orNull, ref, text } from '../schema.ts';
import { proposedValue } from './values.ts';

const subject = text(`The application's ID of the data subject, of at most ${LIMITS.personalNameBytes} bytes.`);
const tenant = text(
  "The tenant whose subject it is, or `_shared` for data that belongs to none. The default is the client's tenant.",
);
const purpose = text('Why the data is held: 1 to 40 lowercase letters, digits, dots, hyphens and underscores.');
const name = text(
  `The name of the value within its subject and purpose, of at most ${LIMITS.personalNameBytes} bytes.`,
);
const expiresAt = orNull(moment('When the data of this subject and purpose is erased; null if it is kept.'));
const retainSeconds = count('Erases all values of this subject and purpose after this many seconds from now.');
const missingValues = count(
  "The values in the cluster whose key is missing. Any of them may be the subject's. Absent if there are none.",
);
const backupId = { ...text('The ID of a key backup. It stays when the file is renewed.'), pattern: '^[0-9a-f]{16}$' };
const BACKUP_RECORD = {
  id: backupId,
  location: { ...text('The host and the path at which the file was last written or restored.'), maxLength: 1024 },
  takenAt: { ...moment('When the file was written.'), maxLength: 40 },
  expiresAt: { ...moment('From when a restore refuses the file.'), maxLength: 40 },
  destroyedKeys: count('The number of destroyed keys that the file knows of.'),
};

/** Schemas for personal data. */
export const PERSONAL_DATA_SCHEMAS: Readonly<Record<string, Schema>> = {
  SubjectSelector: object('A subject, and optionally one of its purposes.', { subject, tenant, purpose }, [
    'tenant',
    'purpose',
  ]),
  PersonalAddress: object('Identifies one personal value.', { subject, tenant, purpose, name }, ['tenant']),
  PersonalWrite: object(
    'A personal value to write.',
    {
      subject,
      tenant,
      purpose,
      name,
      value: proposedValue('The value.'),
      retainSeconds: count(
        'Starts or extends the retention period, from now. The request fails if the purpose is already kept for longer.',
      ),
    },
    ['tenant', 'retainSeconds'],
  ),
  PersonalQuery: object(
    'Selects a page of the values of a subject.',
    { subject, tenant, purpose, after: { ...text('The `next` of the previous page.'), maxLength: 128 } },
    ['tenant', 'purpose', 'after'],
  ),
  RetentionRequest: object(
    'The retention period of existing data. Null keeps it until it is erased.',
    { subject, tenant, purpose, retainSeconds: orNull(retainSeconds) },
    ['tenant', 'purpose'],
  ),
  PersonalValue: object(
    'A personal value. A list leaves out `value`.',
    {
      purpose,
      name,
      value: ref('Value'),
      bytes: count('The size of the value.'),
      writtenAt: moment('When it was last written.'),
      expiresAt,
    },
    ['value'],
  ),
  PersonalValues: object(
    'One page of values, in no particular order.',
    {
      values: list(ref('PersonalValue'), 'The values.'),
      next: orNull(text('Pass it as `after` for the next page. Null on the last page.')),
      missingValues,
    },
    ['missingValues'],
  ),
  PersonalDeletion: object('The result of a deletion.', { deleted: flag('Whether the value existed.') }),
  Retention: object('The retention of one purpose.', { purpose, expiresAt }),
  Retentions: object('The retention of several purposes.', {
    purposes: list(ref('Retention'), 'Empty if nothing is stored for the selected subject, tenant and purpose.'),
  }),
  Erasure: object(
    'The result of an erasure.',
    {
      keyIds: list(text('Key ID.'), 'The keys that this request destroyed, as the audit log names them.'),
      unconfirmed: list(text('Node ID.'), 'Members that may still hold a key. They destroy it when they return.'),
      missingValues,
      backups: list(
        ref('KeyBackup'),
        'The key backups that may still hold a destroyed key. Absent if there are none, and for the client of a tenant.',
      ),
    },
    ['missingValues', 'backups'],
  ),
  DataKeys: object("This node's copy of the data keys.", {
    liveKeys: count('The number of keys, one for each subject and purpose.'),
    destroyedKeys: count('The number of keys that were destroyed.'),
    complete: flag('False until a new or damaged key file has been filled from the other members.'),
    unsynchronized: orNull(
      list(
        text('Node ID.'),
        'Members with which the last comparison failed; null before the first, and while the node cannot compare at all.',
      ),
    ),
    missingValues: orNull(count('The number of values whose key is missing; null if the cluster could not tell.')),
    backups: orNull(
      list(
        ref('KeyBackup'),
        'The key backups on record; null if the cluster could not tell, and for the client of a tenant.',
      ),
    ),
  }),
  DataKeyQuery: object('Selects a page of the data keys.', {
    from: { ...count('0, or the `next` of the previous page.'), maximum: 255 },
  }),
  DataKeyPage: object('One page of keys and of records of destroyed keys.', {
    buckets: list(
      text('Entries of 128 bytes, in base64.'),
      'The entries whose ID starts with each byte from `from` on.',
    ),
    next: orNull(count('Pass it as `from` for the next page. Null on the last page.')),
  }),
  DataKeyRestore: object('A page of a key backup.', {
    backup: backupId,
    expiresAt: { ...moment('When the backup expires, for the audit log.'), maxLength: 40 },
    entries: text('Entries of 128 bytes, in base64.'),
  }),
  RestoredKeys: object('What became of the live keys of a page.', {
    restored: count('The keys that were added.'),
    present: count('The keys that the cluster had already.'),
    erased: count('The keys that the cluster knows to be destroyed.'),
    expired: count('The keys whose retention has ended.'),
  }),
  DiscardedValues: object('The result of giving up missing keys.', {
    discardedValues: count('The number of values that are erased.'),
  }),
  KeyBackupId: object('Identifies a key backup.', { id: backupId }),
  KeyBackupRecord: object('Describes a file with a backup of the data keys.', BACKUP_RECORD),
  KeyBackup: object('A key backup on record.', {
    ...BACKUP_RECORD,
    pendingErasures: orNull(
      count(
        'The number of keys destroyed since the file was written, which it may still hold. Null if that is unknown, because the cluster has lost keys or erasures.',
      ),
    ),
  }),
  KeyBackups: object('The key backups on record.', { backups: list(ref('KeyBackup'), 'Oldest first.') }),
};
