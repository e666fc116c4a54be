import { hashKey, type Signed } from '@hypersync/consensus-kit';
import type { NodeId, StoreOp, Token } from '@hypersync/interface';
import { EVIDENCE_DEPTH } from './evidence.ts';
import { finalizeChain } from './finalizing.ts';
import { WITHOUT_SYNC } from './journal.ts';
import { encodeMessage } from './messages.ts';
import type { State } from './state.ts';
import { VOTE_HORIZON } from './vote-set.ts';
import { NO_HASH, readStatement, voteStatement, type Certificate, type Vote } from './vote.ts';

/** Proposals are kept within this many heights of the current iteration, one per height. */
export const PROPOSAL_HORIZON = 8;
/** How long a certificate waits for the peers' finalize votes before it is relayed, as a share of Delta. */
const RELAY_DELAY = 1 / 8;
/** Our finalize votes are retransmitted for this many heights below the current iteration. */
const RESENT_HEIGHTS = 4;

/** Persists the ballot and requests a signature for a vote. The vote is sent and counted once both are done. */
export function castVote(s: State, vote: Vote, writes: readonly StoreOp[] = []): void {
  if (s.broken || s.ledger.sealed !== null) return;
  const ballot = s.ballots.mark(vote);
  const token = s.fx.persist([s.setup.journal.ballot(vote.height, ballot), ...writes]);
  signStatement(s, voteStatement(vote), token);
}

/** Requests a signature for a vote or proposal, which may be sent once `token` is durable. */
export function signStatement(s: State, payload: Uint8Array, token: Token): void {
  s.pendingStatements.set(hashKey(payload), { payload, token, signature: null });
  s.authenticator.sign(s.fx, payload);
}

/** Handles the host's signature for our vote, which is sent once its ballot is durable. */
export function voteSigned(s: State, statement: Signed): void {
  const vote = readStatement(statement.payload);
  const pending = s.pendingStatements.get(hashKey(statement.payload));
  if (vote === null || vote.proposal || pending === undefined) return;
  s.pendingStatements.set(hashKey(statement.payload), { ...pending, signature: statement.signature });
  const { table } = s.setup.shape;
  const bytes = encodeMessage({ t: 'vote', vote, signature: statement.signature }, table);
  s.fx.send('all', bytes, { after: pending.token });
  countOwnVotes(s);
}

/** Counts our own votes that are durable. Otherwise a certificate could contain a vote that we forget in a crash. */
export function countOwnVotes(s: State): void {
  for (const [key, { payload, token, signature }] of s.pendingStatements) {
    const vote = readStatement(payload);
    if (signature === null || token > s.fx.durable || vote === null || vote.proposal) continue;
    s.pendingStatements.delete(key);
    recordVote(s, s.setup.self, vote, signature);
  }
}

/** Returns whether votes for this height are kept, for a quorum or as evidence. */
export function isWithinReach(s: State, height: number): boolean {
  return height > s.chain.tip.height - EVIDENCE_DEPTH && height <= s.iteration + VOTE_HORIZON;
}

/** Counts a verified vote. */
export function recordVote(s: State, voter: NodeId, vote: Vote, signature: Uint8Array): void {
  if (!isWithinReach(s, vote.height)) return;
  const contradiction = s.votes.add(voter, vote, signature);
  if (contradiction !== null) s.guard.contradiction(s.now, voter, ...contradiction);
  if (isCertified(s, vote)) return;
  const certificate = s.votes.certificate(vote);
  if (certificate !== null) onCertificate(s, certificate);
}

/** Returns whether a certificate for this vote is already known or obsolete. */
export function isCertified(s: State, vote: Vote): boolean {
  if (vote.height <= s.chain.tip.height) return true;
  if (vote.kind === 'notarize') return s.chain.notarization(vote.height)?.key === hashKey(vote.hash);
  if (vote.kind === 'dummy') return s.chain.dummy(vote.height) !== null;
  return s.chain.finalization !== null && s.chain.finalization.height >= vote.height;
}

/** Handles a certificate with verified signatures. */
export function onCertificate(s: State, certificate: Certificate): void {
  if (isCertified(s, certificate)) return;
  if (certificate.kind === 'finalize') s.chain.finalization = certificate;
  else if (s.chain.addCertificate(certificate)) s.fx.persist([s.setup.journal.certificate(certificate)], WITHOUT_SYNC);
  else s.stopSigning(); // Two blocks are notarized at one height.
  for (const { signer, signature } of certificate.signatures) {
    if (!s.votes.has(signer, certificate)) recordVote(s, signer, certificate, signature);
  }
  if (certificate.kind === 'notarize') onNotarized(s, certificate);
  if (certificate.height >= s.iteration) enterNextIteration(s, certificate);
  if (s.chain.finalization !== null) finalizeChain(s);
}

/** Votes to finalize a notarized block, unless we voted for the dummy block at its height. */
function onNotarized(s: State, certificate: Certificate): void {
  const { height, hash, key } = certificate;
  const proposal = s.proposals.get(height);
  if (proposal?.block.key === key && s.chain.block(key) === undefined) {
    s.chain.addBlock(proposal.block);
    s.fx.persist([s.setup.journal.block(proposal.block)], WITHOUT_SYNC);
  }
  const vote: Vote = { kind: 'finalize', height, hash };
  if (s.ballots.allows(vote)) castVote(s, vote);
}

/** Enters a later iteration with fresh timers. */
export function enterIteration(s: State, iteration: number): void {
  s.iteration = iteration;
  s.workSince = null;
  s.forwarded = false;
  for (const height of s.proposals.keys()) if (height < iteration - PROPOSAL_HORIZON) s.proposals.delete(height);
}

/**
 * Enters the iteration after a certified height. The paper broadcasts the certificate now. But every member gets the
 * votes for a block, and normally shows at once by its finalize vote that it has formed the notarization itself.
 */
function enterNextIteration(s: State, certificate: Certificate): void {
  enterIteration(s, certificate.height + 1);
  if (certificate.kind === 'dummy') {
    // The next leader builds on the block before the dummy block, so it needs both certificates.
    if (s.relay !== null) sendToLaggards(s, s.relay.certificate);
    sendToLaggards(s, certificate);
    s.relay = null;
  } else s.relay = { certificate, at: s.now + Math.ceil(RELAY_DELAY * s.setup.delta) };
}

/** Relays the last iteration's certificate when that is due, or forgets it once no peer needs it. */
export function relayCertificate(s: State): void {
  if (s.relay === null) return;
  const { certificate, at } = s.relay;
  if (s.now >= at) sendToLaggards(s, certificate);
  else if (s.setup.table.ids.some((id) => mayLag(s, id, certificate.height))) return;
  s.relay = null;
}

function sendToLaggards(s: State, certificate: Certificate): void {
  const { table } = s.setup;
  const bytes = encodeMessage({ t: 'certificates', certificates: [certificate] }, table);
  for (const id of table.ids) if (mayLag(s, id, certificate.height)) s.fx.send(id, bytes);
}

/** Returns whether a peer has sent no finalize vote for a height. A forged one would deprive only its sender. */
function mayLag(s: State, id: NodeId, height: number): boolean {
  if (id === s.setup.self || s.votes.hasCast(id, height, 'finalize')) return false;
  return !s.unverified.at(height).some(({ voter, vote }) => voter === id && vote.kind === 'finalize');
}

/**
 * Returns whether a vote needs no verification for now: the votes that are counted or about to be make its quorum, and
 * it cannot be evidence, because all that is known of its voter at this height is for the same block.
 */
export function isSpare(s: State, voter: NodeId, vote: Vote, key: string): boolean {
  const { height, kind } = vote;
  const unverified = s.unverified.at(height);
  if (s.votes.hasOtherThan(voter, height, key) || unverified.some((one) => one.voter === voter && one.key !== key))
    return false;
  if (isCertified(s, vote)) return true;
  const voters = s.votes.votersOf(height, kind, key);
  for (const one of unverified) if (!one.isSpare && one.vote.kind === kind && one.key === key) voters.add(one.voter);
  if (s.pendingStatements.has(hashKey(voteStatement(vote)))) voters.add(s.setup.self);
  return s.setup.table.hasByzantineQuorum(voters);
}

/** Votes for the dummy block at the current height. */
export function skip(s: State): void {
  const vote: Vote = { kind: 'dummy', height: s.iteration, hash: NO_HASH };
  if (s.ballots.allows(vote)) castVote(s, vote);
}

/** Retransmits our votes for this iteration and our recent finalize votes above the tip. */
export function resendVotes(s: State): void {
  const { table, self } = s.setup;
  const first = Math.max(s.chain.tip.height + 1, s.iteration - RESENT_HEIGHTS);
  for (let height = first; height <= s.iteration; height++) {
    for (const { vote, signature } of s.votes.votesOf(self, height)) {
      if (height === s.iteration || vote.kind === 'finalize') {
        s.fx.send('all', encodeMessage({ t: 'vote', vote, signature }, table));
      }
    }
  }
}
