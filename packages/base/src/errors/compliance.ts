import type { ErrorTable } from './entry.ts';

/** HS-262x to HS-265x: access policies and the audit log. */
export const COMPLIANCE_ERRORS = {} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const COMPLIANCE_CODES = {} as const satisfies Record<string, keyof typeof COMPLIANCE_ERRORS>;
