import { hashKey, type Signed } from '@hypersync/consensus-kit';
import type { SignedStatement } from '@hypersync/governance';
import type { NodeId, Token } from '@hypersync/interface';
import { HEADER_BYTES, makeBlock, MAX_BUNDLES, type Block } from './block.ts';
import { WITHOUT_SYNC } from './journal.ts';
import { encodeMessage, MAX_CERTIFICATES } from './messages.ts';
import type { Proposal, State } from './state.ts';
import { proposalStatement, readStatement, type Vote } from './vote.ts';
import { castVote, PROPOSAL_HORIZON, signStatement } from './voting.ts';

/** Returns whether this node leads the current iteration and can still propose in it. */
export function mayPropose(s: State): boolean {
  if (s.leaderOf(s.iteration) !== s.setup.self || s.broken || s.ledger.sealed !== null) return false;
  return s.ballots.at(s.iteration).proposed === '' && s.chain.parentFor(s.iteration) !== null;
}

/** Returns the limits on a block's payload. */
export function blockLimits(s: State): { bytes: number; count: number } {
  return { bytes: s.setup.config.maxBlockBytes - HEADER_BYTES, count: MAX_BUNDLES };
}

/**
 * Proposes the pending bundles that are not in an ancestor block. An empty block is proposed only if `evenEmpty` is
 * set.
 */
export function propose(s: State, evenEmpty: boolean): void {
  const parent = s.chain.parentFor(s.iteration);
  if (parent === null) return;
  const bundles = s.pool.select(blockLimits(s), s.chain.bundlesBelow(parent), s.iteration);
  if (bundles.length === 0 && !evenEmpty) return;
  const block = makeBlock(s.iteration, parent, bundles);
  const ballot = s.ballots.markProposed(block.height, block.key);
  const { journal } = s.setup;
  const token = s.fx.persist([journal.ballot(block.height, ballot), journal.block(block)]);
  s.chain.addBlock(block);
  signStatement(s, proposalStatement(block.height, block.hash), token);
  // Voting in the same step lets both ballots share one sync.
  const vote: Vote = { kind: 'notarize', height: block.height, hash: block.hash };
  if (s.ballots.allows(vote)) castVote(s, vote);
}

/** Handles the host's signature for our proposal. */
export function proposalSigned(s: State, statement: Signed): void {
  const proposal = readStatement(statement.payload);
  const pending = s.pendingStatements.get(hashKey(statement.payload));
  if (proposal === null || !proposal.proposal || pending === undefined) return;
  s.pendingStatements.delete(hashKey(statement.payload));
  const block = s.chain.block(hashKey(proposal.hash));
  if (block === undefined) return; // Its height was finalized in the meantime.
  const made = { block, signature: statement.signature };
  sendProposal(s, made, pending.token);
  if (!s.proposals.has(block.height)) s.proposals.set(block.height, made);
}

/** Sends our proposal with the certificates that justify its parent, once `token` is durable. */
export function sendProposal(s: State, { block, signature }: Proposal, token: Token, to: NodeId = 'all'): void {
  const parent = { height: block.parentHeight, hash: block.parentHash, key: hashKey(block.parentHash) };
  const certificates = s.chain.certificatesBetween(parent, block.height).slice(-MAX_CERTIFICATES);
  const bytes = encodeMessage({ t: 'proposal', block, signature, certificates }, s.setup.table);
  if (to === s.setup.self) return;
  s.fx.send(to, bytes, { lane: 'bulk', after: token });
}

/** Handles a proposal whose signature, bundles and certificates are verified. */
export function onProposal(s: State, { block, signature }: Proposal): void {
  for (const bundle of block.bundles) s.pool.add(bundle, s.ledger);
  const known = s.proposals.get(block.height);
  if (known !== undefined && known.block.key !== block.key) {
    const [first, second] = [signedProposal(known), signedProposal({ block, signature })];
    s.guard.contradiction(s.now, s.leaderOf(block.height), first, second);
  }
  if (known === undefined) s.proposals.set(block.height, { block, signature });
  if (s.chain.notarization(block.height)?.key === block.key) keepNotarized(s, block);
  voteOnProposal(s);
}

function signedProposal({ block, signature }: Proposal): SignedStatement {
  return { payload: proposalStatement(block.height, block.hash), signature };
}

/** Stores a block that arrived after its notarization, or that a finalization covers. */
export function keepNotarized(s: State, block: Block): void {
  if (s.chain.block(block.key) !== undefined) return;
  s.chain.addBlock(block);
  s.fx.persist([s.setup.journal.block(block)], WITHOUT_SYNC);
}

/** Returns whether a proposed block is new, within the size limit, and for a height that is open and near. */
export function isProposalWanted(s: State, block: Block): boolean {
  const { height, key, size } = block;
  if (height <= s.chain.tip.height || height > s.iteration + PROPOSAL_HORIZON) return false;
  if (size > s.setup.config.maxBlockBytes) return false;
  return s.proposals.get(height)?.block.key !== key;
}

/** Votes for the leader's first proposal in this iteration, if it extends a notarized chain. */
export function voteOnProposal(s: State): void {
  const proposal = s.proposals.get(s.iteration);
  if (proposal === undefined) return;
  const { block } = proposal;
  const vote: Vote = { kind: 'notarize', height: block.height, hash: block.hash };
  if (s.broken || s.ledger.sealed !== null || !s.ballots.allows(vote)) return;
  if (s.chain.checkParent(block) !== 'valid') return;
  s.chain.addBlock(block);
  castVote(s, vote, [s.setup.journal.block(block)]);
}
