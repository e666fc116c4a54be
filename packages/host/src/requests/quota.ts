import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { Op } from '@hypersync/interface';
import type { EpochMember } from '../epoch/epoch-member.ts';

/** The rest is for writes that are on their way, and for what clients were answered. */
const SHARE = 3 / 4;

/**
 * Of a state that no snapshot can carry the log is kept whole, until memory ends on all members alike. So, as with etcd's quota, a write that
 * adds to a full state is not proposed. Throws HS-2060.
 */
export function demandRoom({ state, beginning }: EpochMember, op: Op): void {
  if (op.kind !== 'append') return;
  const quota = Math.floor(SHARE * Number(beginning.epoch.config['maxSnapshotBytes'] ?? LIMITS.beginningBytes));
  if (state.machine.outgrows?.(op.value, quota) === true)
    throw new HyperSyncError(codes.stateFull, `The state may have ${quota} bytes, and would have more.`, {
      details: { quota },
    });
}
