import { codes } from '@hypersync/base';
import type { Operation } from '../operation.ts';
import { WRITE_ERRORS } from './store-parameters.ts';

const ERRORS = [
  ...WRITE_ERRORS,
  codes.personalDataDisabled,
  codes.invalidPersonalDataRequest,
  codes.dataKeysUnavailable,
  codes.keyFileUnusable,
  codes.personalValueDamaged,
  codes.dataKeysMissing,
] as const;

const SUBJECT = { subject: 'customer-4711' } as const;
const ADDRESS = { ...SUBJECT, purpose: 'billing', name: 'address' } as const;
const BACKUP = { id: '5f0c9a1be2d47a63' } as const;
const EXPIRY = { expiresAt: '2030-01-31T02:00:00.000Z' } as const;

const post = (action: string) =>
  ({ method: 'POST', path: `/v1/personal-data/${action}`, tag: 'personal-data' }) as const;

/** Operations on personal data. They name the subject in the body, because proxies log URLs. */
export const PERSONAL_DATA = {
  getDataKeys: {
    method: 'GET',
    path: '/v1/personal-data',
    tag: 'personal-data',
    summary: "Get the state of this node's data keys",
    role: 'read',
    action: 'cluster:read',
    answers: { 200: { description: 'The counts and the state of replication.', schema: 'DataKeys' } },
    errors: [codes.personalDataDisabled, codes.nodeNotRunning, codes.nodeNotInCluster],
  },
  putPersonalValue: {
    ...post('put'),
    summary: 'Write a value for a data subject and purpose',
    role: 'write',
    action: 'personal-data:write',
    body: { schema: 'PersonalWrite', example: { ...ADDRESS, value: '12 Harbour Road' } },
    answers: { 200: { description: 'The value is stored.', schema: 'Retention' } },
    errors: [...ERRORS, codes.stateFull],
  },
  getPersonalValue: {
    ...post('get'),
    summary: 'Read a personal value',
    role: 'read',
    action: 'personal-data:read',
    body: { schema: 'PersonalAddress', example: ADDRESS },
    answers: { 200: { description: 'The value.', schema: 'PersonalValue' } },
    errors: [...ERRORS, codes.personalValueNotFound],
  },
  listPersonalValues: {
    ...post('list'),
    summary: 'List what is stored about a subject, without the values',
    role: 'read',
    action: 'personal-data:read',
    body: { schema: 'PersonalQuery', example: SUBJECT },
    answers: { 200: { description: 'One page.', schema: 'PersonalValues' } },
    errors: ERRORS,
  },
  exportPersonalValues: {
    ...post('export'),
    summary: 'Export the values of a subject',
    role: 'read',
    action: 'personal-data:read',
    body: { schema: 'PersonalQuery', example: SUBJECT },
    answers: { 200: { description: 'One page.', schema: 'PersonalValues' } },
    errors: [...ERRORS, codes.storageFailed],
  },
  deletePersonalValue: {
    ...post('delete'),
    summary: 'Delete one personal value',
    description: 'Its copies in the log and in backups stay readable until its subject or purpose is erased.',
    role: 'write',
    action: 'personal-data:write',
    body: { schema: 'PersonalAddress', example: ADDRESS },
    answers: { 200: { description: 'Whether the value existed.', schema: 'PersonalDeletion' } },
    errors: ERRORS,
  },
  setRetention: {
    ...post('retention'),
    summary: 'Set when the data of a subject is erased',
    role: 'admin',
    action: 'personal-data:erase',
    body: { schema: 'RetentionRequest', example: { ...SUBJECT, retainSeconds: 86_400 } },
    answers: { 200: { description: 'The purposes that were changed.', schema: 'Retentions' } },
    errors: [...ERRORS, codes.personalValueNotFound, codes.storageFailed],
  },
  eraseSubject: {
    ...post('erase'),
    summary: 'Erase a subject, or one of its purposes',
    description: 'It destroys the keys, which cannot be undone. It is safe to repeat.',
    role: 'admin',
    action: 'personal-data:erase',
    body: { schema: 'SubjectSelector', example: SUBJECT },
    answers: { 200: { description: 'A majority of the members has destroyed the keys.', schema: 'Erasure' } },
    errors: [...ERRORS, codes.storageFailed],
  },
  readDataKeys: {
    ...post('keys/read'),
    summary: 'Read a page of the data keys for a backup',
    description: 'The keys are in the clear. `hypersync personal-data keys save` encrypts them.',
    role: 'admin',
    action: 'data-keys:backup',
    body: { schema: 'DataKeyQuery', example: { from: 0 } },
    answers: { 200: { description: 'One page.', schema: 'DataKeyPage' } },
    errors: [...ERRORS, codes.storageFailed],
  },
  restoreDataKeys: {
    ...post('keys/restore'),
    summary: 'Restore a page of a backup of the data keys',
    description: 'A key that is destroyed, or whose retention has ended, does not come back. It is safe to repeat.',
    role: 'admin',
    action: 'data-keys:restore',
    body: { schema: 'DataKeyRestore', example: { backup: BACKUP.id, ...EXPIRY, entries: '' } },
    answers: { 200: { description: 'A majority of the members has the keys.', schema: 'RestoredKeys' } },
    errors: [...ERRORS, codes.storageFailed],
  },
  discardMissingKeys: {
    ...post('keys/discard-missing'),
    summary: 'Erase the personal values whose key is missing',
    description: 'It records the missing keys as destroyed, which cannot be undone.',
    role: 'admin',
    action: 'data-keys:restore',
    answers: { 200: { description: 'The keys are recorded as destroyed.', schema: 'DiscardedValues' } },
    errors: [...ERRORS, codes.storageFailed],
  },
  registerKeyBackup: {
    ...post('keys/register'),
    summary: 'Put a backup of the data keys on record',
    role: 'admin',
    action: 'data-keys:backup',
    body: {
      schema: 'KeyBackupRecord',
      example: {
        ...BACKUP,
        location: 'ops:/srv/keys',
        takenAt: '2030-01-01T02:00:00.000Z',
        ...EXPIRY,
        destroyedKeys: 0,
      },
    },
    answers: { 200: { description: 'The backups on record.', schema: 'KeyBackups' } },
    errors: [...ERRORS, codes.storageFailed, codes.stateFull],
  },
  forgetKeyBackup: {
    ...post('keys/forget'),
    summary: 'Take a deleted backup of the data keys off the record',
    role: 'admin',
    action: 'data-keys:backup',
    body: { schema: 'KeyBackupId', example: BACKUP },
    answers: { 200: { description: 'Whether it was on record.', schema: 'PersonalDeletion' } },
    errors: [...ERRORS, codes.storageFailed],
  },
} as const satisfies Readonly<Record<string, Operation>>;
