import { batchSignature, type Signed } from '@hypersync/consensus-kit';
import type { CheckedMessage } from '@hypersync/consensus-kit/replica';
import type { NodeId } from '@hypersync/interface';
import { isCheckpointWanted, onCheckpoint } from './checkpointing.ts';
import { onConflict } from './evidence.ts';
import { admitAccount, onAccount, type Account } from './forensics.ts';
import {
  admitRequest,
  isPrePrepareWanted,
  onPrePrepare,
  onVote,
  retryIncompleteBatches,
  voteVerified,
} from './normal-case.ts';
import { snapshots } from './recovery/snapshots.ts';
import type { Conflict, InboxEntry, State } from './state.ts';
import { onStatus } from './recovery/status.ts';
import { filterData, filterMetaData, onData, onFetch, onMetaData } from './recovery/transfer.ts';
import { filterPrepared, onPrepared, onProve } from './views/proving.ts';
import {
  considerNewView,
  isChangeWanted,
  isNewViewWanted,
  newViewStatements,
  onNewView,
  onViewChange,
} from './views/view-change-handlers.ts';
import { viewChangeStatements } from './views/view-change.ts';
import { decodeMessage, isVote, type Message, type VoteMessage } from './wire/messages.ts';
import { prepareStatements } from './wire/prepare-certificate.ts';
import { certificateStatements, encodeStatement } from './wire/statements.ts';

/** Decodes and filters a peer's message, and handles it once all its signatures are verified. */
export function receive(s: State, from: NodeId, bytes: Uint8Array): void {
  if (!s.setup.table.has(from) || from === s.setup.self) return s.drop('nonMember', from);
  if (s.guard.admit(s.now, from) === 'drop') return s.drop('quarantine', from);
  s.unreachable.heard(s.now, from);
  const message = decodeMessage(bytes, s.setup.shape);
  if (typeof message === 'string') return s.drop(message, from);
  if (isVote(message)) return onVote(s, from, message);
  const useful = filterMessage(s, from, message);
  if (useful === null) return;
  const tag = s.inbox.enter(from, useful, bytes.length);
  if (tag === null) return s.drop('flood', from);
  if (useful.t === 'DATA') s.checking = true;
  if (hasCommits(useful)) s.checkingCommits = true;
  const checked = s.takeChecked(s.authenticator.verifyGroup(s.fx, from, tag, statementsOf(s, from, useful)));
  if (checked !== null) onChecked(s, checked);
}

function hasCommits(message: InboxEntry): boolean {
  return message.t === 'META-DATA' && (message.commits ?? []).length > 0;
}

/** Removes the parts of a message that are already known or out of range. Returns null if nothing is left. */
function filterMessage(s: State, from: NodeId, message: Exclude<Message, VoteMessage>): Message | null {
  switch (message.t) {
    case 'REQUEST': {
      const bundles = message.bundles.filter((bundle) => s.isNewBundle(bundle));
      return bundles.length === 0 ? null : { ...message, bundles };
    }
    case 'PRE-PREPARE':
      return isPrePrepareWanted(s, from, message) ? message : null;
    case 'CHECKPOINT':
      return isCheckpointWanted(s, from, message) ? message : null;
    case 'VIEW-CHANGE':
      return isChangeWanted(s, message.change) ? message : null;
    case 'NEW-VIEW':
      return isNewViewWanted(s, message.newView) ? message : null;
    case 'META-DATA':
      return filterMetaData(s, message);
    case 'DATA':
      return filterData(s, from, message);
    case 'SNAPSHOT':
      return s.compaction.wants(message.message, s.ledger.index) ? message : null;
    case 'ACCOUNT':
      return admitAccount(s, from) ? message : null;
    case 'PREPARED':
      return filterPrepared(s, from, message);
    case 'PROVE':
    case 'STATUS':
    case 'FETCH':
    case 'READ':
      return message;
  }
}

function statementsOf(s: State, from: NodeId, message: Message): Signed[] {
  switch (message.t) {
    case 'REQUEST':
      return message.bundles.map(batchSignature);
    case 'PRE-PREPARE': {
      if (!s.signs) return [];
      const { view, signature } = message;
      return [{ signer: s.primaryOf(view), payload: encodeStatement(message), signature }];
    }
    case 'PREPARE':
    case 'COMMIT':
    case 'CHECKPOINT':
      return [{ signer: from, payload: encodeStatement(message), signature: message.signature }];
    case 'VIEW-CHANGE':
      return viewChangeStatements(message.change);
    case 'NEW-VIEW':
      return newViewStatements(s, message.newView);
    case 'META-DATA':
      return [message.proof, ...(message.commits ?? [])].flatMap(certificateStatements);
    case 'DATA':
      return message.batches.flatMap(({ bundles }) => bundles.map(batchSignature));
    case 'SNAPSHOT':
      return s.compaction.statements(from, message.message);
    case 'ACCOUNT':
      return accountStatements(s, message);
    case 'PREPARED':
      return message.certificates.flatMap(prepareStatements);
    case 'PROVE':
    case 'STATUS':
    case 'FETCH':
    case 'READ':
      return [];
  }
}

/** Handles a message whose signatures the host has checked. */
export function onChecked(s: State, { from, message, valid }: CheckedMessage<InboxEntry>): void {
  if (message.t === 'DATA') s.checking = false;
  if (hasCommits(message)) s.checkingCommits = false;
  if (message.t === 'inquiry') return void s.guard.answer(s.now, message.id, valid);
  if (!valid) s.drop('signature', from);
  if (isVote(message)) voteVerified(s, from, message, valid);
  else if (valid) dispatch(s, from, message);
}

function dispatch(s: State, from: NodeId, message: Exclude<Message, VoteMessage> | Conflict): void {
  switch (message.t) {
    case 'REQUEST':
      for (const bundle of message.bundles) admitRequest(s, bundle);
      return retryIncompleteBatches(s);
    case 'PRE-PREPARE':
      return onPrePrepare(s, message);
    case 'CHECKPOINT':
      return onCheckpoint(s, from, message);
    case 'VIEW-CHANGE':
      return onViewChange(s, message.change);
    case 'NEW-VIEW':
      return onNewView(s, message.newView);
    case 'PROVE':
      return onProve(s, from, message);
    case 'PREPARED':
      onPrepared(s, from, message);
      return considerNewView(s);
    case 'STATUS':
      return onStatus(s, from, message);
    case 'FETCH':
      return onFetch(s, from, message);
    case 'READ':
      return s.reads.receive(s, from, message.message);
    case 'META-DATA':
      return onMetaData(s, from, message);
    case 'DATA':
      return onData(s, message);
    case 'SNAPSHOT':
      return snapshots.receive(s, from, message.message);
    case 'ACCOUNT':
      return onAccount(s, from, message);
    case 'CONFLICT':
      return onConflict(s, message);
  }
}

/** Returns the signed statements in the certificates of an ACCOUNT message. */
export function accountStatements(s: State, { proofs, commits, newViews }: Account): Signed[] {
  const certificates = [...proofs, ...commits].flatMap(certificateStatements);
  return [...certificates, ...newViews.flatMap((newView) => newViewStatements(s, newView))];
}
