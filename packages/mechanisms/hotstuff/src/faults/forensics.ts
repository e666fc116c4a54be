/**
 * @file Identifies the faulty members after a fork (Sheng et al., "BFT Protocol Forensics", CCS 2021).
 *
 * Suppose that one branch commits a block of round r, and that the other branch's lowest certified block above r is of
 * round s. In three-chain, over 1/3 of the weight voted for the commit chain, which locked r, and then voted for that
 * block although its parent is below r. In two-chain, such a vote is legal if the leader presented a TC of round s - 1.
 * But then over 1/3 of the weight voted for a block with a QC of round r and later reported a lower highest QC in that
 * TC.
 *
 * Members therefore keep the TCs that justified their votes, and after a fork they exchange their certificates from the
 * fork point on, in `testimony` messages. If less than 2/3 of the weight is Byzantine, an honest member voted for each
 * block and holds the evidence.
 */
import type { NodeId } from '@hypersync/interface';
import type { QuorumCertificate, TimeoutCertificate } from '../chain/certificate.ts';
import { encodeMessage, MAX_TESTIMONY_CERTIFICATES, type Message } from '../messages.ts';
import type { State } from '../state.ts';
import { accuse, exceedsFaultBound, timeoutOf, voteOf } from './accountability.ts';

type Testimony = Extract<Message, { t: 'testimony' }>;

/** Limits for one testimony. The receiver verifies every signature in it. */
const MAX_TESTIMONY_SIGNATURES = 2048;
const MAX_TESTIMONY_BYTES = 1024 * 1024;
/** Estimated bytes that a certificate takes in addition to its signatures: once, and for each signer. */
const CERTIFICATE_OVERHEAD = 64;
const SIGNER_OVERHEAD = 16;
/** Maximum number of peers' QCs, and of their TCs, kept for comparison with later certificates. */
const MAX_PEER_CERTIFICATES = 1024;
/** Number of times that the testimony is resent to each peer, in case of message loss. */
const REPETITIONS = 4;

/** Returns a TC's deduplication key. TCs with the same round and `highRound` are equivalent as evidence. */
function keyOf({ round, highRound }: TimeoutCertificate): string {
  return `${round}/${highRound}`;
}

/** Returns the QCs of our chain and the recent ones off it, by key. */
function knownQcs(s: State): Map<string, QuorumCertificate> {
  const known = new Map<string, QuorumCertificate>();
  const keep = (qc: QuorumCertificate): void => {
    if (qc.round > 0) known.set(qc.key, qc);
  };
  for (const qc of s.recentQcs.values()) keep(qc);
  for (const { block } of s.tree.log) keep(block.qc);
  for (const { block } of s.tree.blocks) if (s.tree.isCertified(block)) keep(block.qc);
  for (const qc of commitChain(s)) keep(qc);
  keep(s.highQc);
  return known;
}

/** Returns the QCs that committed our tip. */
function commitChain(s: State): QuorumCertificate[] {
  if (s.commitment === null) return [];
  const { above, qc } = s.commitment;
  return [...above.map(({ block }) => block.qc), qc];
}

/**
 * Builds our testimony: the QCs that committed our tip, then as many certificates from round `from` on as fit, oldest
 * first.
 */
function testimonyFrom(s: State, from: number): Testimony {
  let [signatures, bytes] = [0, 0];
  // A certificate is counted even if it does not fit, so no later one fits either.
  const reserve = (signers: readonly { readonly signature: Uint8Array }[]): boolean => {
    signatures += signers.length;
    bytes += signers.reduce((sum, { signature }) => sum + signature.length + SIGNER_OVERHEAD, CERTIFICATE_OVERHEAD);
    return signatures <= MAX_TESTIMONY_SIGNATURES && bytes <= MAX_TESTIMONY_BYTES;
  };
  const rising = [...knownQcs(s).values()].filter(({ round }) => round >= from).sort((a, b) => a.round - b.round);
  const qcs = new Map<string, QuorumCertificate>();
  const tcs: TimeoutCertificate[] = [];
  for (const qc of commitChain(s)) if (reserve(qc.signatures)) qcs.set(qc.key, qc);
  const justified = [...s.justifications.values()].filter(({ round }) => round >= from);
  for (
    let i = 0;
    i < Math.max(rising.length, justified.length) && qcs.size + tcs.length < MAX_TESTIMONY_CERTIFICATES - 1;
    i++
  ) {
    const [qc, tc] = [rising[i], justified[i]];
    if (qc !== undefined && !qcs.has(qc.key) && reserve(qc.signatures)) qcs.set(qc.key, qc);
    if (tc !== undefined && reserve(tc.shares)) tcs.push(tc);
  }
  return { t: 'testimony', qcs: [...qcs.values()], tcs };
}

/**
 * Handles a fork that starts above round `from`. Stops signing, even across restarts, and broadcasts our certificates
 * so that members on the other branch can compare them with theirs.
 */
export function onFork(s: State, from: number): void {
  if (s.disputedFrom !== null && s.disputedFrom <= from) return;
  s.disputedFrom = from;
  s.fx.persist([s.setup.journal.disputed(from)]);
  if (s.broken) return;
  s.broken = true;
  const testimony = testimonyFrom(s, from);
  s.fx.send('all', encodeMessage(testimony, s.setup.table), { lane: 'bulk' });
  // We may already hold certificates of both branches.
  for (const qc of testimony.qcs) for (const other of testimony.qcs) compareQcs(s, qc, other);
}

/** Returns the last round that our chain may share with the branch of `qc`. */
export function forkRoundOf(s: State, qc: QuorumCertificate): number {
  let at = qc;
  for (let full = s.tree.get(at.key); full !== undefined; full = s.tree.get(at.key)) at = full.block.qc;
  return Math.min(at.round, s.tree.tip.round);
}

/** Resends our testimony to a peer, a limited number of times. */
export function resendTestimony(s: State, peer: NodeId): void {
  if (!s.broken || s.disputedFrom === null || s.testified >= REPETITIONS * (s.setup.table.size - 1)) return;
  s.testified++;
  s.fx.send(peer, encodeMessage(testimonyFrom(s, s.disputedFrom), s.setup.table), { lane: 'bulk' });
}

/** Returns the certificates of a testimony that are new to us, or null if there are none. */
export function newIn(s: State, { qcs, tcs }: Testimony): Testimony | null {
  if (s.broken && exceedsFaultBound(s)) return null; // Over 1/3 of the weight is already proven faulty.
  const known = knownQcs(s);
  const newQcs = qcs.filter(({ key, round }) => round > 0 && !known.has(key) && !s.peerCertificates.qcs.has(key));
  const newTcs = tcs.filter((tc) => !s.peerCertificates.tcs.has(keyOf(tc)) && !isOwn(s, tc));
  return newQcs.length + newTcs.length === 0 ? null : { t: 'testimony', qcs: newQcs, tcs: newTcs };
}

function isOwn(s: State, tc: TimeoutCertificate): boolean {
  const own = s.justifications.get(tc.round);
  return own !== undefined && keyOf(own) === keyOf(tc);
}

/**
 * Compares a verified testimony with our certificates. If over 1/3 of the weight is then proven faulty, broadcasts our
 * own.
 */
export function onTestimony(s: State, { qcs, tcs }: Testimony): void {
  const own = [...knownQcs(s).values()];
  for (const qc of qcs) {
    for (const other of own) compareQcs(s, qc, other);
    for (const tc of s.justifications.values()) compareWithTc(s, qc, tc);
    compareWithPeers(s, qc);
    if (s.peerCertificates.qcs.size < MAX_PEER_CERTIFICATES) s.peerCertificates.qcs.set(qc.key, qc);
  }
  for (const tc of tcs) {
    for (const qc of [...own, ...s.peerCertificates.qcs.values()]) compareWithTc(s, qc, tc);
    if (s.peerCertificates.tcs.size < MAX_PEER_CERTIFICATES) s.peerCertificates.tcs.set(keyOf(tc), tc);
  }
  if (exceedsFaultBound(s)) onFork(s, Math.min(...[...qcs, ...tcs].map(({ round }) => round)));
}

/** Keeps a TC that justified one of our votes, as potential evidence. */
export function keepJustification(s: State, tc: TimeoutCertificate): void {
  s.justifications.set(tc.round, tc);
  for (const qc of s.peerCertificates.qcs.values()) compareWithTc(s, qc, tc);
}

/** Compares a new QC with the certificates from peers' testimonies. */
export function compareWithPeers(s: State, qc: QuorumCertificate): void {
  for (const other of s.peerCertificates.qcs.values()) compareQcs(s, qc, other);
  for (const tc of s.peerCertificates.tcs.values()) compareWithTc(s, qc, tc);
}

/**
 * Accuses the common signers of two QCs that certify different blocks in one round, or of which the later violates the
 * earlier's lock.
 */
export function compareQcs(s: State, one: QuorumCertificate, other: QuorumCertificate): void {
  const [first, later] = one.round <= other.round ? [one, other] : [other, one];
  const isRival = first.round === later.round && first.key !== later.key;
  if (!isRival && !(first.round < later.round && first.lockRound > later.parentRound)) return;
  for (const { signer, signature } of first.signatures) {
    const again = later.signatures.find((vote) => vote.signer === signer);
    if (again === undefined) continue;
    accuse(s, signer, voteOf({ vote: first, signature }), voteOf({ vote: later, signature: again.signature }));
  }
}

/** Accuses members that voted in `qc` and, in that round or a later one, reported a highest QC below its block's QC. */
function compareWithTc(s: State, qc: QuorumCertificate, { round, shares }: TimeoutCertificate): void {
  if (qc.round > round) return;
  for (const share of shares) {
    if (share.highRound >= qc.parentRound) continue;
    const vote = qc.signatures.find(({ signer }) => signer === share.signer);
    if (vote === undefined) continue;
    accuse(s, share.signer, voteOf({ vote: qc, signature: vote.signature }), timeoutOf({ ...share, round }));
  }
}
