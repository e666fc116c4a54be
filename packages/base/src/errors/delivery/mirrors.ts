import type { ErrorTable } from '../entry.ts';

/** HS-1765 to HS-1767: a vendor's mirrors. */
export const MIRROR_ERRORS = {
  'HS-1765': {
    title: 'A mirror is behind',
    cause: 'The workspace has the change, but an npm registry that mirrors it could not be brought up to date.',
    hint: 'Remove the cause that the message gives for each mirror, and run hyper-publish mirror sync.',
    exit: 69,
    http: 502,
  },
  'HS-1766': {
    title: 'Mirror cannot be used',
    cause: 'The mirror is unknown or registered twice, its credential is missing, or anybody can read it.',
    hint: 'Run hyper-publish mirror list, and correct the mirror with hyper-publish mirror add.',
    exit: 78,
    http: 409,
  },
  'HS-1767': {
    title: 'Publication could not be pushed',
    cause: 'A mirror gets a publication only after the Git remote has it, and Git could not commit or push it.',
    hint: 'Commit tree/ and push it. If another copy has published meanwhile, discard this one and repeat the command in a new clone.',
    exit: 69,
    http: 502,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const MIRROR_CODES = {
  mirrorBehind: 'HS-1765',
  mirrorRefused: 'HS-1766',
  pushFailed: 'HS-1767',
} as const satisfies Record<string, keyof typeof MIRROR_ERRORS>;
