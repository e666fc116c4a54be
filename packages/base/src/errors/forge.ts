import type { ErrorTable } from './entry.ts';

/** HS-250x and HS-251x: signed messages and the forge. */
export const FORGE_ERRORS = {} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const FORGE_CODES = {} as const satisfies Record<string, keyof typeof FORGE_ERRORS>;
