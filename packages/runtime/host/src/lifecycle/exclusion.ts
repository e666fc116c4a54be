/** @file The ways in which a node ends up out of its cluster. It then serves no clients, but stays connected. */
import type { HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { parseNonMember } from '@hypersync/network';
import type { Genesis } from '../epoch/epoch.ts';
import { EPOCH_JUMP } from '../epoch/identity.ts';
import { commitsLocally, kindOf } from '../epoch-kinds/kind-of.ts';
import { exclusionError, presumedRemovedError, removedError } from './errors.ts';
import { connectedOf, expectedOf, isCredible, isForeign, isObjection } from './knowledge.ts';
import { peerOf, peersWhere, reportersOf, updatePeer } from './peer.ts';
import { isRefusal, isRefusedBy, isRefusedByLaterEpoch } from './refusals.ts';
import { withdraw } from './rejoining.ts';
import {
  basePhase,
  moveTo,
  updateIdentity,
  updateMemory,
  type Draft,
  type ExclusionCause,
  type Lifecycle,
  type Link,
} from './state.ts';
import { REFUSAL_MS } from './timeouts.ts';

/** A node that has the wrong cluster or the wrong state must not even vote, so its mechanism stops. */
export function exclude(node: Draft, cause: ExclusionCause, error: HyperSyncError): void {
  moveTo(node, { kind: 'excluded', cause, error, from: basePhase(node) });
  if (cause === 'superseded' || cause === 'diverged') node.effects.push({ kind: 'retire', reason: error });
  node.effects.push({ kind: 'report', error });
}

/** Call when the cluster has begun an epoch without this node. The removal is durable before it is reported. */
export function leave(node: Draft, genesis: Genesis): void {
  const { epoch, phase, setup } = node;
  if (epoch === null || (phase.kind === 'excluded' && phase.cause === 'removed')) return;
  const { number } = epoch.record;
  updateMemory(node, { exclusion: { kind: 'removed', epoch: number } });
  moveTo(node, { kind: 'leaving', error: removedError(setup.self, number, genesis), from: phase });
}

/** Call when a peer has connected, disconnected or refused this node. */
export function noteRefusal(node: Draft, link: Link): void {
  const { phase, epoch, facts } = node;
  // A peer that accepts this node shows that it has not been removed after all.
  if (link.connected && phase.kind === 'excluded' && phase.cause === 'presumed') moveTo(node, phase.from);
  if (link.connected || epoch === null || !isRefusal(node, link)) return;
  // The node must stop at once if it could still acknowledge writes that never reach the cluster. It can if it needs no
  // quorum, or if a forced recovery has left a quorum behind. Only a recovery advances the epoch number that far.
  const isRecovery = (parseNonMember(link).epoch ?? 0) >= epoch.record.number + EPOCH_JUMP;
  const mayCommit = isRecovery || (commitsLocally(epoch.descriptor) && !facts.isEnding);
  const isUrgent = mayCommit && isRefusedByLaterEpoch(node, [link]);
  const dueAt = peerOf(node, link.id).refusalDueAt ?? facts.now + REFUSAL_MS;
  updatePeer(node, link.id, { refusalDueAt: isUrgent ? facts.now : dueAt });
}

/** Finds out from the peers' refusals whether the node was removed while it was away. */
export function judgeRefusals(node: Draft): void {
  const { facts, setup, epoch } = node;
  const due = peersWhere(node, ({ refusalDueAt }) => refusalDueAt !== null && refusalDueAt <= facts.now);
  for (const id of due) updatePeer(node, id, { refusalDueAt: null });
  if (due.length === 0 || epoch === null) return;

  if (isRefusedByLaterEpoch(node)) {
    updateMemory(node, { exclusion: { kind: 'refused', epoch: epoch.record.number } });
    exclude(node, 'refused', presumedRemovedError(setup.self));
  } else if (connectedOf(node).length === 0 && isRefusedBy(node, facts.links))
    exclude(node, 'presumed', presumedRemovedError(setup.self));
}

/**
 * A peer proves that its cluster is the older one by knowing an earlier storage ID of this node. That does not count
 * after a rebuild: if this cluster has a member of its own under the peer's name, or has forgotten the older one.
 */
export function checkForOlderCluster(node: Draft): void {
  const { record, descriptor } = node.epoch!;
  const objectingPeers = reportersOf(node, (report, id) => {
    // A handshake arrives before the report, so the last report may be from another data directory with that name.
    if (peerOf(node, id).introduction?.storageId !== report.storageId) return false;
    if (!isObjection(node, report) || formerClusterPeersOf(node).includes(id)) return false;
    const isOwnName = (expectedOf(node, id) ?? report.storageId) === report.storageId;
    return isOwnName && (isForeign(node, id) || (record.number === 1 && report.epoch > 1));
  });
  if (!isCredible(node, objectingPeers)) return;
  if (!objectingPeers.some((id) => isForeign(node, id))) return withdraw(node);

  const isNew = node.founding.isDone && record.number === 1;
  if (isNew && kindOf(descriptor).hasLog && node.facts.isUnused) {
    updateIdentity(node, { clusterId: null });
    return withdraw(node);
  }
  updateMemory(node, { exclusion: { kind: 'superseded', epoch: record.number } });
  exclude(node, 'superseded', exclusionError(node.setup.self, 'superseded'));
}

/** Returns the peers that are left over from a cluster which the operator gave up, unless they are its majority. */
function formerClusterPeersOf(node: Lifecycle): readonly NodeId[] {
  const forgotten = node.setup.identity?.clusterFile.forgotten ?? null;
  if (forgotten === null) return [];
  const peers = reportersOf(node, ({ clusterId }, id) => clusterId === forgotten.clusterId && isForeign(node, id));
  return 2 * peers.length > forgotten.members.length ? [] : peers;
}
