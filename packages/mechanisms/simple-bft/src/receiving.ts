import type { NodeId } from '@hypersync/interface';
import { batchSignature, hashKey, type Signed } from '@hypersync/consensus-kit';
import type { CheckedMessage } from '@hypersync/consensus-kit/replica';
import { onBlocks, onFetch, onStatus } from './catch-up.ts';
import { snapshots } from './checkpointing.ts';
import { MAX_PAYLOAD } from './evidence.ts';
import { decodeMessage, type Message } from './messages.ts';
import { isProposalWanted, onProposal } from './proposing.ts';
import type { InboxEntry, State } from './state.ts';
import type { UnverifiedVote } from './unverified-votes.ts';
import { isCertified, isSpare, isWithinReach, onCertificate, recordVote } from './voting.ts';
import { certificateStatements, proposalStatement, voteStatement, type Certificate } from './vote.ts';

/** Decodes and filters a peer's message, and handles it once all its signatures are verified. */
export function receive(s: State, from: NodeId, bytes: Uint8Array): void {
  s.unreachable.heard(s.now, from);
  const message = decodeMessage(bytes, s.setup.shape);
  if (message === null) return s.refuse(from, 'malformed');
  const useful = filterMessage(s, from, message);
  if (useful === null) return;
  if (useful.t === 'vote') receiveVote(s, from, useful);
  else verify(s, from, useful, bytes.length);
}

/** Verifies a vote, or sets it aside if nothing depends on it. That spares nearly a third of all verifications. */
function receiveVote(s: State, voter: NodeId, message: Extract<Message, { t: 'vote' }>): void {
  const { vote, signature } = message;
  const key = hashKey(vote.hash);
  const one = { voter, vote, key, signature, isSpare: isSpare(s, voter, vote, key) };
  s.unverified.add(one);
  if (!one.isSpare) verify(s, voter, message, MAX_PAYLOAD + signature.length);
}

/** Verifies the spare votes of a height that are needed after all, in place of an invalid one or as evidence. */
function reviewSpareVotes(s: State, height: number): void {
  const isNeeded = (one: UnverifiedVote): boolean => one.isSpare && !isSpare(s, one.voter, one.vote, one.key);
  for (let one = s.unverified.at(height).find(isNeeded); one; one = s.unverified.at(height).find(isNeeded)) {
    s.unverified.remove(one.voter, one.vote);
    receiveVote(s, one.voter, { t: 'vote', vote: one.vote, signature: one.signature });
  }
}

function verify(s: State, from: NodeId, message: Message, bytes: number): void {
  const outcome = s.verify(from, message, bytes, () => statementsOf(s, from, message));
  if (outcome !== 'pending') conclude(s, from, message, outcome);
}

/** Handles a message whose verification has ended, and refuses it unless it is valid. */
function conclude(s: State, from: NodeId, message: Message, outcome: 'valid' | 'flood' | 'bad-signature'): void {
  if (message.t === 'vote') s.unverified.remove(from, message.vote);
  if (outcome === 'valid') dispatch(s, from, message);
  else s.refuse(from, outcome);
  if (message.t === 'vote') reviewSpareVotes(s, message.vote.height);
  else if ('certificates' in message) for (const { height } of message.certificates) reviewSpareVotes(s, height);
}

/** Removes the parts of a message that are already known or out of range. Returns null if nothing is left. */
function filterMessage(s: State, from: NodeId, message: Message): Message | null {
  switch (message.t) {
    case 'bundles': {
      const bundles = message.bundles.filter((bundle) => s.isNewBundle(bundle));
      return bundles.length === 0 ? null : { ...message, bundles };
    }
    case 'proposal': {
      if (!isProposalWanted(s, message.block)) return null;
      return { ...message, certificates: newCertificates(s, message.certificates) };
    }
    case 'vote':
      return isWithinReach(s, message.vote.height) && !s.votes.has(from, message.vote) ? message : null;
    case 'certificates': {
      const certificates = newCertificates(s, message.certificates);
      return certificates.length === 0 ? null : { ...message, certificates };
    }
    case 'blocks':
      // A finalization below the highest is still needed, because it proves the blocks of this reply.
      return { ...message, certificates: message.certificates.filter(({ height }) => height > s.chain.tip.height) };
    case 'compaction':
      return s.compaction.wants(message.message, s.ledger.index) ? message : null;
    case 'status':
    case 'fetch':
    case 'read':
      return message;
  }
}

function newCertificates(s: State, certificates: readonly Certificate[]): Certificate[] {
  return certificates.filter((certificate) => !isCertified(s, certificate));
}

function statementsOf(s: State, from: NodeId, message: Message): Signed[] {
  switch (message.t) {
    case 'bundles':
      return message.bundles.map(batchSignature);
    case 'proposal': {
      const { block, signature, certificates } = message;
      const leader = s.leaderOf(block.height);
      const proposal = { signer: leader, payload: proposalStatement(block.height, block.hash), signature };
      return [proposal, ...s.pool.unverified(block.bundles), ...certificates.flatMap(certificateStatements)];
    }
    case 'vote':
      return [{ signer: from, payload: voteStatement(message.vote), signature: message.signature }];
    case 'certificates':
    case 'blocks':
      return message.certificates.flatMap(certificateStatements);
    case 'compaction':
      return s.compaction.statements(from, message.message);
    case 'status':
    case 'fetch':
    case 'read':
      return [];
  }
}

/** Handles a message whose signatures the host has checked. */
export function onChecked(s: State, { from, message, valid }: CheckedMessage<InboxEntry>): void {
  if (message.t === 'inquiry') s.guard.answer(s.now, message.id, valid);
  else conclude(s, from, message, valid ? 'valid' : 'bad-signature');
}

function dispatch(s: State, from: NodeId, message: Message): void {
  switch (message.t) {
    case 'bundles':
      for (const bundle of message.bundles) s.pool.add(bundle, s.ledger);
      return;
    case 'proposal':
      for (const certificate of message.certificates) onCertificate(s, certificate);
      return onProposal(s, message);
    case 'vote':
      return recordVote(s, from, message.vote, message.signature);
    case 'certificates':
      for (const certificate of message.certificates) onCertificate(s, certificate);
      return;
    case 'blocks':
      return onBlocks(s, message);
    case 'status':
      return onStatus(s, from, message);
    case 'fetch':
      return onFetch(s, from, message);
    case 'read':
      return s.reads.receive(s, from, message.message);
    case 'compaction':
      return snapshots.receive(s, from, message.message);
  }
}
