/** @file The wording with which a node refuses a peer that it does not list. */
import { codes } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { PeerState } from './transport.ts';

export function describeNonMember(refuser: NodeId, refused: NodeId, epoch?: number, clusterId?: string): string {
  const where = `${epoch === undefined ? '' : ` of epoch ${epoch}`}${clusterId === undefined ? '' : ` in cluster ${clusterId}`}`;
  return `node "${refuser}" does not list node "${refused}" as a member${where}`;
}

/** Returns the epoch in which a peer does not list this node; null unless it has refused this node and named one. */
export function refusingEpoch(peer: Pick<PeerState, 'connected' | 'problem'>): number | null {
  const epoch = fromRefusal(peer, / as a member of epoch (\d+)/);
  return epoch === null ? null : Number(epoch);
}

/**
 * Returns the ID of the cluster in which a peer does not list this node; null unless its refusal names one.
 * @internal
 */
export function refusingCluster(peer: Pick<PeerState, 'connected' | 'problem'>): string | null {
  return fromRefusal(peer, / as a member(?: of epoch \d+)? in cluster ([0-9a-f]{32})/);
}

function fromRefusal({ connected, problem }: Pick<PeerState, 'connected' | 'problem'>, pattern: RegExp): string | null {
  if (connected || problem?.startsWith(codes.peerNotAMember) !== true) return null;
  return pattern.exec(problem)?.[1] ?? null;
}
