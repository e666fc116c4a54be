import type { ErrorTable } from './entry.ts';

/** HS-27xx: the agent registry and the message router. */
export const AGENTS_ERRORS = {} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const AGENTS_CODES = {} as const satisfies Record<string, keyof typeof AGENTS_ERRORS>;
