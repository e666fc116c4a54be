/** @file The wording with which a node refuses a peer that it does not list. */
import { codes } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { PeerState } from './transport.ts';

export function describeNonMember(refuser: NodeId, refused: NodeId, epoch: number | undefined): string {
  return `node "${refuser}" does not list node "${refused}" as a member${epoch === undefined ? '' : ` of epoch ${epoch}`}`;
}

/** Returns the epoch in which a peer does not list this node; null unless it has refused this node and named one. */
export function refusingEpoch({ connected, problem }: PeerState): number | null {
  if (connected || problem?.startsWith(codes.peerNotAMember) !== true) return null;
  const epoch = / as a member of epoch (\d+)/.exec(problem)?.[1];
  return epoch === undefined ? null : Number(epoch);
}
