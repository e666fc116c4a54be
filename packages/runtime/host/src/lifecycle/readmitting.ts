/** @file A member's judgement of the other members' requests to rejoin. */
import { isDeepStrictEqual } from 'node:util';
import { toUtf8 } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { mayDecide } from './ballots.ts';
import type { ClusterMember } from '../epoch/epoch.ts';
import { foundingEpochOf, storageIdIn, type IdentityReport } from '../epoch/identity.ts';
import { hasIdentity } from '../epoch/old-rules.ts';
import { quorumOf } from '../epoch/quorum.ts';
import { commitsLocally } from '../epoch-kinds/kind-of.ts';
import { clusterIdOf, connectedOf, expectedOf, isDuplicated, isForeign } from './knowledge.ts';
import { peerOf, peersWhere, updatePeer, type RejoinRequest } from './peer.ts';
import type { Draft, Lifecycle } from './state.ts';
import { REJOIN_BURST, REJOIN_INTERVAL_MS, SETTLE_MS } from './timeouts.ts';

/** Returns what a node signs to prove that a storage ID is its own. */
export function rejoinStatement(id: NodeId, storageId: string): Uint8Array {
  return toUtf8(`hypersync: node ${id} rejoins as ${storageId}`);
}

/** Judges the last reports, and asks for an epoch with the storage IDs that enough members support. */
export function readmitPeers(node: Draft): void {
  const members = node.phase.kind === 'voting' ? node.epoch!.record.members : [];
  for (const [id, { report, request }] of node.peers) {
    const member = report?.asksToRejoin === true ? members.find((one) => one.id === id) : undefined;
    const next = member !== undefined && needsEpoch(node, id, report!) ? advanceRequest(node, member, report!) : null;
    if (request !== next && !isDeepStrictEqual(request, next)) updatePeer(node, id, { request: next });
  }
  const clusterId = clusterIdOf(node);
  const approved = supportedBy(node).filter(({ id, storageId }) => isApproved(node, id, storageId));
  if (clusterId === null || approved.length === 0) return;
  const storageIds = new Map(approved.map(({ id, storageId }) => [id, storageId]));
  node.effects.push({ kind: 'readmit', readmission: { clusterId, storageIds } });
}

/** Handles the result of verifying the signature on a request to rejoin. */
export function onVerified(node: Draft, id: NodeId, storageId: string, isValid: boolean): void {
  const { request } = peerOf(node, id);
  if (request?.state === 'verifying' && request.storageId === storageId)
    updatePeer(node, id, { request: { ...request, since: node.facts.now, state: isValid ? 'settling' : 'wrong-key' } });
}

/** Returns the requests to rejoin that this node supports. */
export function supportedBy(node: Lifecycle): IdentityReport['supported'] {
  const supported = peersWhere(node, ({ request }) => request?.state === 'supported');
  return supported.map((id) => ({ id, storageId: peerOf(node, id).request!.storageId }));
}

/** Returns why this node does not support a peer's request to rejoin, or null if it has no objection. */
export function refusalFor(node: Lifecycle, peer: NodeId): IdentityReport['refusal'] {
  const state = peerOf(node, peer).request?.state ?? null;
  return state === 'verifying' || state === 'settling' || state === 'supported' ? null : state;
}

/** Whether a connected member of this cluster can vote with its reported storage ID only in a new epoch. */
function needsEpoch(node: Lifecycle, id: NodeId, report: IdentityReport): boolean {
  const epoch = node.epoch!.record;
  if (!hasIdentity(epoch) || !connectedOf(node).includes(id)) return false;
  if (report.clusterId !== null && report.clusterId !== clusterIdOf(node)) return false;
  const acceptsAnyStorageId =
    epoch.number === foundingEpochOf(epoch) && expectedOf(node, id) === null && report.epoch < epoch.number;
  return !acceptsAnyStorageId && storageIdIn(epoch, id) !== report.storageId;
}

/**
 * Returns the next state of a request to rejoin. A request is supported once its signature is verified, `SETTLE_MS`
 * have passed, and the member's budget has been charged. Support ends while a second process uses the member's name.
 */
function advanceRequest(node: Draft, member: ClusterMember, report: IdentityReport): RejoinRequest {
  const known = peerOf(node, member.id).request;
  const isKnown = known?.storageId === report.storageId && known.process === report.process;
  const request = isKnown ? known : open(node, member, report);
  if (request.state === 'verifying' || request.state === 'wrong-key') return request;
  if (isDuplicated(node, member.id)) return { ...request, state: 'duplicate' };
  if (request.state === 'supported' || node.facts.now - request.since < SETTLE_MS) return request;
  return { ...request, state: charge(node, member.id, request.storageId) ? 'supported' : 'too-often' };
}

/** Starts to check a request to rejoin. A member without a signing key is authenticated only by its TLS certificate. */
function open(node: Draft, member: ClusterMember, { storageId, process, signature }: IdentityReport): RejoinRequest {
  if (member.publicKey !== '') node.effects.push({ kind: 'verify', member, storageId, signature });
  return { storageId, process, since: node.facts.now, state: member.publicKey === '' ? 'settling' : 'verifying' };
}

/**
 * Charges a rejoin to the member's budget, and returns false if the budget is used up. Each storage ID is charged only
 * once, however often the member reconnects.
 */
function charge(node: Draft, id: NodeId, storageId: string): boolean {
  const { budget } = peerOf(node, id);
  if (budget.storageId === storageId) return true;
  const fullAt = Math.max(budget.fullAt, node.facts.now) + REJOIN_INTERVAL_MS;
  if (fullAt - node.facts.now > REJOIN_BURST * REJOIN_INTERVAL_MS) return false;
  updatePeer(node, id, { budget: { fullAt, storageId } });
  return true;
}

/** Whether enough members support a storage ID to end the epoch. */
function isApproved(node: Lifecycle, id: NodeId, storageId: string): boolean {
  const { record, descriptor } = node.epoch!;
  const supports = (peer: NodeId): boolean =>
    peerOf(node, peer).report?.supported.some((one) => one.id === id && one.storageId === storageId) === true;
  const others = connectedOf(node).filter((peer) => peer !== id && !isForeign(node, peer) && supports(peer));
  const supporters = [node.setup.self, ...others];
  const lost = supportedBy(node).map((one) => one.id);
  if (commitsLocally(descriptor)) return mayDecide(record, supporters, lost);
  const { status } = node.facts;
  return quorumOf(descriptor, record, status?.detail, status?.leader).isMetBy(supporters);
}
