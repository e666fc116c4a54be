import { codes, HyperSyncError } from '@hypersync/base';
import { WHOLE, type Stability } from '@hypersync/governance';
import type { Lane, NodeId } from '@hypersync/interface';
import type { PeerAddress, PeerState, Transport } from '@hypersync/network';
import type { ClusterMember, Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { isHonest } from '../epoch/fault-model.ts';
import type { NodeParts } from './deps.ts';

/** The others among these members, each once, and where they are: as this node's own configuration says, else as the epoch's record does. */
export function contactsOf(
  members: readonly ClusterMember[],
  { self, addressOf }: Pick<NodeParts, 'self' | 'addressOf'>,
): readonly PeerAddress[] {
  const peers = new Map(members.map(({ id, address }) => [id, { id, address: addressOf(id) ?? address }]));
  peers.delete(self);
  return [...peers.values()];
}

/** To one member of an epoch, or to all others. */
export function sendToMembers(
  transport: Transport | null,
  { number, members }: Epoch,
  to: NodeId,
  bytes: Uint8Array,
  lane: Lane,
): void {
  if (transport === null) return;
  if (to !== 'all') return void transport.send(to, number, bytes, lane);
  for (const { id } of members) if (id !== transport.self) transport.send(id, number, bytes, lane);
}

/** What the network is like for a node now: how many of the others it hears, and how far away they are. */
export function stabilityOf(peers: readonly PeerState[]): Stability {
  const here = peers.filter(({ connected }) => connected);
  const ways = here.flatMap(({ roundTrip }) => (roundTrip === null ? [] : [roundTrip])).sort((a, b) => a - b);
  return {
    averageUptime: Math.floor((WHOLE * (here.length + 1)) / (peers.length + 1)),
    partitionEvents: peers.length - here.length,
    latency: ways[ways.length >> 1] ?? 0,
  };
}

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
