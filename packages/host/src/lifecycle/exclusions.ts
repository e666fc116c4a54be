import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { PeerState } from '@hypersync/network';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { isHonest } from '../epoch/fault-model.ts';

/** Why a node takes part in nothing any more, though nobody stopped it. */

/** `epoch`: null where the others only say that they do not know this node. */
export function noMemberSince(self: NodeId, epoch: number | null): HyperSyncError {
  const since = epoch === null ? 'any more: the others do not know it' : `since epoch ${epoch}`;
  return new HyperSyncError(codes.nodeNotInCluster, `${self} is no member of the cluster ${since}.`);
}

export function forgotten(self: NodeId, epoch: number): HyperSyncError {
  const message = `${self} took part in epoch ${epoch} with another data folder: what it promised there is gone.`;
  return new HyperSyncError(codes.storageCorrupt, message, { details: { node: self, epoch } });
}

/** A member that is just starting knows nobody for a moment. */
export const DISOWNED_MS = 10_000;

export const isRefusal = ({ problem }: PeerState): boolean => problem?.startsWith(codes.peerNotAMember) === true;

/** Nobody talks to this node, and members say that they do not know it: it was removed while it was away. */
export function isDisowned(
  member: Pick<EpochMember, 'beginning' | 'descriptor'> | null,
  peers: readonly PeerState[],
): boolean {
  if (member === null) return false;
  const { beginning, descriptor } = member;
  const refusing = new Set(peers.filter(isRefusal).map(({ id }) => id));
  if (refusing.size === 0 || peers.some(({ connected }) => connected)) return false;
  return isHonest({ ...beginning.epoch, faults: descriptor.faults }, ({ id }) => refusing.has(id));
}
