import type { ErrorTable } from '../entry.ts';

/** The errors of fleet reports. */
export const FLEET_ERRORS = {} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const FLEET_CODES = {} as const satisfies Record<string, keyof typeof FLEET_ERRORS>;
