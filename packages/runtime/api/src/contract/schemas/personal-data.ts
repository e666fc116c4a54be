import { LIMITS } from '@hypersync/base';
import type { Schema } from '../operation.ts';
import { count, flag, list, moment, object, orNull, ref, text } from '../schema.ts';
import { proposedValue } from './values.ts';

const subject = text(`The application's ID of the data subject, of at most ${LIMITS.personalNameBytes} bytes.`);
const purpose = text('Why the data is held: 1 to 40 lowercase letters, digits, dots, hyphens and underscores.');
const name = text(
  `The name of the value within its subject and purpose, of at most ${LIMITS.personalNameBytes} bytes.`,
);
const expiresAt = orNull(moment('When the data of this subject and purpose is erased; null if it is kept.'));
const retainSeconds = count('Erases all values of this subject and purpose after this many seconds from now.');

/** Schemas for personal data. */
export const PERSONAL_DATA_SCHEMAS: Readonly<Record<string, Schema>> = {
  SubjectSelector: object('A subject, and optionally one of its purposes.', { subject, purpose }, ['purpose']),
  PersonalAddress: object('Identifies one personal value.', { subject, purpose, name }),
  PersonalWrite: object(
    'A personal value to write.',
    {
      subject,
      purpose,
      name,
      value: proposedValue('The value.'),
      retainSeconds: count('Starts or extends the retention period, from now. It never shortens it.'),
    },
    ['retainSeconds'],
  ),
  PersonalQuery: object(
    'Selects a page of the values of a subject.',
    { subject, purpose, after: { ...text('The `next` of the previous page.'), maxLength: 128 } },
    ['purpose', 'after'],
  ),
  RetentionRequest: object(
    'The retention period of existing data. Null keeps it until it is erased.',
    { subject, purpose, retainSeconds: orNull(retainSeconds) },
    ['purpose'],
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
  PersonalValues: object('One page of values, in no particular order.', {
    values: list(ref('PersonalValue'), 'The values.'),
    next: orNull(text('Pass it as `after` for the next page. Null on the last page.')),
  }),
  PersonalDeletion: object('The result of a deletion.', { deleted: flag('Whether the value existed.') }),
  Retention: object('The retention of one purpose.', { purpose, expiresAt }),
  Retentions: object('The retention of several purposes.', {
    purposes: list(ref('Retention'), 'Empty if nothing is stored about the subject.'),
  }),
  Erasure: object('The result of an erasure.', {
    keyIds: list(text('Key ID.'), 'The keys that this request destroyed, as the audit log names them.'),
    unconfirmed: list(text('Node ID.'), 'Members that may still hold a key. They destroy it when they return.'),
  }),
  DataKeys: object("This node's copy of the data keys.", {
    liveKeys: count('The number of keys, one for each subject and purpose.'),
    destroyedKeys: count('The number of keys that were destroyed.'),
    complete: flag('False until a new or damaged key file has been filled from the other members.'),
    unsynchronized: orNull(
      list(text('Node ID.'), 'Members with which the last comparison failed; null before the first.'),
    ),
  }),
};
