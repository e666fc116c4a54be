import type { Signed } from '@hypersync/consensus-kit';
import { decodeEvidence, encodeEvidence, signedStatements } from '@hypersync/governance';
import type { NodeId } from '@hypersync/interface';
import { MAX_EVIDENCE } from '../chain/block.ts';
import { encodeStatement, type Statement, type Vote } from '../chain/certificate.ts';
import type { SignedVote } from '../messages.ts';
import type { Proposal, State } from '../state.ts';
import type { SignedTimeout } from '../vote-set.ts';
import { MAX_PAYLOAD, offenceOf } from './evidence.ts';

/**
 * Records a vote and checks it against the voter's earlier statements. A conflict is evidence, which the guard stores
 * and reports, and which goes into this node's next block.
 */
export function witnessVote(s: State, voter: NodeId, signed: SignedVote): void {
  const earlier = s.votes.vote(voter, signed);
  if (earlier !== null) accuse(s, voter, voteOf(earlier), voteOf(signed));
  const timeout = s.votes.timeoutOf(voter);
  if (timeout !== null && hidesQc(signed, timeout)) accuse(s, voter, voteOf(signed), timeoutOf(timeout));
  if (s.setup.config.chainLength === 2) return;
  for (const other of s.votes.votesOf(voter)) {
    if (violatesLock(other.vote, signed.vote) || violatesLock(signed.vote, other.vote)) {
      accuse(s, voter, voteOf(other), voteOf(signed));
    }
  }
}

/** Records a timeout, and accuses its signer if it hides the QC of a block that the signer voted for. */
export function witnessTimeout(s: State, timeout: SignedTimeout): void {
  s.votes.timeout(timeout);
  for (const vote of s.votes.votesOf(timeout.signer)) {
    if (hidesQc(vote, timeout)) accuse(s, timeout.signer, voteOf(vote), timeoutOf(timeout));
  }
}

/** Accuses a leader that signed two different proposals for one round. */
export function witnessProposals(s: State, first: Proposal, second: Proposal): void {
  if (first.block.author === second.block.author) {
    accuse(s, first.block.author, proposalOf(first), proposalOf(second));
  }
}

/** Returns whether a timeout reports a highest QC below one that its signer had already seen, as its vote shows. */
function hidesQc({ vote }: SignedVote, { round, highRound }: SignedTimeout): boolean {
  return vote.round <= round && vote.parentRound > highRound;
}

/** Returns whether `later` is a later vote for a block whose QC is below the lock that `vote` set. */
function violatesLock(vote: Vote, later: Vote): boolean {
  return vote.round < later.round && vote.lockRound > later.parentRound;
}

/** Returns whether over 1/3 of the weight is proven faulty, in which case no guarantee holds. */
export function exceedsFaultBound(s: State): boolean {
  return s.setup.table.hasOneThird(s.guard.provenEvidence().map(({ culprit }) => culprit));
}

/** Returns the member that evidence accuses, or null if it proves nothing. Signatures are not verified here. */
export function culpritOf(proof: Uint8Array): NodeId | null {
  return decodeEvidence(proof, offenceOf, MAX_PAYLOAD)?.culprit ?? null;
}

/**
 * Returns the statements to verify before voting for a block with this evidence, or null if any of it proves nothing.
 */
export function evidenceStatements(s: State, evidence: readonly Uint8Array[]): Signed[] | null {
  const found: Signed[] = [];
  for (const proof of evidence) {
    const decoded = decodeEvidence(proof, offenceOf, MAX_PAYLOAD);
    if (decoded === null || !s.setup.table.has(decoded.culprit)) return null;
    found.push(...signedStatements(decoded));
  }
  return found;
}

/**
 * Returns the evidence for a block on this parent: one piece per culprit that the chain has no evidence against yet.
 */
export function evidenceFor(s: State, parentKey: string): Uint8Array[] {
  const known = new Set(s.tree.evidenceBelow(parentKey).map(culpritOf));
  const found: Uint8Array[] = [];
  for (const evidence of s.guard.provenEvidence()) {
    const { culprit } = evidence;
    if (known.has(culprit) || s.schedule.isConvicted(culprit) || found.length === MAX_EVIDENCE) continue;
    known.add(culprit);
    found.push(encodeEvidence(evidence));
  }
  return found;
}

interface SignedStatement {
  readonly payload: Uint8Array;
  readonly signature: Uint8Array;
}

/** Reports two verified statements of one member, in any order, as evidence if they conflict. */
export function accuse(s: State, culprit: NodeId, first: SignedStatement, second: SignedStatement): void {
  if (culprit !== s.setup.self) s.guard.contradiction(s.now, culprit, first, second);
}

function signed(statement: Statement, signature: Uint8Array): SignedStatement {
  return { payload: encodeStatement(statement), signature };
}

/** Returns a vote in the form that evidence holds. */
export function voteOf({ vote, signature }: SignedVote): SignedStatement {
  return signed({ kind: 'vote', ...vote }, signature);
}

/** Returns a timeout in the form that evidence holds. */
export function timeoutOf({ round, highRound, signature }: SignedTimeout): SignedStatement {
  return signed({ kind: 'timeout', round, highRound }, signature);
}

function proposalOf({ block, signature }: Proposal): SignedStatement {
  return signed({ kind: 'proposal', round: block.round, id: block.id }, signature);
}
