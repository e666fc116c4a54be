import type { ErrorTable } from '../entry.ts';

/** The errors of the SDK packages. */
export const SDK_ERRORS = {} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const SDK_CODES = {} as const satisfies Record<string, keyof typeof SDK_ERRORS>;
