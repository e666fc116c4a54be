import type { NodeId, Token } from '@hypersync/interface';
import { hashKey, type Signed } from '@hypersync/consensus-kit';
import { witnessVote } from './faults/accountability.ts';
import { EVIDENCE_DEPTH, VOTE_HORIZON } from './vote-set.ts';
import type { Block, FullBlock } from './chain/block.ts';
import { encodeStatement, type Statement, type TimeoutCertificate, type Vote } from './chain/certificate.ts';
import { keepJustification } from './faults/forensics.ts';
import { encodeMessage, type SignedVote } from './messages.ts';
import { fill, hasWork, isWithinSize } from './payload.ts';
import { learnQc } from './rounds.ts';
import { voteFor } from './safety.ts';
import type { PendingStatement, State } from './state.ts';

/** Requests a signature for a statement, which is sent and counted once it is signed and `token` is durable. */
export function sign(s: State, statement: Statement, token: Token): void {
  const payload = encodeStatement(statement);
  s.pendingStatements.set(hashKey(payload), { statement, token, signature: null });
  s.authenticator.sign(s.fx, payload);
}

/** Attaches the host's signature to one of our pending statements. Returns null if no such statement is pending. */
export function takeSignature(s: State, { payload, signature }: Signed): PendingStatement | null {
  const pending = s.pendingStatements.get(hashKey(payload));
  if (pending === undefined) return null;
  const signed = { ...pending, signature };
  s.pendingStatements.set(hashKey(payload), signed);
  return signed;
}

/** Returns whether a block extends, at the correct height, a chain that we have down to the committed tip. */
export function extendsChain(s: State, block: Block): boolean {
  const { tip } = s.tree;
  if (block.qc.round < tip.round) return false;
  const way = s.tree.pathTo(block.qc);
  if (way === 'conflict' || 'missing' in way) return false;
  const parent = way.path.at(-1)?.block;
  return (
    block.height === (parent ?? tip).height + 1 && (parent === undefined || block.qc.parentRound === parent.qc.round)
  );
}

/** Votes for this round's proposal if the safety rules allow it and its payload and ancestors are available. */
export function voteOnProposal(s: State): void {
  const proposal = s.proposals.get(s.round);
  if (proposal === undefined || s.isHalted) return;
  const { block, tc } = proposal;
  if (!s.safety.allows(block, tc) || block.author !== s.leaderOf(block.round)) return;
  const full = fill(s, block);
  if (full !== null && extendsChain(s, block) && isWithinSize(s, full.bundles)) castVote(s, full, tc);
}

/** Persists a vote with its block and payload, and requests its signature. Returns the token of that write. */
export function castVote(s: State, full: FullBlock, tc: TimeoutCertificate | null): Token {
  const { journal, config } = s.setup;
  const record = s.safety.vote(full.block, tc);
  s.tree.add(full);
  const writes = [journal.safety(record), journal.block(full), ...s.takeUnsavedCertificates()];
  if (tc !== null && config.chainLength === 2) {
    keepJustification(s, tc);
    writes.push(journal.justification(tc));
  }
  const token = s.fx.persist(writes);
  sign(s, { kind: 'vote', ...voteFor(full.block, config.chainLength) }, token);
  return token;
}

/** Sends our vote to the next round's leader, which aggregates the QC, or to everyone if that leader is unreachable. */
export function sendVote(s: State, vote: Vote, { signature, token }: PendingStatement): void {
  const collector = s.leaderOf(vote.round + 1);
  if (collector === s.setup.self || signature === null) return;
  const bytes = encodeMessage({ t: 'vote', vote, signature }, s.setup.table);
  const to = s.unreachable.has(collector) ? 'all' : collector;
  s.fx.send(to, bytes, { after: token });
}

/** Handles a report of the host's failure detector. A vote that an unreachable peer was to count goes to everyone. */
export function onSuspicion(s: State, peer: NodeId, phi: number): void {
  s.unreachable.report(s.now, peer, phi);
  if (!s.unreachable.has(peer) || peer !== s.leaderOf(s.round + 1)) return;
  const counted = s.votes.voteOf(s.setup.self, s.round);
  if (counted !== null) s.fx.send('all', encodeMessage({ t: 'vote', ...counted }, s.setup.table));
  for (const pending of s.pendingStatements.values()) {
    if (pending.statement.kind === 'vote') sendVote(s, pending.statement, pending);
  }
}

/** Returns whether votes for this round are kept, for a QC or as evidence. */
export function isWithinReach(s: State, round: number): boolean {
  return round >= s.round - EVIDENCE_DEPTH && round <= s.round + VOTE_HORIZON;
}

/** Counts a verified vote. Any member that completes a QC advances, but only the next leader broadcasts it. */
export function recordVote(s: State, voter: NodeId, signed: SignedVote): void {
  const { vote } = signed;
  if (!isWithinReach(s, vote.round)) return;
  witnessVote(s, voter, signed);
  if (vote.round <= s.tree.tip.round || s.tree.isCertified({ round: vote.round, key: hashKey(vote.id) })) return;
  const qc = s.votes.certificate(vote);
  if (qc === null) return;
  learnQc(s, qc);
  // With nothing left to propose, no block would carry this QC to the members that need it to commit.
  if (s.leaderOf(vote.round + 1) === s.setup.self && !hasWork(s)) broadcastQc(s);
}

function broadcastQc(s: State): void {
  s.fx.send('all', encodeMessage({ t: 'sync', highQc: s.highQc, tc: null }, s.setup.table));
}
