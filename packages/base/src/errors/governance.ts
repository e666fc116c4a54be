import type { ErrorTable } from './entry.ts';

/** HS-260x and HS-261x: stake, reputation and voting weights. */
export const GOVERNANCE_ERRORS = {} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const GOVERNANCE_CODES = {} as const satisfies Record<string, keyof typeof GOVERNANCE_ERRORS>;
