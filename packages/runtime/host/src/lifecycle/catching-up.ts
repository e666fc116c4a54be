/**
 * @file Brings a node that has missed the end of an epoch up to date. Nodes announce their epoch and the digest of its
 * genesis. When enough of them announce the same later one that one must be honest, the node downloads it.
 */
import { backoffDelay } from '@hypersync/base/backoff';
import type { NodeId } from '@hypersync/interface';
import { majorityClaim } from '../epoch/fault-model.ts';
import { commitsLocally } from '../epoch-kinds/kind-of.ts';
import { isRefusedByLaterEpoch } from './refusals.ts';
import {
  announcedEpochOf,
  awaitsAdmission,
  connectedOf,
  isCredible,
  isForeign,
  isMemberOf,
  isMisconfigured,
  isPortClosed,
  isQuorum,
  knownClusterOf,
  newcomersOf,
  othersOf,
  statusOf,
  trustedBy,
} from './knowledge.ts';
import { peerOf, peersWhere, updatePeer, type Announcement } from './peer.ts';
import { votes, type Draft, type Lifecycle } from './state.ts';
import { ANNOUNCE_MS, ASK_MS, BRIEF_ASK_MS, FIRST_RETRY_MS, GRACE_MS, MAX_RETRY_MS } from './timeouts.ts';

export function announce(node: Draft, to: NodeId): void {
  const { facts, phase } = node;
  // A node that waits to be added would download this epoch's initial state, only to find that it is not a member.
  if (facts.prospective.includes(to) && (peerOf(node, to).announcement?.epoch ?? 0) === 0) return;
  const epoch = announcedEpochOf(node);
  // Between two epochs no mechanism runs, but the member has lost nothing and is about to run the next.
  const runs = facts.isRunning || (phase.kind === 'switching' && phase.step === 'loading' && votes(node));
  const message = { t: 'at', epoch, digest: epoch === 0 ? '' : node.epoch!.digest, runs } as const;
  updatePeer(node, to, { announcedAt: facts.now });
  node.effects.push({ kind: 'send', to, message });
}

export function announceToAll(node: Draft): void {
  for (const { id } of node.facts.links) announce(node, id);
}

/** Whether a peer that is in another epoch should be told of this node's again. */
export function isAnnouncementDue(node: Lifecycle, peer: NodeId, now: number): boolean {
  return now - peerOf(node, peer).announcedAt >= ANNOUNCE_MS;
}

export function onAnnouncement(node: Draft, from: NodeId, announcement: Announcement): void {
  const { now } = node.facts;
  const epoch = announcedEpochOf(node);
  const { aheadSince, mismatch } = peerOf(node, from);
  updatePeer(node, from, { announcement, aheadSince: announcement.epoch > epoch ? (aheadSince ?? now) : null });
  if (announcement.epoch < epoch && isAnnouncementDue(node, from, now)) announce(node, from);
  // The notice is repeated, because the lane for it may not have been connected when the peer's handshake arrived.
  if (mismatch === 'lost-data') node.effects.push({ kind: 'send', to: from, message: { t: 'data-lost', epoch } });
}

/** Call when the epoch that the node announces has changed. It drops what held only for the former one. */
export function restartCatchingUp(node: Draft): void {
  const epoch = announcedEpochOf(node);
  for (const [id, { announcement }] of node.peers) {
    const aheadSince = (announcement?.epoch ?? 0) > epoch ? node.facts.now : null;
    updatePeer(node, id, { aheadSince, refusedSince: null, mismatch: null, reportsOurLoss: false });
  }
  node.download = null;
  node.effects.push({ kind: 'cancel-download' });
}

/** Downloads the latest genesis that the peers prove, or that of this epoch if a majority has another. */
export function catchUp(node: Draft): void {
  const later = laterGenesisOf(node);
  const digest = later === null ? majorityGenesisOf(node) : isGraceOver(node, later) ? later : null;
  if (digest === null) return;
  const known = node.download?.digest === digest ? node.download : null;
  if (known !== null && node.facts.now < (known.retryAt ?? Number.POSITIVE_INFINITY)) return;
  node.download = { digest, retryAt: null, attempts: known?.attempts ?? 0 };
  node.effects.push({ kind: 'download', digest, isCorrection: later === null });
}

/** Call when the node cannot use the genesis. Every peer would send the same, and the reason may be temporary. */
export function retryDownloadLater(node: Draft): void {
  if (node.download === null) return;
  const { digest, attempts } = node.download;
  const delay = backoffDelay({ firstMs: FIRST_RETRY_MS, maxMs: MAX_RETRY_MS }, attempts);
  node.download = { digest, retryAt: node.facts.now + delay, attempts: attempts + 1 };
}

/**
 * Whether the peers have proven a later epoch, or refuse this node in one. A proof stays when they become unreachable.
 * A genesis that the node cannot use proves nothing against a quorum that is still in this epoch, so one corrupt member
 * cannot stop the others.
 */
export function hasMissedEpoch(node: Lifecycle): boolean {
  if (isRefusedByLaterEpoch(node)) return true;
  const digest = laterGenesisOf(node, [...node.peers.keys()]);
  if (digest === null || node.download?.digest !== digest || node.download.attempts === 0) return digest !== null;
  const staying = connectedOf(node).filter((id) => peerOf(node, id).announcement?.epoch === announcedEpochOf(node));
  return staying.length === 0 || !isQuorum(node, [node.setup.self, ...staying]);
}

/**
 * Call when the node has resumed a stored epoch. Being able to commit does not show that this epoch is the latest, if
 * the node needs no quorum or a forced recovery has left a quorum out. Neither is possible under a Byzantine mechanism.
 */
export function startAsking(node: Draft): void {
  const { descriptor } = node.epoch!;
  if (node.setup.identity !== null && votes(node) && descriptor.faults.model === 'crash')
    node.asksUntil = node.facts.now + (commitsLocally(descriptor) ? BRIEF_ASK_MS : ASK_MS);
}

/** A restarted member stops asking when each peer has announced its epoch, is not running, or has had its time. */
export function finishAsking(node: Draft): void {
  if (node.asksUntil === null) return;
  const isSilent = (id: NodeId): boolean => peerOf(node, id).announcement === null && !isPortClosed(node, id);
  if (node.facts.now >= node.asksUntil || !othersOf(node).some(isSilent)) node.asksUntil = null;
}

/** Returns the digest of the latest epoch after this node's own that one of `sources` has, and the peers prove. */
export function laterGenesisOf(node: Lifecycle, sources = connectedOf(node)): string | null {
  const ahead = sources.filter((id) => peerOf(node, id).aheadSince !== null && isOwnCluster(node, id));
  const announced = ahead.map((id) => peerOf(node, id).announcement!);
  // Members of one epoch can have different initial states. A download in progress then goes on.
  const rank = ({ epoch, digest }: Announcement): number => 2 * epoch + Number(digest === node.download?.digest);
  const latestFirst = new Set(announced.sort((a, b) => rank(b) - rank(a)).map(({ digest }) => digest));
  return latestFirst.values().find((digest) => isProof(node, announcersOf(node, digest))) ?? null;
}

/** Returns the peers from which a genesis can be downloaded, the connected ones first. */
export function announcersOf(node: Lifecycle, digest: string): readonly NodeId[] {
  const connected = connectedOf(node);
  const all = peersWhere(node, ({ announcement }, id) => announcement?.digest === digest && isOwnCluster(node, id));
  return all.toSorted((a, b) => Number(connected.includes(b)) - Number(connected.includes(a)));
}

/** Whether nothing suggests that a peer has another cluster. An operator may add a blank node to any. */
export function isOwnCluster(node: Lifecycle, id: NodeId): boolean {
  return !isMisconfigured(node, id) && (!isForeign(node, id) || statusOf(node) === 'blank');
}

function isProof(node: Lifecycle, announcers: readonly NodeId[]): boolean {
  const cluster = trustedBy(node);
  // A node that is linked for another reason, such as one that may be added, can have an unrelated history.
  const knowsThisNode = (id: NodeId): boolean =>
    isMemberOf(cluster, id) || peerOf(node, id).callerAddress !== null || newcomersOf(node).includes(id);
  const related = awaitsAdmission(node) ? announcers : announcers.filter(knowsThisNode);
  return isCredible(node, related);
}

/** A node without an epoch has none to finish. It waits only for a member of whose state it has a copy. */
function isGraceOver(node: Lifecycle, digest: string): boolean {
  const { now, copySources } = node.facts;
  if (copySources.length === 0 && awaitsAdmission(node)) return true;
  const isDue = (id: NodeId): boolean => now - (peerOf(node, id).aheadSince ?? now) >= GRACE_MS;
  return announcersOf(node, digest).some((id) => copySources.includes(id) || isDue(id));
}

function majorityGenesisOf(node: Lifecycle): string | null {
  const { epoch } = node;
  if (epoch?.hasCheckpoint !== true || awaitsAdmission(node)) return null;
  const claims = new Map<NodeId, string>();
  for (const [id, { announcement }] of node.peers)
    if (announcement?.epoch === epoch.record.number && isOwnCluster(node, id)) claims.set(id, announcement.digest);
  const digest = majorityClaim(knownClusterOf(node), claims);
  return digest === epoch.digest ? null : digest;
}

/** Returns the members of the node's epoch that have not announced it or a later one. */
export function membersBehind(node: Lifecycle): readonly NodeId[] {
  const epoch = announcedEpochOf(node);
  return othersOf(node).filter((id) => (peerOf(node, id).announcement?.epoch ?? 0) < epoch);
}

/** Returns for each other member whether it has the same genesis; null if it has not announced this epoch. */
export function genesisAgreement(node: Lifecycle): Readonly<Record<NodeId, boolean | null>> {
  const agrees = (id: NodeId): boolean | null => {
    const { announcement } = peerOf(node, id);
    return announcement?.epoch === node.epoch?.record.number ? announcement?.digest === node.epoch?.digest : null;
  };
  return awaitsAdmission(node) ? {} : Object.fromEntries(othersOf(node).map((id) => [id, agrees(id)]));
}
