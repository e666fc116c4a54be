/** @file What a node can conclude about itself and its peers. Nothing here changes the state. */
import type { Descriptor, NodeId } from '@hypersync/interface';
import type { ClusterMember, Epoch } from '../epoch/epoch.ts';
import { faultModelOf, faultyStores, includesHonestMember, type FaultModel } from '../epoch/fault-model.ts';
import { foundingEpochOf, storageIdIn, type IdentityReport, type MemberStatus } from '../epoch/identity.ts';
import { hasIdentity } from '../epoch/old-rules.ts';
import { quorumOf } from '../epoch/quorum.ts';
import { commitsLocally } from '../epoch-kinds/kind-of.ts';
import { isConnectionRefused } from '../primitives/link-problems.ts';
import { isVoter, peerOf } from './peer.ts';
import { basePhase, type Lifecycle, type LoadedEpoch } from './state.ts';

/** The members whom a node asks about its cluster. */
export interface KnownCluster extends FaultModel {
  readonly members: readonly ClusterMember[];
  readonly descriptor: Descriptor;
}

/** Returns the ID of the node's cluster. A node that has lost its data takes the ID from its cluster file. */
export function clusterIdOf({ epoch, memory }: Lifecycle): string | null {
  if (epoch === null) return memory.cluster?.clusterId ?? null;
  return epoch.record.clusterId ?? memory.identity.clusterId;
}

/** Whether an epoch is the first of a cluster whose ID the node has yet to learn. */
export function isUnfounded({ setup, memory }: Lifecycle, epoch: Epoch | undefined): boolean {
  return setup.identity !== null && epoch?.number === 1 && hasIdentity(epoch) && memory.identity.clusterId === null;
}

/** Returns the summary of the node's phase that all releases understand. */
export function statusOf(node: Lifecycle): MemberStatus {
  const { epoch, memory } = node;
  if (epoch === null) return memory.identity.lostIn > 0 ? 'lost' : 'blank';
  const { kind } = basePhase(node);
  if (kind === 'awaiting-admission') return isUnfounded(node, epoch.record) ? 'blank' : 'lost';
  if (kind === 'outdated' || kind === 'old-copy') return 'lost';
  return isUnfounded(node, epoch.record) ? 'founding' : 'member';
}

/** Whether a node with this status has no usable data. */
export function isWithoutData(status: MemberStatus | undefined): boolean {
  return status === 'blank' || status === 'lost';
}

/** Whether the node waits for an epoch that admits it. */
export function awaitsAdmission(node: Lifecycle): boolean {
  return node.epoch === null || basePhase(node).kind === 'awaiting-admission';
}

/** Returns the epoch that the node announces to its peers; 0 while it waits for one. */
export function announcedEpochOf(node: Lifecycle): number {
  return awaitsAdmission(node) ? 0 : node.epoch!.record.number;
}

/** Returns the last epoch in which the node may have voted, with any storage ID, as far as it knows. */
export function lastEpochOf({ epoch, memory }: Lifecycle): number {
  return Math.max(epoch?.record.number ?? memory.cluster?.epoch ?? 0, memory.identity.lostIn);
}

/** Whether the cluster file knows later members than the data directory does. */
export function followsClusterFile(node: Lifecycle): boolean {
  const { epoch, memory } = node;
  return (memory.cluster?.epoch ?? 0) > (epoch?.record.number ?? 0) && isWithoutData(statusOf(node));
}

/** Every step asks several times for the cluster of the node's epoch. */
const clusters = new WeakMap<LoadedEpoch, KnownCluster>();

function clusterOf({ descriptor, record }: Pick<LoadedEpoch, 'descriptor' | 'record'>): KnownCluster {
  return { ...faultModelOf(descriptor, record), members: record.members, descriptor };
}

/**
 * Returns the latest members and mechanism that the node knows, from its epoch, its cluster file or its configuration.
 */
export function knownClusterOf(node: Lifecycle): KnownCluster {
  const { epoch, setup, memory } = node;
  let record = epoch?.record ?? setup.configured;
  if (followsClusterFile(node)) {
    // The cluster file holds no settings. The epoch's settings apply only if the mechanism is the same.
    const { members, mechanism } = memory.cluster!;
    const config = mechanism === record.mechanism ? record.config : setup.defaultsOf(mechanism);
    record = { ...record, members, mechanism, config };
  }
  if (record === epoch?.record) return clusters.getOrInsertComputed(epoch, clusterOf);
  return clusterOf({ descriptor: setup.descriptorOf(record.mechanism), record });
}

/** Returns the other members of the known cluster. */
export function othersOf(node: Lifecycle): readonly NodeId[] {
  const ids = knownClusterOf(node).members.map(({ id }) => id);
  return ids.filter((id) => id !== node.setup.self);
}

export function isMemberOf({ members }: Pick<FaultModel, 'members'>, node: NodeId): boolean {
  return members.some(({ id }) => id === node);
}

/** Returns the peers that are connected. */
export function connectedOf({ facts }: Lifecycle): readonly NodeId[] {
  return facts.links.filter(({ connected }) => connected).map(({ id }) => id);
}

/**
 * Whether a peer's host has refused the connection, so that no node runs there. After any other failure, the peer may
 * be running.
 */
export function isPortClosed({ facts }: Lifecycle, peer: NodeId): boolean {
  return facts.links.some(({ id, problem }) => id === peer && isConnectionRefused(problem));
}

/** Whether these nodes are a quorum of the known cluster. If the mechanism needs no quorum, a majority is required. */
export function isQuorum(node: Lifecycle, ids: readonly NodeId[]): boolean {
  const cluster = knownClusterOf(node);
  if (commitsLocally(cluster.descriptor)) return 2 * ids.length > cluster.members.length;
  return quorumOf(cluster.descriptor, cluster).isMetBy(ids);
}

/** Whether a peer has its data. One that has sent no report counts as having it. */
export function hasData(node: Lifecycle, id: NodeId): boolean {
  return (peerOf(node, id).report?.status ?? 'member') === 'member';
}

/** Returns the connected peers of the node's cluster that have their data. */
export function intactPeersOf(node: Lifecycle): readonly NodeId[] {
  return connectedOf(node).filter((id) => hasData(node, id) && !isForeign(node, id));
}

/**
 * Whether these nodes with data could start an epoch. A node that this node does not know counts as a further member.
 */
export function areEnoughToReadmit(node: Lifecycle, intact: readonly NodeId[]): boolean {
  const cluster = knownClusterOf(node);
  const unknown = intact.filter((id) => !isMemberOf(cluster, id)).map((id) => ({ id, weight: 1 }));
  const members = [...cluster.members, ...unknown];
  if (!commitsLocally(cluster.descriptor)) return quorumOf(cluster.descriptor, { ...cluster, members }).isMetBy(intact);
  const connected = connectedOf(node);
  const areAllHere = othersOf(node).every((id) => connected.includes(id));
  return 2 * intact.length > members.length || (intact.length > 0 && areAllHere);
}

/** Returns the members whose reports a node weighs. A node that waits for admission leaves itself out. */
export function trustedBy(node: Lifecycle): FaultModel {
  const cluster = knownClusterOf(node);
  if (!awaitsAdmission(node)) return cluster;
  return { ...cluster, members: cluster.members.filter(({ id }) => id !== node.setup.self) };
}

/**
 * Whether at least one of these peers must be honest. If the fault model allows no lies, any peer is enough, even a
 * non-member.
 */
export function isCredible(node: Lifecycle, peers: readonly NodeId[]): boolean {
  if (peers.length === 0) return false;
  const cluster = trustedBy(node);
  if (cluster.faults.model === 'crash' && faultyStores(cluster.config) === 0) return true;
  return includesHonestMember(cluster, ({ id }) => peers.includes(id)) || areNamedByOperator(node, peers);
}

/** Returns the configured peers that have never been members, as far as the node knows. */
export function newcomersOf(node: Lifecycle): readonly NodeId[] {
  const cluster = knownClusterOf(node);
  return node.setup.configuredPeers.filter((id) => !isMemberOf(cluster, id) && node.epoch?.hasBeenMember(id) !== true);
}

/**
 * Whether the operator vouches for these peers by listing them in the configuration. Under a Byzantine mechanism, a
 * node cannot verify the successors of the members that it knows. The list counts only while the node has no quorum, so
 * that an outdated list cannot mislead a working cluster.
 */
function areNamedByOperator(node: Lifecycle, peers: readonly NodeId[]): boolean {
  const { self, configuredPeers } = node.setup;
  const newcomers = newcomersOf(node).filter((id) => id !== self);
  const others = othersOf(node);
  const isStillThere = (id: NodeId): boolean => others.includes(id) && !peers.includes(id);
  if (newcomers.length === 0 || isQuorum(node, [self, ...connectedOf(node).filter(isStillThere)])) return false;
  const named = [self, ...newcomers, ...others.filter((id) => configuredPeers.includes(id))];
  const listed = { ...knownClusterOf(node), members: named.map((id) => ({ id, weight: 1 })) };
  return includesHonestMember(listed, ({ id }) => peers.includes(id));
}

/**
 * Returns the first storage ID that a member has presented to this node. Returns null if there is none, or if the
 * member was free to change its ID since.
 */
export function firstSeenOf({ seen, setup }: Lifecycle, epoch: Epoch, member: NodeId): string | null {
  const isCurrent = seen.epoch >= storageIdsFixedSince(epoch, setup.identity !== null);
  return isCurrent && Object.hasOwn(seen.storageIds, member) ? seen.storageIds[member]! : null;
}

/** Returns the epoch since which a member without an entry in the record must have kept its storage ID. */
export function storageIdsFixedSince(epoch: Epoch, canRejoin: boolean): number {
  return canRejoin && hasIdentity(epoch) ? foundingEpochOf(epoch) : epoch.number;
}

/** Returns the storage ID with which a member must vote; null if the ID is unknown or the peer is not a member. */
export function expectedOf(node: Lifecycle, peer: NodeId): string | null {
  const epoch = node.epoch?.record;
  if (epoch === undefined || !isMemberOf(epoch, peer)) return null;
  return storageIdIn(epoch, peer) ?? firstSeenOf(node, epoch, peer);
}

/** Whether the sender of a report knows this node by another storage ID. */
export function isObjection({ memory }: Lifecycle, { status, expected }: IdentityReport): boolean {
  return !isWithoutData(status) && expected !== null && expected !== memory.identity.storageId;
}

/** Whether a peer has the data of another cluster. The handshake names the cluster only if the peer votes. */
export function isForeign(node: Lifecycle, id: NodeId): boolean {
  const clusterId = clusterIdOf(node);
  const { introduction, report } = peerOf(node, id);
  if (clusterId === null || introduction === null) return false;
  if (introduction.clusterId !== null) return introduction.clusterId !== clusterId;
  if (report === null || introduction.epoch === 0) return false;
  if (report.clusterId !== null) return !isVoter(introduction) && report.clusterId !== clusterId;
  // A cluster never loses its ID, so a peer in a later epoch without an ID belongs to another cluster.
  const isInLaterEpoch = Math.min(introduction.epoch, report.epoch) > lastEpochOf(node);
  return (!isVoter(introduction) || report.status === 'member') && isInLaterEpoch;
}

/** Whether a peer has another record of this node's epoch. */
export function isMisconfigured(node: Lifecycle, id: NodeId): boolean {
  return peerOf(node, id).mismatch === 'other-record';
}

/** Whether two processes have recently been running under a peer's name. */
export function isDuplicated(node: Lifecycle, id: NodeId): boolean {
  return node.facts.now < peerOf(node, id).duplicateUntil;
}
