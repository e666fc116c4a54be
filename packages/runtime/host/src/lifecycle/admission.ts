/** @file The rules that keep a node from voting with a storage ID that the cluster has not admitted. */
import { isDeepStrictEqual } from 'node:util';
import { sha512Hex, toUtf8 } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { Epoch } from '../epoch/epoch.ts';
import { foundingEpochOf, storageIdIn, withIdentity } from '../epoch/identity.ts';
import { hasIdentity } from '../epoch/old-rules.ts';
import {
  clusterIdOf,
  connectedOf,
  isCredible,
  isObjection,
  isUnfounded,
  isWithoutData,
  lastEpochOf,
} from './knowledge.ts';
import { peerOf, reportersOf } from './peer.ts';
import { basePhase, updateMemory, type Draft, type Lifecycle } from './state.ts';

/**
 * Whether a node may enter an epoch. `replaced` means that the epoch names another storage ID for a node that is still
 * voting.
 */
type Entry = 'allowed' | 'refused' | 'replaced';

/**
 * Judges whether a node may enter a later epoch that lists it. This check keeps a node that has lost its data from
 * voting in an epoch in which it has voted before. Peers check the storage ID too, but they can do so only if they have
 * seen the former ID.
 */
export function judgeEntry(node: Lifecycle, epoch: Epoch): Entry {
  if (node.setup.identity === null) return 'allowed';
  const { storageId, lostIn } = node.memory.identity;
  const named = storageIdIn(epoch, node.setup.self);
  const { kind } = basePhase(node);
  if (kind === 'voting') return named === null || named === storageId ? 'allowed' : 'replaced';

  const keepsOwnWrites = kind === 'outdated' && hasIdentity(node.epoch!.record);
  if (keepsOwnWrites || storageId !== node.saved.identity.storageId || epoch.number <= lostIn) return 'refused';
  if (named !== null) return named === storageId ? 'allowed' : 'refused';
  return acceptsAnyStorageId(node, epoch) ? 'allowed' : 'refused';
}

/**
 * Whether another node has taken over this node's name. That is the case if a later epoch lists the name with a signing
 * key that is in neither this node's epoch nor its cluster file.
 */
export function hasSuccessorIn(node: Lifecycle, epoch: Epoch): boolean {
  if (node.epoch === null || isUnfounded(node, node.epoch.record)) return false;
  const keyIn = ({ members }: Pick<Epoch, 'members'>): string =>
    members.find(({ id }) => id === node.setup.self)?.publicKey ?? '';
  const own = [node.epoch.record, node.memory.cluster ?? node.epoch.record].map(keyIn);
  return !own.includes('') && keyIn(epoch) !== '' && !own.includes(keyIn(epoch));
}

/** Whether the epoch names no storage ID for this node, and nothing suggests that the node has entered it before. */
function acceptsAnyStorageId(node: Lifecycle, epoch: Epoch): boolean {
  if (hasIdentity(epoch) && epoch.number !== foundingEpochOf(epoch)) return false;
  // A peer on an old copy may not know that this node has entered the epoch, so its lack of objection proves nothing.
  const statuses = connectedOf(node).map((id) => peerOf(node, id).report?.status);
  if (statuses.includes('lost') && statuses.every(isWithoutData)) return false;
  const objectingPeers = reportersOf(node, (report) => report.epoch === epoch.number && isObjection(node, report));
  return epoch.number > lastEpochOf(node) && !isCredible(node, objectingPeers);
}

/** Records an epoch in the cluster file. The file must be durable before the node first votes in that epoch. */
export function remember(node: Draft, { number: epoch, mechanism, members, clusterId }: Epoch): void {
  const { storageId, clusterId: founded } = node.memory.identity;
  const cluster = { clusterId: clusterId ?? founded, storageId, epoch, mechanism, members };
  if (!isDeepStrictEqual(cluster, node.memory.cluster)) updateMemory(node, { cluster });
}

/**
 * Whether the cluster file proves that the data directory has been in a later epoch than this. A file without a
 * storage ID proves nothing, because a deployment has written it for the whole cluster.
 */
export function isOldCopy({ setup, memory: { cluster, identity } }: Lifecycle, epoch: Epoch): boolean {
  if (cluster === null || cluster.epoch <= epoch.number || cluster.storageId === '') return false;
  const isOwnCluster = cluster.clusterId !== null && cluster.clusterId === (epoch.clusterId ?? identity.clusterId);
  // In a cluster with one member, no peer could have a newer state.
  const hasOthers = cluster.members.some(({ id }) => id !== setup.self);
  return hasOthers && (isOwnCluster || cluster.storageId === identity.storageId);
}

/**
 * Adds the cluster's ID and the storage IDs of new members to the request for the next epoch. A cluster without an ID
 * derives one from its members' random storage IDs, so that the requests of several members are the same.
 */
export function identifyEpoch(node: Lifecycle, current: Epoch, next: Epoch): Epoch {
  if (node.setup.identity === null || !hasIdentity(next)) return next;
  const reported = new Map<NodeId, string>();
  for (const { id } of next.members) {
    const storageId = id === node.setup.self ? node.memory.identity.storageId : peerOf(node, id).report?.storageId;
    if (storageId !== undefined) reported.set(id, storageId);
  }
  const clusterId = clusterIdOf(node) ?? sha512Hex(toUtf8([...reported.values()].join())).slice(0, 32);
  if (hasIdentity(current)) for (const { id } of current.members) reported.delete(id);
  return withIdentity(next, { ...current, clusterId }, reported);
}
