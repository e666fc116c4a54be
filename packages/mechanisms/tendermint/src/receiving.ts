import type { NodeId } from '@hypersync/interface';
import { batchSignature, type Signed } from '@hypersync/consensus-kit';
import type { CheckedMessage } from '@hypersync/consensus-kit/replica';
import { isWanted, recordProof } from './evidence-pool.ts';
import type { Block } from './chain/block.ts';
import { recordVote } from './rounds/voting.ts';
import { onCertificate, onDecided, onFetch, onStatus } from './catch-up.ts';
import { snapshots } from './checkpointing.ts';
import { readEvidence } from './evidence.ts';
import { decodeMessage, type Message } from './messages.ts';
import { onProposal } from './rounds/proposal-handling.ts';
import type { State } from './state.ts';
import { timeoutVote } from './rounds/timeouts.ts';
import { certificateStatements, NIL_KEY, proposalStatement, voteStatement, type Certificate } from './chain/vote.ts';

/** Proposals are accepted for this many rounds before and after the current one, one per round. */
const PROPOSALS_BEHIND = 2;
const PROPOSALS_AHEAD = 8;

/** Decodes and filters a peer's message, and handles it once all its signatures are verified. */
export function receive(s: State, from: NodeId, bytes: Uint8Array): void {
  s.unreachable.heard(s.now, from);
  const message = decodeMessage(bytes, s.setup.shape);
  if (message === null) return s.refuse(from, 'malformed');
  if (bufferIfEarly(s, from, message, bytes)) return;
  const useful = filterMessage(s, message);
  if (useful === null) return;
  const outcome = s.verify(from, useful, bytes.length, () => statementsOf(s, from, useful));
  if (outcome === 'valid') dispatch(s, from, useful);
  else if (outcome === 'flood') s.refuse(from, 'flood');
}

/**
 * Buffers a message for a future height and schedules a catch-up request to its sender. Returns false for other
 * messages.
 */
function bufferIfEarly(s: State, from: NodeId, message: Message, bytes: Uint8Array): boolean {
  const height = heightOf(message);
  if (height === null || height <= s.instance.height) return false;
  s.early.keep(from, height, bytes, s.instance.height);
  s.lag ??= { height: s.instance.height, from, at: s.now + timeoutVote(s.setup.config, 0) };
  return true;
}

function heightOf(message: Message): number | null {
  if (message.t === 'proposal') return message.outline.header.height;
  if (message.t === 'votes') return message.votes[0]?.vote.height ?? null;
  return message.t === 'certificates' ? (message.certificates[0]?.height ?? null) : null;
}

/** Removes the parts of a message that are already known or out of range. Returns null if nothing is left. */
function filterMessage(s: State, message: Message): Message | null {
  switch (message.t) {
    case 'bundles': {
      const bundles = message.bundles.filter((bundle) => s.isNewBundle(bundle));
      return bundles.length === 0 ? null : { ...message, bundles };
    }
    case 'proposal':
      return isProposalWanted(s, message) ? message : null;
    case 'votes': {
      const votes = message.votes.filter(({ voter, vote }) => votesAt(s, vote.height)?.has(voter, vote) === false);
      return votes.length === 0 ? null : { ...message, votes };
    }
    case 'certificates': {
      const certificates = message.certificates.filter((certificate) => isNewCertificate(s, certificate));
      return certificates.length === 0 ? null : { ...message, certificates };
    }
    case 'block':
      return isReferenced(s, message.block) ? message : null;
    case 'decided': {
      const blocks = message.blocks.filter(({ block }) => block.header.height > s.chain.height);
      return blocks[0]?.block.header.height === s.instance.height ? { ...message, blocks } : null;
    }
    case 'evidence': {
      const proofs = message.proofs.filter((proof) => isWanted(s, proof));
      return proofs.length === 0 ? null : { ...message, proofs };
    }
    case 'compaction':
      return s.compaction.wants(message.message, s.ledger.index) ? message : null;
    case 'status':
    case 'fetch':
    case 'read':
      return message;
  }
}

function votesAt(s: State, height: number) {
  return height === s.instance.height ? s.instance.votes : s.past.get(height);
}

function isProposalWanted(s: State, { outline, round, polRound, pol }: Extract<Message, { t: 'proposal' }>): boolean {
  const { instance: i } = s;
  if (outline.header.height !== i.height) return false;
  if (round < i.round - PROPOSALS_BEHIND || round > i.round + PROPOSALS_AHEAD) return false;
  if (pol !== null && (pol.round !== polRound || pol.key !== outline.key || pol.height !== i.height)) return false;
  const known = i.proposals.get(round);
  return known?.key !== outline.key || known.polRound !== polRound;
}

/** Returns whether a certificate is new for this height or conflicts with a decided block. */
function isNewCertificate(s: State, certificate: Certificate): boolean {
  const { type, height, round, key } = certificate;
  if (key === NIL_KEY) return false;
  const { votes } = s.instance;
  if (height === s.instance.height) return type === 'precommit' ? votes.commit === null : votes.pol(round) === null;
  const decided = s.log.at(height);
  return decided !== undefined && decided.commit.key !== key;
}

/** Returns whether we lack this block and a proposal or certificate of this height refers to it. */
function isReferenced(s: State, block: Block): boolean {
  const { instance: i } = s;
  if (block.header.height !== i.height || i.values.has(block.key)) return false;
  if (i.proposals.get(i.round)?.key === block.key) return true;
  for (const { key } of i.votes.certificates()) if (key === block.key) return true;
  return false;
}

function statementsOf(s: State, from: NodeId, message: Message): Signed[] {
  switch (message.t) {
    case 'bundles':
      return message.bundles.map(batchSignature);
    case 'proposal': {
      const { outline, round, polRound, signature, pol } = message;
      const head = { height: outline.header.height, round, polRound, id: outline.id };
      const signer = s.instance.proposer(round);
      return [
        { signer, payload: proposalStatement(head), signature },
        ...(pol === null ? [] : certificateStatements(pol)),
        ...outline.evidence.flatMap(evidenceStatements),
      ];
    }
    case 'votes':
      return message.votes.map(({ voter, vote, signature }) => ({
        signer: voter,
        payload: voteStatement(vote),
        signature,
      }));
    case 'certificates':
      return message.certificates.flatMap(certificateStatements);
    case 'block':
      return blockStatements(s, message.block);
    case 'decided':
      return message.blocks.flatMap(({ commit }) => certificateStatements(commit));
    case 'evidence':
      return message.proofs.flatMap(evidenceStatements);
    case 'compaction':
      return s.compaction.statements(from, message.message);
    case 'status':
    case 'fetch':
    case 'read':
      return [];
  }
}

/** Returns the signed statements inside a block. We may propose it again, so all of them must be valid. */
function blockStatements(s: State, block: Block): Signed[] {
  return [...s.pool.unverified(block.bundles), ...block.evidence.flatMap(evidenceStatements)];
}

function evidenceStatements(proof: Uint8Array): readonly Signed[] {
  return readEvidence(proof)?.statements ?? [];
}

/** Handles a message whose signatures the host has checked. */
export function onChecked(s: State, { from, message, valid }: CheckedMessage<Message>): void {
  if (valid) dispatch(s, from, message);
  else s.refuse(from, 'bad-signature');
}

function onBlock(s: State, block: Block): void {
  if (!isReferenced(s, block)) return;
  s.instance.values.set(block.key, block);
  for (const bundle of block.bundles) s.pool.add(bundle, s.ledger);
}

function dispatch(s: State, from: NodeId, message: Message): void {
  switch (message.t) {
    case 'bundles':
      for (const bundle of message.bundles) s.pool.add(bundle, s.ledger);
      return;
    case 'proposal':
      return onProposal(s, message);
    case 'votes':
      for (const { voter, vote, signature } of message.votes) recordVote(s, voter, vote, signature);
      return;
    case 'certificates':
      for (const certificate of message.certificates) onCertificate(s, certificate);
      return;
    case 'block':
      return onBlock(s, message.block);
    case 'decided':
      return onDecided(s, from, message);
    case 'status':
      return onStatus(s, from, message);
    case 'fetch':
      return onFetch(s, from, message);
    case 'evidence':
      for (const proof of message.proofs) recordProof(s, proof);
      return;
    case 'read':
      return s.reads.receive(s, from, message.message);
    case 'compaction':
      return snapshots.receive(s, from, message.message);
  }
}
