import { validateKey, type Rejection } from '@hypersync/consensus-kit';
import type { ConvergentOp } from '@hypersync/interface';
import type { KeyedSet } from './keyed-set.ts';
import { MAX_COUNTER, RESERVED, VALUE_BYTES } from './row.ts';

/**
 * Returns the reason to reject a write, or null if it is acceptable.
 * @param closed Whether this member has stopped writing in this epoch.
 * @param maxBytes The size limit of the set.
 */
export function rejectionOf(op: ConvergentOp, closed: boolean, set: KeyedSet, maxBytes: number): Rejection | null {
  if (op.kind !== 'put' && op.kind !== 'delete') return 'unsupported';
  if (closed) return 'sealed';
  const badKey = op.key.startsWith(RESERVED) ? 'invalid' : validateKey(op.key);
  if (badKey !== null) return badKey;
  const current = set.find(op.key);
  if (current?.counter === MAX_COUNTER) return 'superseded'; // the key's version counter is exhausted
  if (op.kind === 'delete' && current !== undefined) return null; // shrinks the state, so the size limit does not apply
  if (op.kind === 'put' && op.value.length > VALUE_BYTES) return 'too-large';
  return set.bytes <= maxBytes ? null : 'full';
}
