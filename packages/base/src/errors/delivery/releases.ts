import type { ErrorTable } from '../entry.ts';

/** The errors of releases and channels. */
export const RELEASE_ERRORS = {} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const RELEASE_CODES = {} as const satisfies Record<string, keyof typeof RELEASE_ERRORS>;
