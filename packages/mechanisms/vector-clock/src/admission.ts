import { fromRecord, validateKey, type Vector } from '@hypersync/consensus-kit';
import type { CausalOp, NodeId, RejectReason, VersionVector } from '@hypersync/interface';
import { VALUE_BYTES } from './event.ts';

/** Returns the reason to reject a put outright, or null if it is acceptable. */
export function rejectionOf(
  op: CausalOp,
  after: VersionVector | undefined,
  members: readonly NodeId[],
  frozen: boolean,
): RejectReason | null {
  if (op.kind !== 'put') return 'unsupported';
  if (frozen) return 'sealed';
  const badKey = validateKey(op.key);
  if (badKey !== null) return badKey;
  if (op.value.length > VALUE_BYTES) return 'too-large';
  if (after !== undefined && fromRecord(members, after) === null) return 'invalid';
  return op.context !== null && fromRecord(members, op.context) === null ? 'invalid' : null;
}

/** Returns the causal context of a put as a vector, or null for a blind write. */
export function contextOf(members: readonly NodeId[], op: CausalOp): Vector | null {
  return op.context === null ? null : fromRecord(members, op.context);
}
