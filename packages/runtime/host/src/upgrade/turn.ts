/**
 * @file Decides whose turn it is. There is no coordinator: members restart in a fixed order and go back in the reverse
 * order. Each member waits until the members ahead of it have stored their steps, and only a stop of the upgrade undoes
 * a step. A late or lost report therefore only delays a turn. `mayRevert` gives the exceptions to the reverse order.
 */
import { mayStop } from '@hypersync/base/may-stop';
import type { JobStatus } from '@hypersync/base/updater';
import type { NodeId } from '@hypersync/interface';
import type { UpgradeOutcome, UpgradeStep } from './api.ts';
import type { Part } from './part.ts';

/** What a member knows about its cluster at one moment, by the same judgement as `hypersync status`. */
export interface ClusterView {
  /** Names the mechanism, the feature version and the members. */
  readonly fingerprint: string;
  readonly members: readonly NodeId[];
  readonly up: readonly NodeId[];
  readonly connected: readonly NodeId[];
  readonly leader: NodeId | null;
  /** Whether a write to this member can commit. */
  readonly isReady: boolean;
  /** Why this member's mechanism is not running; null if it is. */
  readonly fault: string | null;
  readonly isMigrating: boolean;
  /** Whether a scheduled epoch is beginning, during which healthy members are briefly behind or not ready. */
  readonly isEpochChanging?: boolean;
  readonly isQuorum: (members: readonly NodeId[]) => boolean;
  /**
   * Whether the requests of these members are enough to start or stop an upgrade. It is absent if any single member is
   * enough.
   */
  readonly canAuthorize?: (members: readonly NodeId[]) => boolean;
  readonly clusterId?: string | undefined;
}

/** Everything that a member's next step depends on. */
export interface Situation {
  readonly self: NodeId;
  readonly cluster: ClusterView;
  /** The last steps that the peers have reported for this upgrade. */
  readonly steps: ReadonlyMap<NodeId, UpgradeStep>;
  /** Whether this member has stopped, but too few other members have stopped for the cluster to follow. */
  readonly hasStoppedAlone: boolean;
  /** The peers that have gone back or refuse their turn, with the reasons that they give. */
  readonly withdrawn: ReadonlyMap<NodeId, string>;
  /** Whether a member has last reported to run the release and the tier of the upgrade. */
  readonly runsTarget: (member: NodeId) => boolean;
  /** The generation that this member runs. */
  readonly generation: number;
  /** The updater's work on this upgrade; null if it has none or is not connected. */
  readonly job: JobStatus | null;
  /** For how long this member has been ready, or not ready, and for how long no member has taken a step. */
  readonly readyMs: number;
  readonly unreadyMs: number;
  readonly idleMs: number;
  /** The time in ms since the Unix epoch. */
  readonly now: number;
}

/** A member that has been unable to commit for this long loses nothing by a restart. An election is shorter. */
const UNREADY_MS = 5000;

export const quoted = (ids: readonly NodeId[]): string => ids.map((id) => `"${id}"`).join(', ');

/** Returns a member's last known step, or undefined if it has reported none. */
export function stepOf(id: NodeId, part: Part, { self, steps }: Situation): UpgradeStep | undefined {
  return id === self ? part.step : steps.get(id);
}

/**
 * Whether this member may restart with the new release now. The first member waits until all others are prepared, and
 * each later member until all earlier ones are upgraded and up. Unless the member already runs the new generation, the
 * cluster must also be able to do without it.
 */
export function mayAdvance(part: Part, situation: Situation): boolean {
  const { self, cluster, job, generation } = situation;
  const { order } = part.upgrade;
  if (part.stop !== null || part.end !== null || cluster.isMigrating || job === null) return false;
  const earlier = order.slice(0, order.indexOf(self));
  const isTurn =
    earlier.length === 0
      ? order.slice(1).every((id) => stepOf(id, part, situation) === 'prepared')
      : earlier.every((id) => stepOf(id, part, situation) === 'upgraded' && cluster.up.includes(id));
  return isTurn && (job.generation === generation || mayStop(self, cluster, part.upgrade));
}

/**
 * Returns the members that have yet to roll back. The members after an unchanged member never had their turn, so they
 * are left out.
 */
export function yetToRevert(members: readonly NodeId[], part: Part, situation: Situation): readonly NodeId[] {
  const firstUnchanged = members.findIndex((id) => stepOf(id, part, situation) === 'unchanged');
  const affected = firstUnchanged < 0 ? members : members.slice(0, firstUnchanged);
  return affected.filter((id) => stepOf(id, part, situation) !== 'reverted');
}

/** Whether all members after this one in the order are back on their former release. */
export function isTurnToRevert(part: Part, situation: Situation): boolean {
  const { order } = part.upgrade;
  return yetToRevert(order.slice(order.indexOf(situation.self) + 1), part, situation).length === 0;
}

/**
 * Whether this member may restart with the release that it ran before. A member whose mechanism is not running may do
 * so at once. Any other waits for its turn, unless the upgrade has ended, and then until the cluster can do without it
 * or it has been unready for `UNREADY_MS`.
 */
export function mayRevert(part: Part, situation: Situation): boolean {
  const { self, cluster, unreadyMs } = situation;
  if (cluster.fault !== null) return true;
  const isTurn = part.end !== null || isTurnToRevert(part, situation);
  return isTurn && (mayStop(self, cluster, part.upgrade) || unreadyMs >= UNREADY_MS);
}

/** Returns how the upgrade has ended, as far as this member can tell; null if it has not. */
export function outcomeOf(part: Part, situation: Situation): UpgradeOutcome | null {
  const { order } = part.upgrade;
  const steps = order.map((id) => stepOf(id, part, situation));
  // A rollback starts at the last member, so only that member can tell that no rollback will start.
  if (part.stop === null)
    return order.at(-1) === situation.self && steps.every((step) => step === 'upgraded') ? 'done' : null;
  if (yetToRevert(order, part, situation).length > 0) return null;
  return steps[0] === 'unchanged' ? 'cancelled' : 'rolled-back';
}
