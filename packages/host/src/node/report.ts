import type { Descriptor, NodeId, Status } from '@hypersync/interface';
import type { PeerState } from '@hypersync/network';
import { hasQuorum } from '../migration/compatibility.ts';
import type { MigrationPhase } from '../migration/coordinator.ts';
import type { Node } from './node.ts';

/** One member, as the reporting node sees it. */
export interface MemberReport {
  readonly id: NodeId;
  readonly weight: number;
  /**
   * The connection to this member; null for the reporting node. A member that is reachable but not participating is
   * shown as not `connected`, with the reason in `problem`.
   */
  readonly peer: PeerState | null;
}

/** A node's view of itself and its cluster, as shown by the command line, the REST API and the dashboard. */
export interface NodeReport {
  readonly node: NodeId;
  readonly epoch: number;
  readonly mechanism: { readonly id: string; readonly version: string; readonly guarantee: Descriptor['guarantee'] };
  readonly leader: NodeId | null;
  /** The mechanism's status; null while it is not running. */
  readonly status: Status | null;
  /** Why the mechanism is not running, or null if it is. */
  readonly fault: { readonly code: string; readonly message: string } | null;
  /** Under total order, the number of this epoch's decisions applied to the state machine. */
  readonly applied: number;
  readonly members: readonly MemberReport[];
  /**
   * Remaining fault tolerance: how many more members can fail before the quorum is lost. Negative if it is already
   * lost.
   */
  readonly mayStillFail: number;
  readonly migration: MigrationPhase;
}

/** Builds a node's status report. It also works for a node whose mechanism has failed. */
export async function reportOf(node: Node): Promise<NodeReport> {
  const { descriptor, epoch, member, leader } = node;
  const fault = node.ended ?? node.fault;
  const peers = new Map(node.peers.map((peer) => [peer.id, withAbsence(node, peer)]));
  const members = epoch.members.map(({ id, weight }) => ({ id, weight, peer: peers.get(id) ?? null }));
  return {
    node: node.id,
    epoch: epoch.number,
    mechanism: { id: descriptor.id, version: descriptor.version, guarantee: descriptor.guarantee },
    leader,
    status: fault === null ? await node.status().catch(() => null) : null,
    fault: fault === null ? null : { code: fault.code, message: fault.message },
    applied: member.state.applied,
    members,
    // A stopped or excluded node knows nothing about the health of the others.
    mayStillFail: node.ended === null ? mayStillFail(node, members) : 0,
    migration: node.migration.phase,
  };
}

function withAbsence(node: Node, peer: PeerState): PeerState {
  const absence = peer.connected ? node.absenceOf(peer.id) : null;
  return absence === null ? peer : { ...peer, connected: false, problem: absence };
}

/** Computes the worst case, in which the members with the most weight fail first. */
function mayStillFail({ id: self, descriptor, epoch, fault }: Node, members: readonly MemberReport[]): number {
  const available = members.filter(({ id, peer }) => (id === self ? fault === null : peer?.connected === true));
  const byWeight = available.toSorted((a, b) => b.weight - a.weight);
  const worksWithout = (count: number): boolean => hasQuorum(descriptor, epoch.config, members, byWeight.slice(count));
  if (!worksWithout(0)) return -1;
  let failed = 0;
  while (failed < available.length && worksWithout(failed + 1)) failed++;
  return failed;
}
