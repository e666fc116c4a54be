/**
 * @file The ways in which a node is excluded from its cluster. An excluded node serves no clients, but stays connected.
 */
import type { HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { parseNonMember } from '@hypersync/network';
import type { Genesis } from '../epoch/epoch.ts';
import { EPOCH_JUMP } from '../epoch/identity.ts';
import { commitsLocally, kindOf } from '../epoch-kinds/kind-of.ts';
import { expulsionOf } from '../governance/expulsion.ts';
import { exclusionError, expelledError, presumedRemovedError, removedError } from './errors.ts';
import { connectedOf, expectedOf, isCredible, isForeign, isObjection } from './knowledge.ts';
import { peerOf, peersWhere, reportersOf, updatePeer } from './peer.ts';
import { confirmedExpulsionOf, isRefusal, isRefusedBy, isRefusedByLaterEpoch } from './refusals.ts';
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

/**
 * Excludes the node. If it has the wrong cluster or the wrong state, it must not vote either, so its mechanism is
 * stopped.
 */
export function exclude(node: Draft, cause: ExclusionCause, error: HyperSyncError): void {
  moveTo(node, { kind: 'excluded', cause, error, from: basePhase(node) });
  if (cause === 'superseded') node.effects.push({ kind: 'retire', reason: error });
  node.effects.push({ kind: 'report', error });
}

/** Handles an epoch that the cluster has begun without this node. The node stores its removal before it reports it. */
export function leave(node: Draft, genesis: Genesis): void {
  const { epoch, phase, setup } = node;
  if (epoch === null || (phase.kind === 'excluded' && phase.cause === 'removed')) return;
  const { number } = epoch.record;
  const latest = expulsionOf(genesis, setup.self);
  // The node has been a member again since an earlier conviction.
  const expulsion = latest !== null && latest.epoch >= number ? latest : null;
  updateMemory(node, { exclusion: { kind: 'removed', epoch: number, ...(expulsion && { expulsion }) } });
  const error = expulsion === null ? removedError(setup.self, genesis.epoch.number) : expelledError(node, expulsion);
  moveTo(node, { kind: 'leaving', error, from: phase });
}

/**
 * Schedules the judgement of a peer's refusal. Call it when a peer has connected, disconnected or refused this node.
 */
export function noteRefusal(node: Draft, link: Link): void {
  const { phase, epoch, facts } = node;
  // A peer that accepts this node shows that it has not been removed after all.
  if (link.connected && phase.kind === 'excluded' && phase.cause === 'presumed') moveTo(node, phase.from);
  if (link.connected || epoch === null || !isRefusal(node, link)) return;
  // The node must stop at once if it could still acknowledge writes that never reach the cluster. That is possible if
  // its mechanism needs no quorum, or if a forced recovery has left a quorum behind. Only a recovery advances the epoch
  // number by `EPOCH_JUMP`.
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
    const expulsion = confirmedExpulsionOf(node);
    const exclusion = { kind: 'refused', epoch: epoch.record.number, ...(expulsion && { expulsion }) } as const;
    updateMemory(node, { exclusion });
    exclude(node, 'refused', exclusionError(node, exclusion));
  } else if (connectedOf(node).length === 0 && isRefusedBy(node, facts.links))
    exclude(node, 'presumed', presumedRemovedError(setup.self));
}

/**
 * Stops this node if its cluster was founded under the names of an older cluster. A peer proves that its cluster is the
 * older one by knowing an earlier storage ID of this node.
 *
 * The node withdraws, so that it can rejoin, if those peers are merely in a later epoch of its own cluster, or if it
 * has just founded its cluster and has applied nothing from the log. Otherwise the node is excluded as `superseded`.
 *
 * An objecting peer is ignored after the operator has rebuilt the cluster on purpose. A rebuild shows in two ways: this
 * cluster has its own member under the peer's name, or this node was told to forget the peer's cluster.
 */
export function checkForOlderCluster(node: Draft): void {
  const { record, descriptor } = node.epoch!;
  const objectingPeers = reportersOf(node, (report, id) => {
    // A handshake arrives before the report, so the last report may be from another data directory with that name.
    if (peerOf(node, id).introduction?.storageId !== report.storageId) return false;
    if (!isObjection(node, report) || formerClusterPeersOf(node).includes(id)) return false;
    const isExpectedUnderName = (expectedOf(node, id) ?? report.storageId) === report.storageId;
    return isExpectedUnderName && (isForeign(node, id) || (record.number === 1 && report.epoch > 1));
  });
  if (!isCredible(node, objectingPeers)) return;
  if (!objectingPeers.some((id) => isForeign(node, id))) return withdraw(node);

  const isNew = node.founding.isDone && record.number === 1;
  if (isNew && kindOf(descriptor).hasLog && node.facts.isUnused) {
    updateIdentity(node, { clusterId: null });
    return withdraw(node);
  }
  const exclusion = { kind: 'superseded', epoch: record.number } as const;
  updateMemory(node, { exclusion });
  exclude(node, 'superseded', exclusionError(node, exclusion));
}

/**
 * Returns the peers from a cluster that the operator has told this node to forget. Returns none if those peers are a
 * majority of that cluster.
 */
function formerClusterPeersOf(node: Lifecycle): readonly NodeId[] {
  const forgotten = node.setup.identity?.clusterFile.forgotten ?? null;
  if (forgotten === null) return [];
  const peers = reportersOf(node, ({ clusterId }, id) => clusterId === forgotten.clusterId && isForeign(node, id));
  return 2 * peers.length > forgotten.members.length ? [] : peers;
}
