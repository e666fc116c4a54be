import { codes, HyperSyncError } from '@hypersync/base';
import { WHOLE, type Stability } from '@hypersync/governance';
import type { Lane, NodeId } from '@hypersync/interface';
import { refusingEpoch, type PeerAddress, type PeerState, type Transport } from '@hypersync/network';
import type { StoredExclusion } from '../datadir/exclusion-file.ts';
import type { ClusterMember, Epoch, Genesis } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { periodsSince } from '../epoch/epoch-history.ts';
import { includesHonestMember, needsAllToSeal } from '../epoch/fault-model.ts';
import { isContinuable } from '../epoch/lineage.ts';
import type { NodeDeps } from './deps.ts';

type Located = Pick<ClusterMember, 'id' | 'address' | 'hasMoved'>;

/**
 * Returns the address of each other member, without duplicates. A locally configured address overrides the one in the
 * epoch record, unless the member has moved. It is then the fallback, because it may lead through a NAT or a proxy.
 */
export function peerAddresses(
  members: readonly Located[],
  deps: Pick<NodeDeps, 'self' | 'addressOf' | 'configuredPeers'>,
  current: EpochMember | null,
): readonly PeerAddress[] {
  const newcomers = current === null ? [] : configuredNewcomers(current, deps);
  const roaming = current !== null && needsAllToSeal(current.descriptor) && { mayMove: true };
  const peers = new Map<NodeId, PeerAddress>();
  for (const member of [...newcomers.map((name) => ({ id: name, address: '' })), ...members])
    peers.set(member.id, { ...locate(member, deps.addressOf(member.id)), ...roaming });
  peers.delete(deps.self);
  return [...peers.values()];
}

function locate({ id, address, hasMoved }: Located, configured: string | null): PeerAddress {
  if (hasMoved !== true) return { id, address: configured ?? address };
  const hasFallback = configured !== null && configured !== '' && configured !== address;
  return { id, address, ...(hasFallback && { fallbackAddress: configured }) };
}

/**
 * Returns the configured peers that have never been members, as far as this node knows. A majority may have replaced
 * all that it knows while it was away, and it can then learn the current epoch only from these.
 */
export function configuredNewcomers(member: EpochMember, deps: Pick<NodeDeps, 'configuredPeers'>): readonly NodeId[] {
  if (!isContinuable(member)) return [];
  const newcomers = new Set(deps.configuredPeers);
  for (const { members } of periodsSince(member.genesis, 1)) for (const { id } of members) newcomers.delete(id);
  return [...newcomers];
}

/** Sends a mechanism message to one member of an epoch, or to all others if `to` is `all`. */
export function sendToMembers(
  transport: Pick<Transport, 'self' | 'send'>,
  { number, members }: Epoch,
  to: NodeId,
  bytes: Uint8Array,
  lane: Lane,
): void {
  if (to !== 'all') return void transport.send(to, number, bytes, lane);
  for (const { id } of members) if (id !== transport.self) transport.send(id, number, bytes, lane);
}

/** Summarizes current network conditions: the share of connected members and the median round-trip time. */
export function stabilityOf(peers: readonly PeerState[]): Stability {
  const reachable = peers.filter(({ connected }) => connected);
  const roundTrips = reachable
    .flatMap(({ roundTrip }) => (roundTrip === null ? [] : [roundTrip]))
    .sort((a, b) => a - b);
  return {
    averageUptime: Math.floor((WHOLE * (reachable.length + 1)) / (peers.length + 1)),
    partitionEvents: peers.length - reachable.length,
    latency: roundTrips[roundTrips.length >> 1] ?? 0,
  };
}

/**
 * Returns the error for a node that is not a member of a new epoch. The removal is planned unless the node has been
 * convicted since it entered `lastEpoch`.
 */
export function removedError(self: NodeId, lastEpoch: number, { epoch, convictions = [] }: Genesis): HyperSyncError {
  const isConvicted = convictions.some((one) => one.member === self && one.epoch >= lastEpoch);
  return notMemberError(self, `it was removed in epoch ${epoch.number}`, !isConvicted);
}

/** Returns the error for a node that infers its removal from peers' refusals, which a wrong setup can cause too. */
export function presumedRemovedError(self: NodeId): HyperSyncError {
  return notMemberError(self, 'the other members do not recognize it', false);
}

/** Returns the error for a node that has found an exclusion in its data directory, or is storing one. */
export function exclusionError(self: NodeId, { kind, epoch }: StoredExclusion): HyperSyncError {
  if (kind === 'outdated') return stateLostError(self, epoch);
  if (kind === 'refused') return presumedRemovedError(self);
  if (kind === 'removed') return notMemberError(self, 'it was removed', true);
  return new HyperSyncError(
    codes.nodeNotRunning,
    `Node "${self}" has stopped serving, because its cluster was founded under the names of an older one. That may be a single old host, so first run hypersync status on the members of both. Then stop the members of the cluster that you do not want, copy their data directories if you need their writes, run hypersync wipe --force --forget-cluster on each, and start them with --join true. If you keep this cluster, also delete the file "excluded" in this node's data directory, and restart it.`,
    { hint: 'Use another member meanwhile.' },
  );
}

function notMemberError(self: NodeId, reason: string, isPlanned: boolean): HyperSyncError {
  const message = `Node "${self}" is no longer a member of the cluster: ${reason}.`;
  return new HyperSyncError(codes.nodeNotInCluster, message, isPlanned ? { details: { planned: true } } : {});
}

const REJOINS = 'It keeps its files, and waits for the other members to readmit it.';
const REPLACE =
  'Stop it, and put its current data directory back if you have that. Otherwise copy the directory if you need writes that only it has, run hypersync wipe --force, and start the node.';

/** Returns the error for a node that came back to an epoch after losing its state. */
export function stateLostError(self: NodeId, epoch: number, rejoins = false): HyperSyncError {
  const message = `Node "${self}" took part in epoch ${epoch} with a different data directory, or with a newer state of this one. Votes and log entries of that epoch are lost, so it cannot catch up safely.`;
  return new HyperSyncError(codes.storageCorrupt, message, {
    hint: rejoins ? REJOINS : REPLACE,
    details: { node: self, epoch },
  });
}

/** How long after a refusal to wait before presuming removal. A peer that is just starting briefly refuses everyone. */
export const PRESUMED_REMOVED_MS = 10_000;

/** Whether the peer refused this node because it is not a member. */
export const isRefusal = ({ problem }: PeerState): boolean => problem?.startsWith(codes.peerNotAMember) === true;

/**
 * Whether this node was presumably removed while it was offline: no peer is connected, and enough members refuse it as
 * a non-member.
 */
export function isPresumedRemoved(
  member: Pick<EpochMember, 'genesis' | 'descriptor'> | null,
  peers: readonly PeerState[],
): boolean {
  if (member === null) return false;
  const { genesis, descriptor } = member;
  const refusing = new Set(peers.filter(isRefusal).map(({ id }) => id));
  if (refusing.size === 0 || peers.some(({ connected }) => connected)) return false;
  return includesHonestMember({ ...genesis.epoch, faults: descriptor.faults }, ({ id }) => refusing.has(id));
}

/**
 * Whether enough members refuse this node from a later epoch that one must be honest. Nodes that were removed together
 * would otherwise stay connected to each other, and go on serving.
 */
export function isRefusedByLaterEpoch(
  { genesis: { epoch }, descriptor }: EpochMember,
  peers: readonly PeerState[],
): boolean {
  const refusing = peers.filter((peer) => (refusingEpoch(peer) ?? 0) > epoch.number).map(({ id }) => id);
  return includesHonestMember({ ...epoch, faults: descriptor.faults }, ({ id }) => refusing.includes(id));
}
