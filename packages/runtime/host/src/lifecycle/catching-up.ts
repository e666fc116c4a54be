/**
 * @file Brings a node that has missed the end of an epoch up to date. Each node announces its epoch and the digest of
 * its genesis. A node downloads a later genesis once so many peers announce it that at least one of them must be
 * honest.
 */
import { backoffDelay } from '@hypersync/base/backoff';
import type { NodeId } from '@hypersync/interface';
import { majorityClaim } from '../epoch/fault-model.ts';
import { commitsLocally } from '../epoch-kinds/kind-of.ts';
import { genesisToAdopt } from './adopting.ts';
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

/** Tells a peer this node's epoch, the digest of its genesis, and whether its mechanism is running. */
export function announce(node: Draft, to: NodeId): void {
  const { facts, phase } = node;
  // A node that waits to be added would download this epoch's initial state, only to find that it is not a member.
  if (facts.prospective.includes(to) && (peerOf(node, to).announcement?.epoch ?? 0) === 0) return;
  const epoch = announcedEpochOf(node);
  // No mechanism runs between two epochs. The member still counts as running, because it is about to start the next
  // epoch.
  const runs = facts.isRunning || (phase.kind === 'switching' && phase.step === 'loading' && votes(node));
  const message = { t: 'at', epoch, digest: epoch === 0 ? '' : node.epoch!.digest, runs } as const;
  updatePeer(node, to, { announcedAt: facts.now });
  node.effects.push({ kind: 'send', to, message });
}

export function announceToAll(node: Draft): void {
  for (const { id } of node.facts.links) announce(node, id);
}

/** Whether enough time has passed to announce this node's epoch to the peer again. */
export function isAnnouncementDue(node: Lifecycle, peer: NodeId, now: number): boolean {
  return now - peerOf(node, peer).announcedAt >= ANNOUNCE_MS;
}

/** Records a peer's announcement, and answers a peer that is in an earlier epoch. */
export function onAnnouncement(node: Draft, from: NodeId, announcement: Announcement): void {
  const { now } = node.facts;
  const epoch = announcedEpochOf(node);
  const { aheadSince, mismatch } = peerOf(node, from);
  updatePeer(node, from, { announcement, aheadSince: announcement.epoch > epoch ? (aheadSince ?? now) : null });
  if (announcement.epoch < epoch && isAnnouncementDue(node, from, now)) announce(node, from);
  // The notice is repeated, because the lane for it may not have been connected when the peer's handshake arrived.
  if (mismatch === 'lost-data') node.effects.push({ kind: 'send', to: from, message: { t: 'data-lost', epoch } });
}

/**
 * Drops the download and the conclusions about peers that held only for the former epoch. Call it when the epoch that
 * the node announces has changed.
 */
export function restartCatchingUp(node: Draft): void {
  const epoch = announcedEpochOf(node);
  for (const [id, { announcement }] of node.peers) {
    const aheadSince = (announcement?.epoch ?? 0) > epoch ? node.facts.now : null;
    updatePeer(node, id, { aheadSince, refusedSince: null, mismatch: null, reportsOurLoss: false });
  }
  node.download = null;
  node.effects.push({ kind: 'cancel-download' });
}

/**
 * Starts to download the latest genesis that the peers have proven. If there is none, and a majority has started the
 * current epoch from a different genesis, it downloads the majority's genesis. A founder may look at the first epoch
 * of its peers.
 */
export function catchUp(node: Draft): void {
  const later = laterGenesisOf(node);
  if (later !== null && !isGraceOver(node, later)) return;
  const majority = later === null ? majorityGenesisOf(node) : null;
  const digest = later ?? majority ?? genesisToAdopt(node);
  if (digest === null) return;
  const known = node.download?.digest === digest ? node.download : null;
  if (known !== null && node.facts.now < (known.retryAt ?? Number.POSITIVE_INFINITY)) return;
  node.download = { digest, retryAt: null, attempts: known?.attempts ?? 0 };
  node.effects.push({ kind: 'download', digest, isCorrection: majority !== null });
}

/**
 * Schedules another download of a genesis that the node could not use. Trying another peer at once would not help,
 * because every peer sends the same bytes. The cause may be temporary, though.
 */
export function retryDownloadLater(node: Draft): void {
  if (node.download === null) return;
  const { digest, attempts } = node.download;
  const delay = backoffDelay({ firstMs: FIRST_RETRY_MS, maxMs: MAX_RETRY_MS }, attempts);
  node.download = { digest, retryAt: node.facts.now + delay, attempts: attempts + 1 };
}

/**
 * Whether the peers have proven a later epoch, or refuse this node in a later epoch. The proof still counts if those
 * peers become unreachable.
 *
 * A genesis that the node could not use does not count while a quorum stays in the current epoch. Otherwise a single
 * corrupt member could stop all others.
 */
export function hasMissedEpoch(node: Lifecycle): boolean {
  if (isRefusedByLaterEpoch(node)) return true;
  const digest = laterGenesisOf(node, [...node.peers.keys()]);
  if (digest === null || node.download?.digest !== digest || node.download.attempts === 0) return digest !== null;
  const staying = connectedOf(node).filter((id) => peerOf(node, id).announcement?.epoch === announcedEpochOf(node));
  return staying.length === 0 || !isQuorum(node, [node.setup.self, ...staying]);
}

/**
 * Makes a restarted node hold its clients' requests back until the peers have announced their epochs.
 *
 * The ability to commit does not prove that the stored epoch is the latest: the mechanism may need no quorum, or a
 * forced recovery may have left a whole quorum behind. Neither case can occur under a Byzantine mechanism.
 */
export function startAsking(node: Draft): void {
  const { descriptor } = node.epoch!;
  if (node.setup.identity !== null && votes(node) && descriptor.faults.model === 'crash')
    node.asksUntil = node.facts.now + (commitsLocally(descriptor) ? BRIEF_ASK_MS : ASK_MS);
}

/** Ends the wait of a restarted member once every peer has announced its epoch or is down, or the time is up. */
export function finishAsking(node: Draft): void {
  if (node.asksUntil === null) return;
  const isSilent = (id: NodeId): boolean => peerOf(node, id).announcement === null && !isPortClosed(node, id);
  if (node.facts.now >= node.asksUntil || !othersOf(node).some(isSilent)) node.asksUntil = null;
}

/**
 * Returns the digest of the latest proven genesis that one of `sources` announces, or null if none is later than this
 * node's epoch.
 */
export function laterGenesisOf(node: Lifecycle, sources = connectedOf(node)): string | null {
  const ahead = sources.filter((id) => peerOf(node, id).aheadSince !== null && isOwnCluster(node, id));
  if (ahead.length === 0) return null;
  const announced = ahead.map((id) => peerOf(node, id).announcement!);
  // Members of one epoch can have different initial states. Among those, the download in progress is preferred.
  const isDownloading = ({ digest }: Announcement): boolean => digest === node.download?.digest;
  announced.sort((a, b) => b.epoch - a.epoch || Number(isDownloading(b)) - Number(isDownloading(a)));
  const latestFirst = new Set(announced.map(({ digest }) => digest));
  return latestFirst.values().find((digest) => isProof(node, announcersOf(node, digest))) ?? null;
}

/** Returns the peers from which a genesis can be downloaded, the connected ones first. */
export function announcersOf(node: Lifecycle, digest: string): readonly NodeId[] {
  const connected = connectedOf(node);
  const isSource = (id: NodeId): boolean => isOwnCluster(node, id) || digest === genesisToAdopt(node);
  const all = peersWhere(node, ({ announcement }, id) => announcement?.digest === digest && isSource(id));
  return all.toSorted((a, b) => Number(connected.includes(b)) - Number(connected.includes(a)));
}

/**
 * Whether a peer seems to belong to this node's cluster. A blank node accepts any cluster, because an operator may add
 * it to a new one.
 */
export function isOwnCluster(node: Lifecycle, id: NodeId): boolean {
  return !isMisconfigured(node, id) && (!isForeign(node, id) || statusOf(node) === 'blank');
}

/**
 * Whether the peers that announce a genesis prove it, because one of them must be honest. Unless the node waits for
 * admission, only members, callers and configured newcomers count.
 */
function isProof(node: Lifecycle, announcers: readonly NodeId[]): boolean {
  const cluster = trustedBy(node);
  // A node that is linked for another reason, such as one that may be added, can have an unrelated history.
  const knowsThisNode = (id: NodeId): boolean =>
    isMemberOf(cluster, id) || peerOf(node, id).callerAddress !== null || newcomersOf(node).includes(id);
  const related = awaitsAdmission(node) ? announcers : announcers.filter(knowsThisNode);
  return isCredible(node, related);
}

/**
 * Whether the node has had its time to finish its epoch by itself. A node that waits for admission has no epoch to
 * finish. If that node has fetched a copy of a member's state, it waits for that member, which can send the genesis as
 * a small delta.
 */
function isGraceOver(node: Lifecycle, digest: string): boolean {
  const { now, copySources } = node.facts;
  if (copySources.length === 0 && awaitsAdmission(node)) return true;
  const isDue = (id: NodeId): boolean => now - (peerOf(node, id).aheadSince ?? now) >= GRACE_MS;
  return announcersOf(node, digest).some((id) => copySources.includes(id) || isDue(id));
}

/** Returns the digest with which a majority has started the present epoch, if this node has another; otherwise null. */
function majorityGenesisOf(node: Lifecycle): string | null {
  const { epoch } = node;
  if (epoch?.hasCheckpoint !== true || awaitsAdmission(node)) return null;
  const digest = majorityClaim(knownClusterOf(node), announcedDigestsOf(node, epoch.record.number));
  return digest === epoch.digest ? null : digest;
}

/** Whether a majority, with this node, has started the epoch from this node's genesis. */
export function isGenesisShared(node: Lifecycle): boolean {
  const { epoch, setup } = node;
  if (epoch === null) return false;
  const claims = announcedDigestsOf(node, epoch.record.number).set(setup.self, epoch.digest);
  return majorityClaim(knownClusterOf(node), claims) === epoch.digest;
}

function announcedDigestsOf(node: Lifecycle, epoch: number): Map<NodeId, string> {
  const digests = new Map<NodeId, string>();
  for (const [id, { announcement }] of node.peers)
    if (announcement?.epoch === epoch && isOwnCluster(node, id)) digests.set(id, announcement.digest);
  return digests;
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
