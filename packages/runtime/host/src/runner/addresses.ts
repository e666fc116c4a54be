import { WHOLE, type Stability } from '@hypersync/governance';
import type { Lane, NodeId } from '@hypersync/interface';
import type { PeerAddress, PeerState, Transport } from '@hypersync/network';
import type { ClusterMember, Epoch, Genesis } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { periodsSince } from '../epoch/epoch-history.ts';
import { isContinuable } from '../epoch/lineage.ts';
import type { NodeDeps } from './deps.ts';

type Located = Pick<ClusterMember, 'id' | 'address' | 'hasMoved'>;

/**
 * Returns the address of each other member, without duplicates. A locally configured address overrides the one in the
 * epoch record, unless the member has moved. The configured address is then the fallback, because it may lead through a
 * NAT or a proxy.
 */
export function peerAddresses(
  members: readonly Located[],
  deps: Pick<NodeDeps, 'self' | 'addressOf' | 'configuredPeers'>,
  current: EpochMember | null,
): readonly PeerAddress[] {
  const newcomers = current !== null && isContinuable(current) ? configuredNewcomers(current.genesis, deps) : [];
  const roaming = current !== null && current.kind.waitsFor === 'nobody' && { mayMove: true };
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
 * Returns the configured peers that have never been members, as far as this node knows. While the node was away, a
 * majority may have replaced all members that it knows. The node can then learn the current epoch only from these
 * peers.
 */
function configuredNewcomers(genesis: Genesis, deps: Pick<NodeDeps, 'configuredPeers'>): readonly NodeId[] {
  const known = membersEver(genesis);
  return (deps.configuredPeers ?? []).filter((id) => !known.has(id));
}

/** Returns the members of an epoch and of all earlier ones that its genesis records. */
export function membersEver(genesis: Genesis): ReadonlySet<NodeId> {
  return new Set(periodsSince(genesis, 1).flatMap(({ members }) => members.map(({ id }) => id)));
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
    // The median, or 0 if no round trip has been measured.
    latency: roundTrips[roundTrips.length >> 1] ?? 0,
  };
}
