import type { ErrorTable } from './entry.ts';

/** HS-262x to HS-265x: access policies and the audit log. */
export const COMPLIANCE_ERRORS = {
  'HS-2620': {
    title: 'Invalid key for audit checkpoints',
    cause:
      'Checkpoints of the audit log are signed with an Ed25519 private key and verified with its public key, both in PEM format.',
    hint: 'Create a key with: openssl genpkey -algorithm ed25519 -out audit.key. Derive its public key with: openssl pkey -in audit.key -pubout.',
    exit: 78,
    http: 500,
  },
  'HS-2621': {
    title: 'Invalid audit checkpoint',
    cause:
      'There is no checkpoint at the given path, or a checkpoint is malformed, was modified, or was signed with a key that was not given.',
    hint: 'Check the path, and pass --public-key once for each key that has signed checkpoints of this node.',
    exit: 80,
    http: 500,
  },
  'HS-2622': {
    title: 'Invalid change of a legal hold',
    cause: 'The name or the reason is invalid, the hold to place is already in force, or the hold to release is not.',
    hint: 'Run hypersync audit holds to list the holds in force.',
    exit: 64,
    http: 400,
  },
  'HS-2623': {
    title: 'Legal holds cannot be read',
    cause:
      'The file holds.jsonl beside the audit log is unreadable, damaged or shorter than it was. Any hold may be in force, so retention removes nothing.',
    hint: 'Repair the file or its permissions. The audit log has an entry for each change of a hold.',
    exit: 65,
    http: 500,
  },
  'HS-2624': {
    title: 'Audit log cannot be written',
    cause:
      'The disk of the audit log is full or failing, and the when_full setting makes the node refuse requests that it could not audit.',
    hint: 'Free space on the disk of the audit log. The node resumes by itself; until then, use another member.',
    exit: 75,
    http: 503,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const COMPLIANCE_CODES = {
  invalidCheckpointKey: 'HS-2620',
  invalidCheckpoint: 'HS-2621',
  invalidHold: 'HS-2622',
  holdsUnreadable: 'HS-2623',
  auditUnavailable: 'HS-2624',
} as const satisfies Record<string, keyof typeof COMPLIANCE_ERRORS>;
