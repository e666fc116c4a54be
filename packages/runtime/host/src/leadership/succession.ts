/** @file Who leads, who is next, and which members can move the leadership. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { Descriptor, NodeId, Status } from '@hypersync/interface';
import { canAuthorize, type FaultModel } from '../epoch/fault-model.ts';

/**
 * How a mechanism is led.
 *
 * - `movable`: one member leads until it fails or hands over.
 * - `fixed`: one member leads until it fails.
 * - `rotating`: the members take turns.
 * - `none`: there is no leader.
 */
export type LeaderMode = 'movable' | 'fixed' | 'rotating' | 'none';

const IMMOVABLE = {
  fixed: 'cannot hand over the leadership in the installed version',
  rotating: 'rotates its leader by design, so the leader cannot be moved',
  none: 'has no leader to move',
} as const;

export function leaderModeOf({ capabilities }: Descriptor, status: Status | null): LeaderMode {
  if (!capabilities.leader) return 'none';
  if (status?.detail['rotatesLeader'] === true) return 'rotating';
  return capabilities.transfer === true || capabilities.resign === true ? 'movable' : 'fixed';
}

/**
 * Checks that a mechanism's leader can be moved.
 *
 * @throws HS-2019 unless the leader can be moved.
 */
export function requireMovable(mechanism: string, mode: LeaderMode): void {
  if (mode === 'movable') return;
  throw new HyperSyncError(codes.unsupportedOperation, `Mechanism "${mechanism}" ${IMMOVABLE[mode]}.`, {
    hint: 'To take a member out of service, stop it while hypersync status says that a failure is tolerated.',
  });
}

/** Returns the other members in the order of their IDs, starting after the leader and wrapping around. */
export function lineOfSuccession({ members }: Pick<FaultModel, 'members'>, leader: NodeId): readonly NodeId[] {
  const ids = members.map(({ id }) => id).toSorted();
  const place = ids.indexOf(leader);
  return [...ids.slice(place + 1), ...ids.slice(0, place)];
}

/**
 * Whether the requests of these members are enough to move the leadership. The leader's request alone is enough if the
 * fault model rules out that the leader and another member are both faulty. A faulty leader then loses the leadership
 * to an honest member, and so cannot ask again.
 */
export function canMoveLeader(model: FaultModel, leader: NodeId, askers: readonly NodeId[]): boolean {
  if (canAuthorize(model, askers)) return true;
  return askers.includes(leader) && lineOfSuccession(model, leader).every((id) => canAuthorize(model, [leader, id]));
}
