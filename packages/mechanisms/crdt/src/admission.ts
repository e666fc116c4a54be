import { validateKey } from '@hypersync/consensus-kit';
import type { ConvergentOp, RejectReason } from '@hypersync/interface';
import type { Delta } from './delta.ts';
import { decodeMutation } from './mutation.ts';
import { deltaOf, hasTypeConflict } from './objects.ts';
import type { ReplicaState } from './replica-state.ts';

export interface AdmissionContext {
  readonly self: number;
  /** Wall clock in microseconds since 1970, or 0 if the driver provides none. */
  readonly wall: number;
  /** State size in bytes above which mutations that add data are rejected. */
  readonly maxBytes: number;
}

/** Returns the delta for a mutation, or the reason to reject it. */
export function admit(
  state: ReplicaState,
  op: Extract<ConvergentOp, { kind: 'mutate' }>,
  { self, wall, maxBytes }: AdmissionContext,
): Delta | RejectReason {
  const badKey = validateKey(op.key);
  if (badKey !== null) return badKey;
  const mutation = decodeMutation(op.value);
  if (mutation === null || hasTypeConflict(state, op.key, mutation)) return 'invalid';
  const delta = deltaOf(state, op.key, mutation, self, wall);
  if (delta === null) return 'invalid';
  return delta.entries.length + delta.parts.length > 0 && state.bytes > maxBytes ? 'overloaded' : delta;
}
