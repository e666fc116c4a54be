/**
 * @file The state machine that decides whether a node may vote and serve. It has no I/O, clock or promise: the runner
 * feeds it events, and carries out its effects.
 */
import type { HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { UnexpectedCall } from '@hypersync/network';
import type { Epoch, EpochEntry, Genesis } from '../epoch/epoch.ts';
import type { PeerMessage } from '../epoch/peer-messages.ts';
import { announceChanges, sendReport } from './announcing.ts';
import {
  announce,
  announceToAll,
  catchUp,
  finishAsking,
  laterGenesisOf,
  onAnnouncement,
  retryDownloadLater,
} from './catching-up.ts';
import { isProvenCopy, noteContest } from './duplicates.ts';
import type { Effect } from './effects.ts';
import { checkForOlderCluster, exclude, judgeRefusals, noteRefusal } from './exclusion.ts';
import { advanceFounding } from './founding.ts';
import { isUnfounded } from './knowledge.ts';
import {
  acceptsMessage,
  handshakeOf,
  onCall,
  onDisconnected,
  onHandshake,
  onLossReported,
  recordReport,
} from './meeting.ts';
import { peerOf } from './peer.ts';
import { onVerified, readmitPeers } from './readmitting.ts';
import { awaitAdmission, finishWithdrawal, inspectLog, withdraw } from './rejoining.ts';
import {
  checkInvariants,
  hasEnded,
  isSaved,
  moveTo,
  type Draft,
  type Facts,
  type Lifecycle,
  type Link,
  type LoadedEpoch,
  type Memory,
} from './state.ts';
import {
  mayChangeEpoch,
  onCorrected,
  onDownloaded,
  onEntered,
  onLoaded,
  onOffered,
  onOpened,
  onStored,
  onSwitchFailed,
} from './switching.ts';

/** The peer messages that the lifecycle handles. */
export type LifecycleMessage = Extract<PeerMessage, { t: 'identity' | 'handshake' | 'at' | 'data-lost' }>;

/** What happens on the network. */
type PeerEvent =
  | { readonly kind: 'message'; readonly from: NodeId; readonly message: LifecycleMessage }
  | { readonly kind: 'link-changed'; readonly link: Link }
  | { readonly kind: 'called'; readonly call: UnexpectedCall }
  /** The transport now has these peers, and no others. */
  | { readonly kind: 'linked'; readonly peers: readonly NodeId[] }
  /** A peer seems not to know this node's epoch. */
  | { readonly kind: 'peer-confused'; readonly peer: NodeId };

/** The steps from one epoch to another. */
type EpochEvent =
  | { readonly kind: 'opened'; readonly stored: Genesis | null; readonly exclusion: Memory['exclusion'] }
  /** The node's own mechanism, or a majority of its members, has decided the next epoch. */
  | { readonly kind: 'offered'; readonly entry: EpochEntry }
  | { readonly kind: 'downloaded'; readonly genesis: Genesis }
  | { readonly kind: 'genesis-unusable' | 'stored' | 'switch-failed' }
  | { readonly kind: 'loaded'; readonly epoch: Epoch }
  | { readonly kind: 'entered' | 'corrected'; readonly epoch: LoadedEpoch }
  | { readonly kind: 'started-without-epoch' };

/** What happens in the node, including the results of effects. */
type NodeEvent =
  | { readonly kind: 'tick' | 'mechanism-changed' | 'votes-lost' }
  /** `memory` is what is durable now. A part that could not be saved is tried again at the next event. */
  | { readonly kind: 'saved'; readonly memory: Memory; readonly hasFailed: boolean }
  | { readonly kind: 'signed'; readonly storageId: string; readonly signature: string }
  | { readonly kind: 'verified'; readonly member: NodeId; readonly storageId: string; readonly isValid: boolean }
  | { readonly kind: 'inspected'; readonly result: 'has-own-writes' | 'dispensable' | 'failed' }
  | { readonly kind: 'failed' | 'stopped'; readonly error: HyperSyncError };

/** An input of the state machine. */
export type LifecycleEvent = PeerEvent | EpochEvent | NodeEvent;

/** The result of one event. */
export interface Step {
  readonly next: Lifecycle;
  /** The runner carries the effects out in this order. */
  readonly effects: readonly Effect[];
}

/**
 * Applies an event, and then takes every decision that the new state allows.
 *
 * @param randomId Returns 16 random bytes.
 * @throws InvariantError if the step breaks a rule of `state.ts`.
 */
export function step(state: Lifecycle, event: LifecycleEvent, facts: Facts, randomId: () => Uint8Array): Step {
  if (state.phase.kind === 'stopped') return { next: state, effects: [] };
  const node: Draft = { ...state, facts, effects: [], randomId };
  // Deciding or saving now would repeat the failed effect at once, so both wait for the next event.
  const hasFailed =
    (event.kind === 'saved' && event.hasFailed) || (event.kind === 'inspected' && event.result === 'failed');
  apply(node, event);
  if (node.phase.kind !== 'starting' && node.phase.kind !== 'stopped' && !hasFailed) decide(node);
  checkInvariants(node);

  const first = prerequisites(state, node);
  if (!node.isSaving && !isSaved(node) && !hasFailed) {
    node.isSaving = true;
    first.push({ kind: 'save' });
  }
  const { effects, randomId: _, ...next } = node;
  return { next, effects: [...first, ...effects] };
}

/** Returns the effects that follow from the change of the state itself. They precede all that the step sends. */
function prerequisites(before: Lifecycle, after: Lifecycle): Effect[] {
  const effects: Effect[] = [];
  const { identity } = after.memory;
  if (identity !== before.memory.identity) effects.push({ kind: 'set-identity', identity });
  if (after.seen !== before.seen) effects.push({ kind: 'set-seen', seen: after.seen });
  if (after.phase.kind === 'starting') return effects;
  const [old, message] = [handshakeOf(before), handshakeOf(after)];
  const isNew =
    old.epoch !== message.epoch || old.record !== message.record || old.introduction !== message.introduction;
  if (before.phase.kind === 'starting' || isNew) effects.push({ kind: 'greet', message });
  return effects;
}

function decide(node: Draft): void {
  for (let phase = null; phase !== node.phase;) {
    phase = node.phase;
    advance(node);
  }
  noteContest(node);
  finishAsking(node);
  if (mayChangeEpoch(node)) catchUp(node);
  readmitPeers(node);
  announceChanges(node);
}

/** Does the work of the present phase, which may end it. */
function advance(node: Draft): void {
  const { phase } = node;
  switch (phase.kind) {
    case 'founding':
      advanceFounding(node);
      break;
    case 'registering':
      if (isSaved(node)) startVoting(node);
      break;
    case 'voting':
      if (isUnfounded(node, node.epoch!.record)) advanceFounding(node);
      else if (isProvenCopy(node)) withdraw(node);
      else checkForOlderCluster(node);
      break;
    case 'awaiting-admission':
      awaitAdmission(node);
      break;
    case 'old-copy':
      return laterGenesisOf(node) === null ? undefined : withdraw(node);
    case 'withdrawing':
      return phase.isInspecting ? undefined : inspectLog(node);
    case 'leaving':
      return node.saved.exclusion === node.memory.exclusion ? exclude(node, 'removed', phase.error) : undefined;
    case 'starting':
    case 'outdated':
    case 'switching':
    case 'excluded':
    case 'failed':
    case 'stopped':
      return;
  }
  if (node.phase === phase) judgeRefusals(node);
}

function startVoting(node: Draft): void {
  moveTo(node, { kind: 'voting' });
  announceToAll(node);
  node.effects.push({ kind: 'deliver-early' });
}

function apply(node: Draft, event: LifecycleEvent): void {
  switch (event.kind) {
    case 'message':
    case 'link-changed':
    case 'called':
    case 'linked':
    case 'peer-confused':
      return node.phase.kind === 'starting' ? undefined : applyPeerEvent(node, event);
    case 'opened':
    case 'offered':
    case 'downloaded':
    case 'genesis-unusable':
    case 'stored':
    case 'switch-failed':
    case 'loaded':
    case 'entered':
    case 'corrected':
    case 'started-without-epoch':
      return hasEnded(node) ? undefined : applyEpochEvent(node, event);
    case 'tick':
      return;
    case 'mechanism-changed':
      return node.phase.kind === 'starting' ? undefined : announceToAll(node);
    case 'votes-lost':
      return withdraw(node);
    case 'saved':
      node.saved = event.memory;
      node.isSaving = false;
      // A removed node must stop serving even if its disk fails to store the removal.
      return event.hasFailed && node.phase.kind === 'leaving' ? exclude(node, 'removed', node.phase.error) : undefined;
    case 'signed':
      if (node.proof?.storageId === event.storageId) node.proof = { ...node.proof, signature: event.signature };
      return;
    case 'verified':
      return onVerified(node, event.member, event.storageId, event.isValid);
    case 'inspected':
      if (node.phase.kind !== 'withdrawing') return;
      if (event.result === 'failed') return moveTo(node, { kind: 'withdrawing', isInspecting: false });
      return finishWithdrawal(node, { takesNewId: event.result === 'dispensable' });
    case 'failed':
    case 'stopped':
      return moveTo(node, { kind: event.kind, error: event.error, from: node.phase });
  }
}

function applyEpochEvent(node: Draft, event: EpochEvent): void {
  switch (event.kind) {
    case 'opened':
      return onOpened(node, event.stored, event.exclusion);
    case 'started-without-epoch':
      moveTo(node, { kind: 'awaiting-admission' });
      return void node.effects.push({ kind: 'connect' });
    case 'offered':
      return onOffered(node, event.entry);
    case 'downloaded':
      return onDownloaded(node, event.genesis);
    case 'genesis-unusable':
      return retryDownloadLater(node);
    case 'stored':
      return onStored(node);
    case 'switch-failed':
      return onSwitchFailed(node);
    case 'loaded':
      return onLoaded(node, event.epoch);
    case 'entered':
      return onEntered(node, event.epoch);
    case 'corrected':
      return onCorrected(node, event.epoch);
  }
}

function applyPeerEvent(node: Draft, event: PeerEvent): void {
  switch (event.kind) {
    case 'message':
      return onMessage(node, event.from, event.message);
    case 'link-changed':
      return onLinkChanged(node, event.link);
    case 'called':
      return onCall(node, event.call);
    case 'linked':
      node.peers = new Map([...node.peers].filter(([id]) => event.peers.includes(id)));
      return;
    case 'peer-confused':
      return announce(node, event.peer);
  }
}

function onMessage(node: Draft, from: NodeId, message: LifecycleMessage): void {
  if (message.t === 'handshake') return onHandshake(node, from, message);
  if (message.t === 'identity') {
    const isNewProcess = peerOf(node, from).report?.process !== message.process;
    recordReport(node, from, message);
    // Answer with this node's present state first, because the peer's report may change that state.
    if (isNewProcess) sendReport(node, from);
  } else if (acceptsMessage(node, from, message.t)) {
    if (message.t === 'at') onAnnouncement(node, from, message);
    else onLossReported(node, from, message.epoch);
  }
}

function onLinkChanged(node: Draft, link: Link): void {
  noteRefusal(node, link);
  if (!link.connected) return onDisconnected(node, link.id);
  node.connectedAt = node.facts.now;
  sendReport(node, link.id);
  announce(node, link.id);
}
