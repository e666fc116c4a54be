/** @file The one judgement of health behind `hypersync status`, the probes, upgrades and all client protocols. */
import { codes, type HyperSyncError } from '@hypersync/base';
import type { Descriptor, NodeId, Status } from '@hypersync/interface';
import { NOT_CONNECTED_YET, type PeerState } from '@hypersync/network';
import type { Epoch } from '../epoch/epoch.ts';
import type { Stall } from '../epoch/messages/vitals.ts';
import { quorumOf, remainingTolerance } from '../epoch/quorum.ts';

/**
 * The condition of a member. Only a member that is `up` counts toward the quorum.
 *
 * - `behind`: it is reachable, but lacks decisions that it should have by now, or the latest epoch.
 * - `failed`: it is reachable, but it is stalled, its mechanism is not running or its messages are ignored.
 * - `unreachable`: it is not connected, or has stopped sending heartbeats.
 */
export type MemberState = 'up' | 'behind' | 'failed' | 'unreachable';

/** One member, as the judging node sees it. */
export interface MemberHealth {
  readonly id: NodeId;
  /** The address for peer connections; empty if it is unknown. */
  readonly address: string;
  readonly state: MemberState;
  /** Why the member is not up; null if it is. */
  readonly problem: string | null;
  /** The weight that the mechanism currently gives to the member's votes. */
  readonly votingWeight: number;
  /** The number of decisions that the member has yet to apply; null if that is not known. */
  readonly lag: number | null;
  /** The versions of the member's runtime and plugin; null if it has not reported them. */
  readonly versions: { readonly runtime: string; readonly plugin: string } | null;
}

/** A member's state, and the reason if the member is not up. */
export type Condition = Pick<MemberHealth, 'state' | 'problem'>;

/** Why a node cannot serve writes. */
export interface Unreadiness {
  readonly kind: 'removed' | 'not-running' | 'stalled' | 'no-quorum' | 'behind' | 'waiting';
  readonly message: string;
}

/** A node's judgement of itself and its cluster. */
export interface Health {
  /** Whether a write sent to this node can commit. */
  readonly ready: boolean;
  /** Null if the node is ready. */
  readonly reason: Unreadiness | null;
  /** How many more members can fail before the quorum is lost. Negative if it is already lost. */
  readonly mayStillFail: number;
  readonly members: readonly MemberHealth[];
}

/** What a networked node knows about itself beyond its epoch. */
export interface Reporting {
  readonly runtimeVersion: string;
  /** The address at which peers reach the node. */
  readonly address: string;
}

/** The epoch that a migration leads to, and which of its members have passed their preflight checks. */
export interface MigrationReadiness {
  readonly epoch: number;
  readonly mechanism: string;
  readonly members: readonly { readonly id: NodeId; readonly ready: boolean }[];
}

/** A member's position relative to the cluster. */
export interface Lag {
  /** The number of decisions that the cluster has applied and the member has not. */
  readonly decisions: number;
  /** Whether the member is too far behind to count as healthy. */
  readonly isBehind: boolean;
}

/** What a node knows about one member. */
export interface MemberFacts extends Pick<MemberHealth, 'id' | 'address' | 'versions'> {
  /** Undefined for the judging node. */
  readonly peer: PeerState | undefined;
  /** Why the member does not participate although it may be reachable; null if no reason is known. */
  readonly absence: string | null;
  readonly stall: Stall | null;
  /** Whether the cluster has moved on to an epoch that the member has not entered. */
  readonly missesEpoch: boolean;
  /** What follows from a peer's announcements; null if nothing does. */
  readonly announced?: Condition | null;
  /** The members that a peer cannot count on. It names them only if the epoch runs in rounds. */
  readonly unreached?: readonly NodeId[];
  readonly lag: Lag | undefined;
}

/** Everything that the judgement depends on. */
export interface HealthFacts {
  readonly self: NodeId;
  readonly descriptor: Descriptor;
  readonly epoch: Epoch;
  readonly status: Status | null;
  /** Why the node was stopped or excluded, and why its mechanism is not running. */
  readonly ended: HyperSyncError | null;
  readonly fault: HyperSyncError | null;
  /** Whether the node refuses writes, because it is being removed. */
  readonly isLeaving?: boolean;
  /** Whether the node has restarted, and holds requests until its peers have announced their epochs. */
  readonly isAsking?: boolean;
  /** Why the node holds back requests or their answers, although it takes part in its mechanism. */
  readonly hindrance?: string | null;
  /** Whether another member leads and has recently reported that it reaches a quorum. */
  readonly leaderHasQuorum: boolean;
  readonly members: readonly MemberFacts[];
}

const STALL_PROBLEMS: Readonly<Record<Stall, string>> = {
  disk: 'its disk does not complete writes',
  commit: 'it reaches a quorum, but writes do not commit',
};

/** Judges a node and its cluster by the quorum that the mechanism applies and by each member's progress. */
export function judgeHealth(facts: HealthFacts): Health {
  const quorum = quorumOf(facts.descriptor, facts.epoch, facts.status?.detail, facts.status?.leader);
  const weights = new Map<NodeId, number>();
  for (const { id, weight } of quorum.voters) weights.set(id, weight);
  const conditions = facts.members.map((member) => conditionOf(member, facts));
  const working = facts.members.filter((_, i) => conditions[i]!.state === 'up');
  const cutOff = cutOffAmong(working, facts.self);
  const members = facts.members.map(({ id, address, versions, lag }, i): MemberHealth => {
    const { state, problem } = cutOff.get(id) ?? conditions[i]!;
    return { id, address, state, problem, votingWeight: weights.get(id) ?? 0, lag: lag?.decisions ?? null, versions };
  });
  const up = members.filter(({ state }) => state === 'up').map(({ id }) => id);
  const direct = remainingTolerance(quorum, up);
  // A follower of a crash-tolerant mechanism needs only its leader, even if it cannot reach the other members.
  const leader = facts.status?.leader;
  const followsLeader = facts.descriptor.faults.model === 'crash' && leader != null && up.includes(leader);
  const tolerance = followsLeader && facts.leaderHasQuorum ? Math.max(0, direct) : direct;
  const reason = reasonOf(facts, members, tolerance);
  // A stopped or excluded node knows nothing about the health of the others.
  return { ready: reason === null, reason, mayStillFail: facts.ended === null ? tolerance : 0, members };
}

function conditionOf(
  { id, peer, absence, stall, missesEpoch, announced = null, lag }: MemberFacts,
  { self, ended, fault }: HealthFacts,
): Condition {
  if (id === self) {
    const failure = ended ?? fault;
    if (failure !== null) return { state: 'failed', problem: `it has stopped with ${failure.code}` };
    if (stall !== null) return { state: 'failed', problem: STALL_PROBLEMS[stall] };
    if (absence !== null) return { state: 'behind', problem: absence };
  } else if (peer?.connected !== true) return { state: 'unreachable', problem: peer?.problem ?? NOT_CONNECTED_YET };
  else if (peer.suspected) return { state: 'unreachable', problem: 'it has stopped sending heartbeats' };
  else if (stall !== null) return { state: 'failed', problem: STALL_PROBLEMS[stall] };
  else if (absence !== null) return { state: 'failed', problem: absence };
  else if (announced !== null) return announced;
  if (missesEpoch) return { state: 'behind', problem: 'it has not entered the latest epoch' };
  if (lag?.isBehind === true) return { state: 'behind', problem: `it has yet to apply ${decisions(lag.decisions)}` };
  return { state: 'up', problem: null };
}

/**
 * Returns the peers to leave out so that all other members reach each other, as a round needs. Finding the fewest is
 * NP-hard, so the choice is greedy, and may leave out more than necessary.
 */
function cutOffAmong(members: readonly MemberFacts[], self: NodeId): ReadonlyMap<NodeId, Condition> {
  const cutOff = new Map<NodeId, Condition>();
  const names = (one: MemberFacts, other: MemberFacts): boolean =>
    one !== other && one.unreached?.includes(other.id) === true;
  for (let left = members; left.some((one) => one.unreached?.length);) {
    const peers = left
      .filter(({ id }) => id !== self)
      .map((one) => {
        const cuts = left.filter((other) => names(one, other) || names(other, one)).map(({ id }) => id);
        return { id: one.id, cuts, reported: left.filter((other) => names(one, other)).length };
      });
    // In a tie, the member that reported the cut is left out, so that a faulty member cannot have an honest member left
    // out instead.
    peers.sort((a, b) => b.cuts.length - a.cuts.length || b.reported - a.reported);
    // A peer that cannot reach this node must be left out in any case, which also removes its other cuts.
    const worst = peers.find(({ cuts }) => cuts.includes(self)) ?? peers.find(({ cuts }) => cuts.length > 0);
    if (worst === undefined) break;
    cutOff.set(worst.id, {
      state: 'failed',
      problem: `it cannot reach ${worst.cuts.map((id) => `"${id}"`).join(', ')}`,
    });
    left = left.filter(({ id }) => id !== worst.id);
  }
  return cutOff;
}

function reasonOf(
  { self, ended, fault, status, descriptor, isLeaving, isAsking, hindrance = null }: HealthFacts,
  members: readonly MemberHealth[],
  tolerance: number,
): Unreadiness | null {
  if (ended?.code === codes.nodeNotInCluster) return { kind: 'removed', message: ended.message };
  const failure = ended ?? fault;
  if (failure !== null)
    return { kind: 'not-running', message: `Node "${self}" is not participating: ${failure.code}: ${failure.message}` };
  const own = members.find(({ id }) => id === self);
  if (own?.state === 'failed') return { kind: 'stalled', message: `Node "${self}" is stalled: ${own.problem}.` };
  if (own?.state === 'behind')
    return { kind: 'behind', message: `Node "${self}" is behind the cluster: ${own.problem}.` };
  if (tolerance < 0) return { kind: 'no-quorum', message: `Node "${self}" cannot reach a quorum.` };
  if (isLeaving === true)
    return { kind: 'waiting', message: `Node "${self}" is waiting for a majority to decide on its removal.` };
  if (isAsking === true)
    return { kind: 'waiting', message: `Node "${self}" has just started, and is asking the others for their epochs.` };
  if (hindrance !== null) return { kind: 'waiting', message: hindrance };
  if (status?.ready === true) return null;
  const refusal = status?.detail['refusal'];
  if (typeof refusal === 'string') return { kind: 'waiting', message: `Node "${self}" refuses writes. ${refusal}` };
  const awaited =
    descriptor.capabilities.leader && status?.leader == null ? 'a leader' : 'its mechanism to become ready';
  return { kind: 'waiting', message: `Node "${self}" is waiting for ${awaited}.` };
}

const decisions = (count: number): string => (count === 1 ? '1 decision' : `${count} decisions`);
