/**
 * @file What a node does when it meets another. Any two authenticated nodes compare their clusters, epochs and
 * storage IDs, even if only one of them lists the other as a member.
 */
import type { NodeId } from '@hypersync/interface';
import type { UnexpectedCall } from '@hypersync/network';
import { includesHonestMember } from '../epoch/fault-model.ts';
import { storageIdIn, type IdentityReport } from '../epoch/identity.ts';
import type { PeerMessage } from '../epoch/peer-messages.ts';
import {
  announcedEpochOf,
  awaitsAdmission,
  clusterIdOf,
  firstSeenOf,
  storageIdsFixedSince,
  isForeign,
  isMemberOf,
  isMisconfigured,
  knownClusterOf,
  statusOf,
} from './knowledge.ts';
import { formatIntroduction, isVoter, parseIntroduction, peerOf, updatePeer, type Handshake } from './peer.ts';
import { withdraw } from './rejoining.ts';
import { votes, type Draft, type Lifecycle } from './state.ts';
import { DUPLICATE_MS } from './timeouts.ts';

const MAX_CALLERS = 64;
const PROCESSES_KEPT = 8;

/** The messages that a node accepts from a non-member. None of them asks for data or for a change. */
const CALLER_MESSAGES: ReadonlySet<PeerMessage['t']> = new Set([
  'at',
  'handshake',
  'part',
  'supports',
  'progress',
  'starts',
  'frontier',
  'vouch',
] as const);

/**
 * Connects to a non-member that has called, if the caller knows a later epoch or another cluster. Any other caller has
 * been removed, and stays refused. Unless this node waits for admission, it also refuses every former member.
 */
export function onCall(node: Draft, { id, address, listedIn, clusterId = null, isDuplicate }: UnexpectedCall): void {
  if (node.setup.identity === null) return;
  if (isDuplicate) return updatePeer(node, id, { duplicateUntil: node.facts.now + DUPLICATE_MS });
  const isAhead = listedIn > Math.max(1, announcedEpochOf(node));
  const hasOtherId = listedIn > 0 && clusterId !== null && clusterId !== clusterIdOf(node);
  if (!isAhead && !(hasOtherId && statusOf(node) === 'member')) return;
  // The key of a removed member may be valid for years, and may be in other hands.
  const isRemoved = !awaitsAdmission(node) && node.epoch!.hasBeenMember(id);
  if (isRemoved && isAhead) updatePeer(node, id, { refusedSince: peerOf(node, id).refusedSince ?? node.facts.now });
  if (isRemoved || callersOf(node).length >= MAX_CALLERS) return;
  updatePeer(node, id, { callerAddress: address });
  node.effects.push({ kind: 'connect' });
}

/**
 * Stops dialing a non-member that has disconnected. A node without data keeps dialing, because it needs that peer to
 * rejoin.
 */
export function onDisconnected(node: Draft, id: NodeId): void {
  const { callerAddress, introduction } = peerOf(node, id);
  if (callerAddress === null || introduction === null || statusOf(node) !== 'member') return;
  updatePeer(node, id, { callerAddress: null });
  node.effects.push({ kind: 'connect' });
}

/** Returns the non-members to which the node connects only because they have called. */
export function callersOf({ peers }: Lifecycle): readonly { readonly id: NodeId; readonly address: string }[] {
  return [...peers].flatMap(([id, { callerAddress: address }]) => (address === null ? [] : { id, address }));
}

/** Whether the rest of the node may see a peer's control message. */
export function acceptsMessage(node: Lifecycle, from: NodeId, type: PeerMessage['t']): boolean {
  // An operator may add a blank node to another cluster than the one that it remembers.
  if (isForeign(node, from) && statusOf(node) !== 'blank') return false;
  if (peerOf(node, from).callerAddress === null || CALLER_MESSAGES.has(type)) return true;
  return awaitsAdmission(node) || node.facts.prospective.includes(from);
}

/** Whether a peer's mechanism messages may count, as far as its handshake tells. */
export function acceptsVotesOf(node: Lifecycle, id: NodeId): boolean {
  const { mismatch, introduction, callerAddress } = peerOf(node, id);
  const mayVote = introduction === null || isVoter(introduction);
  return mismatch === null && callerAddress === null && mayVote && !isForeign(node, id);
}

/** Whether this node serves as a member, or a peer's connected process has not said that it does not vote. */
export function claimsSeat(node: Lifecycle, id: NodeId): boolean {
  if (id === node.setup.self) return votes(node) && node.phase.kind !== 'excluded';
  const { introduction } = peerOf(node, id);
  return introduction === null || isVoter(introduction);
}

/** Returns the message that precedes all others, so that a peer knows whether to accept this node's votes. */
export function handshakeOf(node: Lifecycle): Handshake {
  const epoch = announcedEpochOf(node);
  const own = { storageId: node.memory.identity.storageId, clusterId: clusterIdOf(node) };
  const introduction = votes(node) || node.setup.identity === null ? formatIntroduction(own) : '';
  return { t: 'handshake', epoch, record: epoch === 0 ? '' : node.epoch!.recordDigest, introduction };
}

/** Checks a peer's handshake. A handshake for a later epoch is kept until this node enters that epoch. */
export function onHandshake(node: Draft, from: NodeId, handshake: Handshake): void {
  updatePeer(node, from, { introduction: parseIntroduction(handshake) });
  if (!acceptsMessage(node, from, 'handshake')) return;
  // A founder may still take another record of the first epoch, or enter a later epoch.
  if (node.phase.kind === 'founding' && handshake.epoch === 1) updatePeer(node, from, { earlyHandshakes: [handshake] });
  if (node.phase.kind === 'founding' && handshake.epoch > 1) updatePeer(node, from, { mismatch: null });
  if (handshake.epoch <= announcedEpochOf(node)) return checkHandshake(node, from, handshake);
  const [first = handshake] = peerOf(node, from).earlyHandshakes;
  if (handshake.epoch >= first.epoch)
    updatePeer(node, from, { earlyHandshakes: [handshake.epoch === first.epoch ? first : handshake, handshake] });
}

/** Checks the handshakes that arrived before the node entered its epoch. The peers do not repeat them. */
export function checkEarlyHandshakes(node: Draft): void {
  for (const [id, { earlyHandshakes }] of node.peers)
    for (const handshake of earlyHandshakes) checkHandshake(node, id, handshake);
}

function checkHandshake(node: Draft, from: NodeId, handshake: Handshake): void {
  const { epoch, record } = handshake;
  if (epoch === 0 || epoch !== announcedEpochOf(node) || !isMemberOf(node.epoch!.record, from)) return;
  if (record !== node.epoch!.recordDigest) return updatePeer(node, from, { mismatch: 'other-record' });
  const introduction = parseIntroduction(handshake);
  const isKnown = !isVoter(introduction) || recognize(node, from, introduction.storageId);
  updatePeer(node, from, { mismatch: isKnown ? null : 'lost-data' });
  if (!isKnown) node.effects.push({ kind: 'send', to: from, message: { t: 'data-lost', epoch } });
}

/** Whether a member presents the storage ID with which it votes. The first ID that each member presents is stored. */
function recognize(node: Draft, member: NodeId, storageId: string): boolean {
  const { seen, setup } = node;
  const { record } = node.epoch!;
  const first = firstSeenOf(node, record, member);
  if (first === null || record.number > seen.epoch) {
    const kept = seen.epoch >= storageIdsFixedSince(record, setup.identity !== null) ? seen.storageIds : {};
    const storageIds = { ...kept, [member]: first ?? storageId };
    node.seen = { epoch: Math.max(record.number, seen.epoch), storageIds };
  }
  return (storageIdIn(record, member) ?? first ?? storageId) === storageId;
}

/** Handles a member's notice that this node has used another data directory in this epoch. */
export function onLossReported(node: Draft, from: NodeId, epoch: number): void {
  if (epoch !== announcedEpochOf(node) || isMisconfigured(node, from)) return;
  updatePeer(node, from, { reportsOurLoss: true });
  if (includesHonestMember(knownClusterOf(node), ({ id }) => peerOf(node, id).reportsOurLoss)) withdraw(node);
}

/** Records a peer's report, and notices if two processes report under the peer's name. */
export function recordReport(node: Draft, from: NodeId, report: IdentityReport): void {
  const { processes } = peerOf(node, from);
  updatePeer(node, from, { report });
  if (processes.at(-1) === report.process) return;

  updatePeer(node, from, { processes: [...processes, report.process].slice(-PROCESSES_KEPT) });
  // A process never reports again after a restart, so an earlier process that reports is still running.
  if (processes.includes(report.process)) updatePeer(node, from, { duplicateUntil: node.facts.now + DUPLICATE_MS });
}
