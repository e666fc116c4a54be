import type { ErrorTable } from './entry.ts';

/** HS-208x: the audit log. */
export const OBSERVE_ERRORS = {
  'HS-2081': {
    title: 'Audit log was modified',
    cause:
      'The hash chain of the audit log is broken because an entry was changed, removed or inserted, or the head that you recorded elsewhere is missing.',
    hint: 'Preserve the files, find out who had write access, and compare the log with those of the other members.',
    exit: 80,
    http: 500,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const OBSERVE_CODES = {
  auditLogModified: 'HS-2081',
} as const satisfies Record<string, keyof typeof OBSERVE_ERRORS>;
