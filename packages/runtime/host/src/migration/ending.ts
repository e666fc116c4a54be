import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { Continuation } from '../continuation/continuation.ts';
import { encodeEpoch, type Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { withoutIdentity } from '../epoch/identity.ts';
import { canContinueWith, isContinuable } from '../epoch/lineage.ts';
import { unchangedEpoch } from '../governance/requests.ts';
import { hasEvents } from './data/losses.ts';
import { retiredWriters, type MigrationPlan } from './plan.ts';
import type { EpochStart } from './recent-epochs.ts';

/** Returns the error for a request that has outlasted its timeout, and that its caller may repeat to wait longer. */
export function unfinishedError(message: string): HyperSyncError {
  return new HyperSyncError(codes.requestTimeout, message, {
    hint: 'Run hypersync migrate status to see the outcome, and hypersync status to see which members are missing. It is safe to repeat the request.',
    details: { isRepeatable: true },
  });
}

/** From this many retired writers on, a change at which every member is present seals the epoch to drop them. */
const FOLD_WRITERS = 32;

/**
 * Returns the next epoch's members that have not passed their preflight. A plan lists a ready member without a reason.
 */
function unreadyMembersOf({ to, members }: MigrationPlan): readonly NodeId[] {
  return to.members.map(({ id }) => id).filter((id) => members[id] !== '');
}

/** Whether a plan seals an epoch that a majority could otherwise continue. */
export function endsLineage(member: EpochMember, plan: MigrationPlan): boolean {
  if (!canContinueWith(member, plan.to)) return isContinuable(member);
  // A seal drops the history of events, so a mechanism with events is sealed only when the limit on retired writers is
  // reached.
  const limit = hasEvents(member.descriptor) ? LIMITS.retiredWriters : FOLD_WRITERS;
  return unreadyMembersOf(plan).length === 0 && retiredWriters(member.genesis) >= limit;
}

/**
 * Has the members decide whether an epoch is continued, or whether the caller must seal it.
 *
 * @throws HS-2017 if they do not decide in time.
 * @throws HS-2054 if an earlier request has bound them to a seal, for which a member is missing.
 */
export async function decideEnding(
  continuation: Pick<Continuation, 'decide'>,
  member: EpochMember,
  plan: MigrationPlan,
  until: number,
): Promise<'continued' | 'seal'> {
  const { to, lost } = plan;
  const { number } = member.genesis.epoch;
  const absent = unreadyMembersOf(plan);
  const next = endsLineage(member, plan) ? null : to;
  const result = await continuation.decide(member, { next, lost, until });
  switch (result) {
    case 'continued':
      return result;
    case 'seal':
      if (absent.length === 0) return result;
      throw new HyperSyncError(
        codes.migrationSuperseded,
        `An earlier migration has begun to end epoch ${number}, which now needs every member: ${absent.join(', ')} must take part.`,
        {
          hint: 'Bring those members back, or if they are lost for good, remove them with hypersync members remove NAME --allow-weaker.',
        },
      );
    case 'not-handed-over':
      throw new HyperSyncError(
        codes.requestTimeout,
        'No remaining member has received all writes of the leaving ones in time, so nobody was removed.',
        { hint: 'Wait until hypersync status shows that the members have caught up, and repeat the request.' },
      );
    case 'no-majority':
      throw unfinishedError(
        `No majority has confirmed the end of epoch ${number} in time. The change may still finish.`,
      );
  }
}

/**
 * Checks that a coordinator has been removed by its own request, and not by a rival one.
 *
 * @param decided The request that has ended the coordinator's last epoch, or null if it has missed that.
 * @throws HS-2054 if it was another request.
 * @throws HS-2017 if it cannot tell, and has asked for more than its removal.
 */
export function requireOwnDeparture(self: NodeId, requested: Epoch, last: EpochStart, decided: Epoch | null): void {
  const { number } = requested;
  const unchanged = unchangedEpoch(last, number);
  const known = decided ?? { ...unchanged, members: unchanged.members.filter(({ id }) => id !== self) };
  if (Buffer.compare(encodeEpoch(withoutIdentity(known)), encodeEpoch(withoutIdentity(requested))) === 0) return;

  const hint = 'Run hypersync status on a remaining member, and repeat there what is left of the request.';
  if (decided !== null)
    throw new HyperSyncError(
      codes.migrationSuperseded,
      `Another change came first and has removed node "${self}", so epoch ${number} is not the one requested.`,
      { hint },
    );
  throw new HyperSyncError(
    codes.requestTimeout,
    `Node "${self}" has been removed, but has missed whether the rest of the request was carried out.`,
    { hint },
  );
}
