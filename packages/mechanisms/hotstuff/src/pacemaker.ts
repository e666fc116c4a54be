import type { Micros, NodeId } from '@hypersync/interface';
import { witnessTimeout } from './faults/accountability.ts';
import { sendCommitted } from './catch-up.ts';
import type { TimeoutShare } from './chain/certificate.ts';
import { resendTestimony } from './faults/forensics.ts';
import { encodeMessage, type Message } from './messages.ts';
import { hasWork } from './payload.ts';
import { propose } from './proposing.ts';
import { learnQc, learnTc } from './rounds.ts';
import type { PendingStatement, OwnTimeout, State } from './state.ts';
import { recordVote, sign } from './voting.ts';

type Of<T extends Message['t']> = Extract<Message, { t: T }>;

/** Maximum number of pending bundles that are forwarded or retransmitted in one message. */
const MAX_RESENT_BUNDLES = 256;

/**
 * Runs the DiemBFT pacemaker. A round starts with a QC or TC of the previous round, and times out if it lasts too long
 * or its leader is unreachable. An idle member neither proposes nor times out, and sends only heartbeats.
 */
export function runPacemaker(s: State): void {
  if (!hasWork(s)) s.workSince = null;
  else s.workSince ??= s.now;
  propose(s);
  if (s.workSince === null) return;
  const end = roundEnd(s)!;
  if (s.timedOutRound < s.round) {
    if (s.now >= end || s.unreachable.has(s.leaderOf(s.round))) timeOutRound(s);
    else if (!s.forwarded && s.now >= forwardAt(s)!) forwardToLeader(s);
  } else if (s.repeatAt !== null && s.now >= s.repeatAt) retransmit(s);
}

/**
 * Returns the round timeout. In case the base is too small, it doubles for every two failed rounds since the last
 * commit.
 */
function roundLength(s: State): Micros {
  const doublings = Math.min(30, Math.floor(s.failures / 2));
  return Math.min(s.setup.base * 2 ** doublings, s.setup.config.maxTimeoutMs * 1000);
}

function roundEnd(s: State): Micros | null {
  return s.workSince === null ? null : Math.max(s.roundSince, s.workSince) + roundLength(s);
}

/** Returns when to forward our bundles to a leader that has not proposed: half a base timeout into the round. */
function forwardAt(s: State): Micros | null {
  return s.workSince === null ? null : Math.max(s.roundSince, s.workSince) + Math.ceil(s.setup.base / 2);
}

/** Sends our own pending bundles to the leader, which may have missed them. */
function forwardToLeader(s: State): void {
  s.forwarded = true;
  if (!s.proposals.has(s.round)) sendBundles(s, s.leaderOf(s.round), 'own');
}

function sendBundles(s: State, to: NodeId, whose: 'own' | 'all'): void {
  const most = { bytes: s.setup.config.maxBlockBytes, count: MAX_RESENT_BUNDLES };
  const bundles = s.pool
    .select(most, s.tree.bundlesBelow(s.highQc.key), s.round)
    .filter(({ origin }) => whose === 'all' || origin === s.setup.self);
  if (to === s.setup.self || bundles.length === 0) return;
  s.fx.send(to, encodeMessage({ t: 'batch', bundles }, s.setup.table), { lane: 'bulk' });
}

/** Times out of the current round: stops voting in it and broadcasts a timeout with our highest QC. */
export function timeOutRound(s: State): void {
  if (s.isHalted || s.timedOutRound >= s.round) return;
  s.timedOutRound = s.round;
  const leader = s.leaderOf(s.round);
  // An unreachable leader is not blamed. Its rounds end at once, so suspicion would build up quickly, and the leader
  // would still be quarantined when it returns.
  if (!s.proposals.has(s.round) && !s.unreachable.has(leader)) s.guard.suspect(s.now, leader, 'silence');
  s.repeatAt = s.now + s.setup.base;
  const record = s.safety.timeOut(s.round, s.highQc.round);
  const token = s.fx.persist([s.setup.journal.safety(record), ...s.takeUnsavedCertificates()]);
  s.ownTimeout = { round: s.round, highQc: s.highQc, signature: new Uint8Array(0), token };
  sign(s, { kind: 'timeout', round: s.round, highRound: s.highQc.round }, token);
}

/** Handles the host's signature for our timeout. */
export function timeoutSigned(s: State, round: number, { signature }: PendingStatement): void {
  if (s.ownTimeout?.round !== round || signature === null) return;
  s.ownTimeout = { ...s.ownTimeout, signature };
  sendTimeout(s, s.ownTimeout);
}

/**
 * Broadcasts our timeout with our vote in that round, so that any member can form the QC if the next leader has failed.
 */
function sendTimeout(s: State, { round, highQc, signature, token }: OwnTimeout): void {
  const vote = s.votes.voteOf(s.setup.self, round);
  const bytes = encodeMessage({ t: 'timeout', round, highQc, signature, vote }, s.setup.table);
  s.fx.send('all', bytes, { after: token });
}

/**
 * Retransmits our timeout and pending bundles: the first time only our own bundles, and then those of every origin.
 * Members that lack the bundles are idle and would never time out.
 */
function retransmit(s: State): void {
  s.repeats++;
  s.repeatAt = s.now + s.setup.base;
  const { ownTimeout: own } = s;
  // A timeout that is not yet signed and durable must not be sent.
  if (own?.round === s.round && own.signature.length > 0 && own.token <= s.fx.durable) sendTimeout(s, own);
  sendBundles(s, 'all', s.repeats === 1 ? 'own' : 'all');
}

/**
 * Counts a verified timeout. Over 2/3 of the weight forms a TC. Over 1/3 includes an honest member, so we time out too.
 */
export function recordTimeout(s: State, round: number, share: TimeoutShare): void {
  witnessTimeout(s, { ...share, round });
  if (round < s.round) return;
  const tc = s.votes.timeoutCertificate(s.round);
  if (tc !== null) learnTc(s, tc);
  else if (s.votes.hasHonestTimeout(s.round)) timeOutRound(s);
}

/**
 * Handles a peer's timeout with verified signatures. A peer that is behind gets our certificates, and one that is ahead
 * gets our status. A timeout of the previous round shows that the peer is behind only once this round is half a base
 * timeout old.
 */
export function onTimeout(s: State, from: NodeId, { round, highQc, signature, vote }: Of<'timeout'>): void {
  learnQc(s, highQc);
  if (vote !== null) recordVote(s, from, vote);
  recordTimeout(s, round, { signer: from, highRound: highQc.round, signature });
  const isLate = round < s.round && (round < s.round - 1 || s.now - s.roundSince >= s.setup.base / 2);
  if (isLate || highQc.round < s.highQc.round - 1) sendSync(s, from);
  else if (round > s.round) replyWithStatus(s, from);
}

/** Handles a peer's verified certificates, and replies with ours if the peer is behind. */
export function onSync(s: State, from: NodeId, { highQc, tc }: Of<'sync'>): void {
  learnQc(s, highQc);
  if (tc !== null) learnTc(s, tc);
  if (highQc.round < s.highQc.round) sendSync(s, from);
}

/** Handles a peer's status, so that the node that is ahead brings the other up to date. */
export function onStatus(s: State, from: NodeId, { round, highRound, height }: Of<'status'>): void {
  if (round < s.round || highRound < s.highQc.round) sendSync(s, from);
  else if (height < s.tree.tip.height && tryReserveReply(s, from)) sendCommitted(s, from, height);
  else if (round > s.round || highRound > s.highQc.round) sendSync(s, from);
  else if (height > s.tree.tip.height) replyWithStatus(s, from);
}

/** Rate-limits replies to one per peer per quarter of the base timeout. */
function tryReserveReply(s: State, peer: NodeId): boolean {
  if (s.now - (s.statusRepliedAt.get(peer) ?? -Infinity) < s.setup.base / 4) return false;
  s.statusRepliedAt.set(peer, s.now);
  return true;
}

function sendSync(s: State, peer: NodeId): void {
  if (!tryReserveReply(s, peer)) return;
  const tc = s.highTc?.round === s.round - 1 ? s.highTc : null;
  s.fx.send(peer, encodeMessage({ t: 'sync', highQc: s.highQc, tc }, s.setup.table));
}

function replyWithStatus(s: State, peer: NodeId): void {
  if (tryReserveReply(s, peer)) sendStatus(s, peer);
}

function sendStatus(s: State, peer: NodeId): void {
  const status = { t: 'status', round: s.round, highRound: s.highQc.round, height: s.tree.tip.height } as const;
  s.fx.send(peer, encodeMessage(status, s.setup.table));
}

/** Number of peers contacted per heartbeat, in rotation, so that idle traffic is linear too. */
const HEARTBEAT_PEERS = 2;

/** Sends our status to the next few peers if the heartbeat is due. */
export function heartbeat(s: State): void {
  if (s.now < s.heartbeatAt) return;
  s.heartbeatAt = s.now + s.setup.config.heartbeatMs * 1000;
  const { ids } = s.setup.table;
  const own = ids.indexOf(s.setup.self);
  const peers = Array.from({ length: ids.length - 1 }, (_, i) => ids[(own + 1 + i) % ids.length]!);
  for (let i = 0; i < Math.min(HEARTBEAT_PEERS, peers.length); i++) {
    const peer = peers[s.heartbeats++ % peers.length]!;
    sendStatus(s, peer);
    resendTestimony(s, peer);
  }
}

/** Returns the earliest time at which `runPacemaker` has work to do, or null. */
export function nextPacemakerDeadline(s: State): Micros | null {
  const end = roundEnd(s);
  if (end === null) return null;
  if (s.timedOutRound >= s.round) return s.repeatAt;
  return s.forwarded ? end : Math.min(end, forwardAt(s)!);
}
