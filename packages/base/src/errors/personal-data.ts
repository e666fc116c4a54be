import type { ErrorTable } from './entry.ts';

/** HS-266x: personal data. */
export const PERSONAL_DATA_ERRORS = {} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const PERSONAL_DATA_CODES = {} as const satisfies Record<string, keyof typeof PERSONAL_DATA_ERRORS>;
