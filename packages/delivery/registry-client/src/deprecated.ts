import type { TransferTimeouts } from './transfer-watch.ts';

/** @deprecated Use {@link TransferTimeouts}. */
export type Patience = TransferTimeouts;
