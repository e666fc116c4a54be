import type { ErrorTable } from './entry.ts';

/** HS-252x and HS-253x: federation roles and elections. */
export const ELECTION_ERRORS = {} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const ELECTION_CODES = {} as const satisfies Record<string, keyof typeof ELECTION_ERRORS>;
