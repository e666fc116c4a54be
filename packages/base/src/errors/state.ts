import type { ErrorTable } from './entry.ts';

/** HS-24xx: ranges, transactions, leases, watches and restores in the built-in store. */
export const STATE_ERRORS = {
  'HS-2400': {
    title: 'Invalid store request',
    cause: 'A number in the request is out of range, or a transaction writes one key twice. Nothing was changed.',
    hint: 'Correct the part of the request that the message names.',
    exit: 65,
    http: 400,
  },
  'HS-2401': {
    title: 'Revision has been compacted',
    cause: 'The store keeps a limited history, and has discarded the revision that the read or watch needs.',
    hint: 'Read the keys at the current revision, then watch from the revision after it.',
    exit: 65,
    http: 410,
  },
  'HS-2402': {
    title: 'Revision has not been reached',
    cause: 'The revision is later than that of the store. It may come from another cluster.',
    hint: 'Read the keys at the current revision, and continue from there.',
    exit: 65,
    http: 400,
  },
  'HS-2403': {
    title: 'Lease not found',
    cause:
      'The lease has expired, was revoked or never existed. Its keys have been deleted. Under an access policy, the lease may also belong to another tenant or client.',
    hint: 'Grant a new lease and write the keys again. Stop any work that a lock on the old lease protected.',
    exit: 66,
    http: 404,
  },
  'HS-2404': {
    title: 'Lease already exists',
    cause: 'Another lease has the requested ID.',
    hint: 'Choose another ID, at random.',
    exit: 65,
    http: 409,
  },
  'HS-2405': {
    title: 'Restore cannot continue',
    cause:
      'The restore was abandoned or replaced by another one, its data is invalid, or the previous restore is still being merged. It has changed no key.',
    hint: 'Run hypersync snapshot restore again.',
    exit: 75,
    http: 409,
  },
  'HS-2406': {
    title: 'Invalid argument of a library call',
    cause:
      'A library was given an unknown option, a value that it cannot honor or store faithfully, or a transaction that would lose a part. The call has had no effect.',
    hint: 'Correct the argument that the message names.',
    exit: 65,
    http: 400,
  },
  'HS-2407': {
    title: 'Lock is busy',
    cause: 'The lock was tried once. Another client holds it or waits for it, or a former holder may still be acting.',
    hint: 'Try again later, or leave out --try to wait for the lock.',
    exit: 75,
    http: 409,
  },
  'HS-2450': {
    title: 'A state machine has failed its check',
    cause: '`checkStateMachine` found that members with this state machine would differ, or would stop.',
    hint: 'Correct the state machine at the command that the message names.',
    exit: 65,
    http: 400,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const STATE_CODES = {
  invalidStoreRequest: 'HS-2400',
  revisionCompacted: 'HS-2401',
  futureRevision: 'HS-2402',
  leaseNotFound: 'HS-2403',
  leaseExists: 'HS-2404',
  restoreFailed: 'HS-2405',
  invalidArgument: 'HS-2406',
  lockBusy: 'HS-2407',
  stateMachineCheckFailed: 'HS-2450',
} as const satisfies Record<string, keyof typeof STATE_ERRORS>;
