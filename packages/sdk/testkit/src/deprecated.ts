/** @file The former names of renamed exports. */
import { checkAccountability } from './compliance/accountability.ts';

/** @deprecated Use {@link checkAccountability}. */
export const accountsOf = checkAccountability;
