import type { TransferTimeouts } from './http/transfer-watch.ts';

/** @deprecated Use {@link TransferTimeouts}. */
export type Patience = TransferTimeouts;
