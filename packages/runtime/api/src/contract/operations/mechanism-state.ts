import { codes } from '@hypersync/base';
import type { Operation } from '../operation.ts';
import { SESSION, TIMEOUT, WRITE_ERRORS } from './store-parameters.ts';

/** Operations that are passed to a mechanism without total order. */
export const MECHANISM_STATE = {
  listOperations: {
    method: 'GET',
    path: '/v1/operations',
    tag: 'data',
    summary: "List the running mechanism's own operations",
    description: 'The right to read, write or delete any key is enough.',
    role: 'read',
    action: 'keys:read',
    checksKeys: true,
    anyKeyAction: true,
    answers: { 200: { description: 'The operations, with their JSON Schemas.', schema: 'OwnOperations' } },
    errors: [codes.nodeNotReady, codes.nodeNotRunning],
  },
  callOperation: {
    method: 'POST',
    path: '/v1/operations/{name}',
    tag: 'data',
    summary: "Call one of the running mechanism's own operations",
    description:
      "The caller needs the right in the operation's `access`, for the `key` in the input or else for all keys. Only total-order mechanisms and crdt accept an Idempotency-Key.",
    role: 'read',
    action: 'keys:read',
    checksKeys: true,
    anyKeyAction: true,
    parameters: {
      name: { in: 'path', description: 'The operation.', schema: { type: 'string' }, example: 'counter.add' },
      ...TIMEOUT,
      ...SESSION,
    },
    body: { schema: 'OwnInput', example: { key: 'visits', amount: 1 } },
    idempotent: 'cluster',
    answers: { 200: { description: 'The operation was carried out.', schema: 'OwnOutput' } },
    errors: [...WRITE_ERRORS, codes.stateFull, codes.invalidDescriptor],
  },
  restoreSnapshot: {
    method: 'POST',
    path: '/v1/snapshot/restore',
    tag: 'data',
    summary: 'Restore a snapshot into an application or a mechanism without total order',
    description:
      "Send the file in one or more parts to the same node, at most a minute apart. The node verifies all of it, and then replaces the saved keys in batches. If that is interrupted, send the file again. The security settings are not changed. To check the keys without restoring them, follow the complete file with an empty part that has `more`. An application's state is always replaced as a whole, by a new epoch. Like a migration, that must reach members with more than a third of the voting weight under a Byzantine mechanism.",
    role: 'admin',
    action: 'backup:restore',
    body: { schema: 'SnapshotPart', example: { data: '{"schemaVersion":1,', more: true } },
    answers: { 200: { description: 'The part was received, or the file restored.', schema: 'SnapshotReceipt' } },
    errors: [
      ...WRITE_ERRORS,
      codes.stateFull,
      codes.restoreFailed,
      codes.restoreNeedsConsent,
      codes.snapshotCorrupt,
      codes.applicationMismatch,
      codes.applicationFailed,
      codes.migrationNotPossible,
      codes.migrationSuperseded,
      codes.migrationCancelled,
      codes.storageFailed,
    ],
  },
} as const satisfies Readonly<Record<string, Operation>>;
