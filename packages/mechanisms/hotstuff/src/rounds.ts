import { invariant } from '@hypersync/consensus-kit';
import { witnessTimeout, witnessVote } from './faults/accountability.ts';
import { EVIDENCE_DEPTH } from './vote-set.ts';
import type { Block } from './chain/block.ts';
import type { QuorumCertificate, TimeoutCertificate } from './chain/certificate.ts';
import { commitBy } from './committing.ts';
import { onFork, compareQcs, compareWithPeers } from './faults/forensics.ts';
import { fill, pruneFetched } from './payload.ts';
import type { State } from './state.ts';

/** Proposals are kept for this many past rounds, in case their QC arrives late. */
export const KEPT_ROUNDS = 8;

/** Number of recent QCs kept to detect conflicting ones. */
const REMEMBERED_QCS = 512;

/**
 * Returns whether a QC is higher than ours, certifies a new block or conflicts with a known QC. A snapshot comes
 * without a QC, so even the QC of a committed block can be higher than ours.
 */
export function isNewQc(s: State, qc: QuorumCertificate): boolean {
  if (qc.round > s.highQc.round) return true;
  return (qc.round > s.tree.tip.round && !s.tree.isCertified(qc)) || rivalOf(s, qc) !== null;
}

/** Returns a known QC for a different block in the same round, or null. */
function rivalOf(s: State, { round, key }: QuorumCertificate): QuorumCertificate | null {
  const known = s.recentQcs.get(round);
  return known === undefined || known.key === key ? null : known;
}

function remember(s: State, qc: QuorumCertificate): void {
  s.recentQcs.set(qc.round, qc);
  if (s.recentQcs.size <= REMEMBERED_QCS) return;
  for (const oldest of s.recentQcs.keys()) {
    s.recentQcs.delete(oldest);
    return;
  }
}

/** Handles a QC with verified signatures. */
export function learnQc(s: State, qc: QuorumCertificate): void {
  if (!isNewQc(s, qc)) return;
  const rival = rivalOf(s, qc);
  if (rival !== null) {
    compareQcs(s, rival, qc);
    return onFork(s, qc.round);
  }
  compareWithPeers(s, qc);
  remember(s, qc);
  s.tree.certify(qc);
  if (qc.round >= s.round - EVIDENCE_DEPTH) {
    const { round, id, parentRound, lockRound } = qc;
    for (const { signer, signature } of qc.signatures) {
      if (!s.votes.has(signer, qc)) witnessVote(s, signer, { vote: { round, id, parentRound, lockRound }, signature });
    }
  }
  if (qc.round > s.highQc.round) s.highQc = qc;
  const proposal = s.proposals.get(qc.round);
  if (proposal?.block.key === qc.key) keepCertified(s, proposal.block);
  if (qc.round >= s.round) enterRound(s, qc.round + 1);
  commitBy(s, qc);
}

/** Adds a certified block to the tree if its payload is available. */
export function keepCertified(s: State, block: Block): void {
  const full = fill(s, block);
  if (full !== null && s.tree.add(full)) s.fx.persist([s.setup.journal.block(full)], false);
}

/**
 * Handles a TC with verified signatures. It advances the round only if we have a QC as high as the TC's highest,
 * because no valid proposal could follow it otherwise.
 */
export function learnTc(s: State, tc: TimeoutCertificate): void {
  if (tc.round < s.round || tc.highRound > s.highQc.round) return;
  for (const share of tc.shares) witnessTimeout(s, { ...share, round: tc.round });
  s.highTc = tc;
  s.failures++;
  enterRound(s, tc.round + 1);
}

function enterRound(s: State, round: number): void {
  invariant(round >= s.round, 'the round never falls', { from: s.round, to: round });
  s.round = round;
  s.roundSince = s.now;
  s.repeats = 0;
  s.repeatAt = null;
  s.forwarded = false;
  s.votes.forgetBelow(round - EVIDENCE_DEPTH);
  for (const known of s.proposals.keys()) if (known < round - KEPT_ROUNDS) s.proposals.delete(known);
  if (s.fetched.size > 0) pruneFetched(s);
}
