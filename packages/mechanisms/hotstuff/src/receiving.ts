import type { NodeId } from '@hypersync/interface';
import { batchSignature, sameBytes, type Signed } from '@hypersync/consensus-kit';
import type { CheckedMessage } from '@hypersync/consensus-kit/replica';
import { evidenceStatements } from './faults/accountability.ts';
import {
  encodeStatement,
  isSameVote,
  qcStatements,
  tcStatements,
  type QuorumCertificate,
} from './chain/certificate.ts';
import { onBlocks, onFetch, onWant } from './catch-up.ts';
import { isCompactionWanted, snapshots } from './checkpointing.ts';
import { newIn, onTestimony } from './faults/forensics.ts';
import { decodeMessage, type Message, type SignedVote } from './messages.ts';
import { onStatus, onSync, onTimeout } from './pacemaker.ts';
import { isBundleWanted, takeBundle } from './payload.ts';
import { isProposalWanted, onProposal } from './proposing.ts';
import { isNewQc } from './rounds.ts';
import { isJustified } from './safety.ts';
import type { InboxEntry, State } from './state.ts';
import { voteOnProposal, isWithinReach, recordVote } from './voting.ts';

/** Decodes and filters a peer's message, and handles it once all its signatures are verified. */
export function receive(s: State, from: NodeId, bytes: Uint8Array): void {
  s.unreachable.heard(s.now, from);
  const message = s.setup.table.has(from) ? decodeMessage(bytes, s.setup.shape) : null;
  if (message === null) return s.refuse(from, 'malformed');
  const useful = filterMessage(s, from, message);
  if (useful === null) return;
  const outcome = s.verify(from, useful, bytes.length, () => statementsOf(s, from, useful));
  if (outcome === 'valid') dispatch(s, from, useful);
  else if (outcome === 'flood') s.guard.suspect(s.now, from, 'flood');
}

/** Removes the parts of a message that are already known or out of range. Returns null if nothing is left. */
function filterMessage(s: State, from: NodeId, message: Message): Message | null {
  switch (message.t) {
    case 'batch': {
      const bundles = message.bundles.filter((bundle) => isBundleWanted(s, bundle));
      return bundles.length === 0 ? null : { ...message, bundles };
    }
    case 'proposal': {
      const { block, tc } = message;
      if (!isProposalWanted(s, block)) return isNewQc(s, block.qc) ? { t: 'sync', highQc: block.qc, tc: null } : null;
      if (!isJustified(block, tc) || evidenceStatements(s, block.evidence) === null) return drop(s, from);
      return block.round === block.qc.round + 1 ? { ...message, tc: null } : message;
    }
    case 'vote':
      return isWithinReach(s, message.vote.round) && !s.votes.has(from, message.vote) ? message : null;
    case 'timeout':
      return message;
    case 'sync': {
      const tc = message.tc !== null && message.tc.round >= s.round ? message.tc : null;
      const saysNothing = tc === null && message.highQc.round === s.highQc.round && !isNewQc(s, message.highQc);
      return saysNothing ? null : { ...message, tc };
    }
    case 'compaction':
      return isCompactionWanted(s, message.message) ? message : null;
    case 'testimony':
      return newIn(s, message);
    case 'blocks':
    case 'status':
    case 'fetch':
    case 'want':
    case 'read':
      return message;
  }
}

/** Drops a malformed message and raises suspicion of its sender. */
function drop(s: State, from: NodeId): null {
  s.refuse(from, 'malformed');
  return null;
}

function statementsOf(s: State, from: NodeId, message: Message): Signed[] {
  switch (message.t) {
    case 'batch':
      return message.bundles.map(batchSignature);
    case 'proposal': {
      const { block, signature, tc } = message;
      const payload = encodeStatement({ kind: 'proposal', round: block.round, id: block.id });
      const justification = tc === null ? [] : tcStatements(tc);
      const evidence = evidenceStatements(s, block.evidence) ?? [];
      return [{ signer: block.author, payload, signature }, ...votesIn(s, block.qc), ...justification, ...evidence];
    }
    case 'vote':
      return [voteSigned(from, message)];
    case 'timeout': {
      const { round, highQc, signature, vote } = message;
      const payload = encodeStatement({ kind: 'timeout', round, highRound: highQc.round });
      const votes = vote === null ? [] : [voteSigned(from, vote)];
      return [{ signer: from, payload, signature }, ...votes, ...votesIn(s, highQc)];
    }
    case 'sync':
      return [...votesIn(s, message.highQc), ...(message.tc === null ? [] : tcStatements(message.tc))];
    case 'blocks': {
      const offered = message.blocks.filter(({ block }) => block.round > s.tree.tip.round);
      const qcs = [...(message.qc === null ? [] : [message.qc]), ...offered.map(({ block }) => block.qc)];
      return qcs.flatMap((qc) => votesIn(s, qc));
    }
    case 'compaction':
      return s.compaction.statements(from, message.message);
    case 'testimony':
      return [...message.qcs.flatMap(qcStatements), ...message.tcs.flatMap(tcStatements)];
    case 'status':
    case 'fetch':
    case 'want':
    case 'read':
      return [];
  }
}

/**
 * Returns the signatures to verify in a QC, which are none only if we have verified exactly this QC. It is not enough
 * that its block is known to be certified, because we act on the QC's rounds, and may relay its signatures or use them
 * as evidence.
 */
function votesIn(s: State, qc: QuorumCertificate): Signed[] {
  const known = s.recentQcs.get(qc.round);
  const isSame =
    known !== undefined &&
    isSameVote(known, qc) &&
    known.signatures.length === qc.signatures.length &&
    known.signatures.every(({ signer, signature }, i) => {
      const other = qc.signatures[i]!;
      return signer === other.signer && sameBytes(signature, other.signature);
    });
  return isSame ? [] : qcStatements(qc);
}

function voteSigned(signer: NodeId, { vote, signature }: SignedVote): Signed {
  return { signer, payload: encodeStatement({ kind: 'vote', ...vote }), signature };
}

/** Handles a message whose signatures the host has checked. */
export function onChecked(s: State, { from, message, valid }: CheckedMessage<InboxEntry>): void {
  if (message.t === 'inquiry') s.guard.answer(s.now, message.id, valid);
  else if (valid) dispatch(s, from, message);
  else s.guard.suspect(s.now, from, 'bad-signature');
}

function dispatch(s: State, from: NodeId, message: Message): void {
  switch (message.t) {
    case 'batch':
      for (const bundle of message.bundles) takeBundle(s, bundle);
      return voteOnProposal(s);
    case 'proposal':
      return onProposal(s, message);
    case 'vote':
      return recordVote(s, from, message);
    case 'timeout':
      return onTimeout(s, from, message);
    case 'sync':
      return onSync(s, from, message);
    case 'status':
      return onStatus(s, from, message);
    case 'fetch':
      return onFetch(s, from, message);
    case 'blocks':
      return onBlocks(s, message);
    case 'want':
      return onWant(s, from, message);
    case 'read':
      return s.reads.receive(s, from, message.message);
    case 'compaction':
      return snapshots.receive(s, from, message.message);
    case 'testimony':
      return onTestimony(s, message);
  }
}
