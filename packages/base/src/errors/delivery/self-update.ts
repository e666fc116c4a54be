import type { ErrorTable } from '../entry.ts';

/** The errors of updating the installer. */
export const SELF_UPDATE_ERRORS = {} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const SELF_UPDATE_CODES = {} as const satisfies Record<string, keyof typeof SELF_UPDATE_ERRORS>;
