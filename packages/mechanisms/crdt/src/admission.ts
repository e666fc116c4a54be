import { validateKey, type Rejection } from '@hypersync/consensus-kit';
import type { ConvergentOp } from '@hypersync/interface';
import type { Delta } from './delta.ts';
import type { Entry } from './entry.ts';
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
): Delta | Rejection {
  const badKey = validateKey(op.key);
  if (badKey !== null) return badKey;
  const mutation = decodeMutation(op.value);
  if (mutation === null || hasTypeConflict(state, op.key, mutation)) return 'invalid';
  const delta = deltaOf(state, op.key, mutation, self, wall);
  if (delta === null) return 'invalid';
  return state.bytes > maxBytes && addsData(state, delta) ? 'full' : delta;
}

/** A mutation that replaces entries with a shorter one adds nothing. It is the only way to shrink a register. */
function addsData(state: ReplicaState, { entries, parts, removed }: Delta): boolean {
  if (parts.length > 0 || entries.length === 0) return parts.length > 0;
  const sizeOf = (some: readonly Entry[]): number => some.reduce((sum, { payload }) => sum + payload.length, 0);
  return sizeOf(entries) >= sizeOf(state.lookUp(removed).entries);
}
