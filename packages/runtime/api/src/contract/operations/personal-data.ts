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
] as const;

const SUBJECT = { subject: 'customer-4711' } as const;
const ADDRESS = { ...SUBJECT, purpose: 'billing', name: 'address' } as const;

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
    errors: [codes.personalDataDisabled],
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
    errors: [...ERRORS, codes.storageFailed],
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
} as const satisfies Readonly<Record<string, Operation>>;
