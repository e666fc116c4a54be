/** @file Commands for ranges, leases and locks, bundled as one chunk. */
export { compact, deleteKeys, readKeys } from './keys.ts';
export { lease } from './lease.ts';
export { lock } from './lock.ts';
export { verifyProof } from './verify-proof.ts';
export { watchKeys } from './watch-keys.ts';
export { call, operations } from './operations.ts';
export { verifyReceiptFile } from './verify-receipt.ts';
