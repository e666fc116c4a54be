import type { Descriptor, NodeId, Status } from '@hypersync/interface';
import type { PeerState } from '@hypersync/network';
import { canGoOn } from '../migration/compatibility.ts';
import type { MigrationPhase } from '../migration/coordinator.ts';
import type { Node } from './node.ts';

export interface MemberReport {
  readonly id: NodeId;
  readonly weight: number;
  /** As this node sees it; null for itself. Who can be reached and takes no part is not `connected`, and `problem` says why. */
  readonly peer: PeerState | null;
}

/** What a node knows of itself and its cluster: what the command line, the REST API and the dashboard show. */
export interface NodeReport {
  readonly node: NodeId;
  readonly epoch: number;
  readonly mechanism: { readonly id: string; readonly version: string; readonly guarantee: Descriptor['guarantee'] };
  readonly leader: NodeId | null;
  /** What the mechanism says of itself; null while it does not run. */
  readonly status: Status | null;
  /** Why it does not run: code and message; null while it does. */
  readonly fault: { readonly code: string; readonly message: string } | null;
  /** Total order: decisions of this epoch that are in the state. */
  readonly applied: number;
  readonly members: readonly MemberReport[];
  /** How many of the members that are here now may still go before the cluster stops; below 0, it has stopped. */
  readonly mayStillFail: number;
  readonly migration: MigrationPhase;
}

/** Asks the mechanism; a node that has failed is reported, too. */
export async function reportOf(node: Node): Promise<NodeReport> {
  const { descriptor, epoch, member, leader } = node;
  const fault = node.ended ?? node.fault;
  const peers = new Map(node.peers.map((peer) => [peer.id, partOf(node, peer)]));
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
    // Who is out knows nothing of how the others are.
    mayStillFail: node.ended === null ? mayStillFail(node, members) : 0,
    migration: node.migration.phase,
  };
}

function partOf(node: Node, peer: PeerState): PeerState {
  const absence = peer.connected ? node.absenceOf(peer.id) : null;
  return absence === null ? peer : { ...peer, connected: false, problem: absence };
}

/** The heaviest go first: that is how many may fail whoever they are. */
function mayStillFail({ id: self, descriptor, epoch, fault }: Node, members: readonly MemberReport[]): number {
  const here = members.filter(({ id, peer }) => (id === self ? fault === null : peer?.connected === true));
  const falling = here.toSorted((a, b) => b.weight - a.weight);
  const worksWithout = (count: number): boolean => canGoOn(descriptor, epoch.config, members, falling.slice(count));
  if (!worksWithout(0)) return -1;
  let failed = 0;
  while (failed < here.length && worksWithout(failed + 1)) failed++;
  return failed;
}
