import { evidenceFor, witnessProposals } from './faults/accountability.ts';
import { makeBlock } from './chain/block.ts';
import { commitBy } from './committing.ts';
import type { Message } from './messages.ts';
import { encodeMessage } from './messages.ts';
import { hasWork, selectPayload } from './payload.ts';
import { KEPT_ROUNDS, keepCertified, learnQc, learnTc } from './rounds.ts';
import type { PendingStatement, State } from './state.ts';
import { castVote, voteOnProposal, extendsChain, sign } from './voting.ts';
import type { Vote } from './chain/certificate.ts';
import { hashKey } from '@hypersync/consensus-kit';

type Of<T extends Message['t']> = Extract<Message, { t: T }>;

/**
 * Returns whether this member has what justifies a proposal in this round: the previous round's QC, or else that
 * round's TC and a QC at least as high as any in the TC.
 */
function canJustifyProposal({ round, highQc, highTc }: State): boolean {
  if (highQc.round === round - 1) return true;
  return highTc?.round === round - 1 && highQc.round >= highTc.highRound;
}

/**
 * Returns whether other members may have work even if we have none: the last round timed out, or certified blocks above
 * the tip have not led to a commit. An idle leader would then prevent the consecutive rounds that a commit needs.
 */
function isUnsettled(s: State): boolean {
  if (s.highQc.round < s.round - 1) return true;
  if (s.highQc.round <= s.tree.tip.round) return false;
  const way = s.tree.pathTo(s.highQc);
  return way !== 'conflict' && 'path' in way && way.path.length >= s.setup.config.chainLength;
}

/**
 * Proposes once per round if this member leads and there is work. The block is empty if it only serves to commit an
 * ancestor. The leader's own vote is persisted with it, so that a restart cannot cause a second proposal.
 */
export function propose(s: State): void {
  if (s.leaderOf(s.round) !== s.setup.self || s.isHalted || !(hasWork(s) || isUnsettled(s))) return;
  if (s.safety.record.lastVotedRound >= s.round || s.proposals.has(s.round)) return;
  if (!canJustifyProposal(s) || s.highQc.round < s.tree.tip.round) return;
  const tc = s.highQc.round === s.round - 1 ? null : s.highTc;
  const parent = s.highQc.key === s.tree.tip.key ? s.tree.tip : s.tree.get(s.highQc.key)?.block;
  if (parent === undefined) return;
  const bundles = selectPayload(s, parent.key);
  const block = makeBlock({
    round: s.round,
    height: parent.height + 1,
    author: s.setup.self,
    qc: s.highQc,
    bundleIds: bundles.map(({ id }) => id),
    evidence: evidenceFor(s, parent.key),
  });
  if (!extendsChain(s, block) || !s.safety.allows(block, tc)) return;
  s.proposals.set(block.round, { block, tc, signature: new Uint8Array(0) });
  const token = castVote(s, { block, bundles }, tc);
  sign(s, { kind: 'proposal', round: block.round, id: block.id }, token);
}

/** Handles the host's signature for our proposal. */
export function proposalSigned(
  s: State,
  { round, id }: Pick<Vote, 'round' | 'id'>,
  { signature, token }: PendingStatement,
): void {
  const proposal = s.proposals.get(round);
  if (proposal?.block.key !== hashKey(id) || signature === null) return;
  const { block, tc } = proposal;
  s.proposals.set(round, { block, tc, signature });
  const bytes = encodeMessage({ t: 'proposal', block, signature, tc }, s.setup.table);
  s.fx.send('all', bytes, { after: token });
}

/** Returns whether a proposal is recent and differs from the one we have. */
export function isProposalWanted(s: State, { round, key }: Of<'proposal'>['block']): boolean {
  return round > s.tree.tip.round && round >= s.round - KEPT_ROUNDS && s.proposals.get(round)?.block.key !== key;
}

/** Handles a proposal whose signature and certificates are verified. */
export function onProposal(s: State, { block, tc, signature }: Of<'proposal'>): void {
  learnQc(s, block.qc);
  if (tc !== null) learnTc(s, tc);
  const { round, author } = block;
  const known = s.proposals.get(round);
  if (known !== undefined && known.block.key !== block.key) witnessProposals(s, known, { block, tc, signature });
  if (author !== s.leaderOf(round) || round < s.round - KEPT_ROUNDS) return;
  if (known === undefined || known.block.author !== author) s.proposals.set(round, { block, tc, signature });
  if (s.tree.isCertified(block)) {
    keepCertified(s, block);
    commitBy(s, s.highQc);
  }
  voteOnProposal(s);
}
