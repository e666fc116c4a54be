import type { ErrorTable } from './entry.ts';

/** HS-254x and HS-255x: container handover and deploys. */
export const CONTAINER_ERRORS = {} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const CONTAINER_CODES = {} as const satisfies Record<string, keyof typeof CONTAINER_ERRORS>;
