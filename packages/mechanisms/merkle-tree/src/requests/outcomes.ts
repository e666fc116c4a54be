import type { Outcome, Position } from '@hypersync/interface';
import type { Positions } from '../positions.ts';

/** The form in which a write is answered. */
export type Reply = 'committed' | 'delete' | 'import';

/** Precedes the receipt of a delete that found no value. A plain receipt starts with the length of a root. */
const ABSENT = 0;

/** Marks the receipt of a delete that found no value, so that a retry gets the same answer. */
export function markAbsent(receipt: Uint8Array): Uint8Array {
  return Uint8Array.from([ABSENT, ...receipt]);
}

/** Returns the outcome of a write. `wasAbsent` says that a delete found no value. */
export function outcomeOf(reply: Reply, position: Position<'convergent'>, wasAbsent: boolean): Outcome<'convergent'> {
  if (reply === 'committed') return { kind: 'committed', position };
  return {
    kind: 'result',
    position,
    result: reply === 'import' ? { type: reply } : { type: reply, deleted: !wasAbsent },
  };
}

/** Returns the original outcome of a write that a client has retried. */
export function outcomeFromReceipt(reply: Reply, receipt: Uint8Array, positions: Positions): Outcome<'convergent'> {
  const wasAbsent = receipt[0] === ABSENT;
  return outcomeOf(reply, positions.fromReceipt(wasAbsent ? receipt.subarray(1) : receipt), wasAbsent);
}
