import type { TransferTimeouts } from './transport.ts';

/** @deprecated Use {@link TransferTimeouts}. */
export type Patience = TransferTimeouts;
