import type { Micros, NodeId } from '@hypersync/interface';
import { compareBallots, sameBallot, type Ballot } from './ballot.ts';
import { operationKey, sizeOfEntry, type Entry, type OperationId } from './entry.ts';
import type { AcceptedMessage, PromiseMessage } from './messages.ts';
import { decide, isAcceptorDurable, promiseTo, send, type PaxosNode } from './node.ts';
import { submitQueued, type SeenForwards } from './proposals.ts';
import { resendReads, type LeaderRead } from './reads.ts';
import { keepLogFor, startPull } from './transfer.ts';

/** The leader's replication state for one acceptor. */
export interface AcceptorProgress {
  /**
   * `promise`: awaiting its promise. `sync`: it is receiving the initial log. `accept`: entries are pipelined to it.
   */
  mode: 'promise' | 'sync' | 'accept';
  sync: { readonly from: number; readonly to: number } | null;
  /** Length of this ballot's log that the acceptor has made durable. */
  acked: number;
  /** Entries up to this index have been sent. */
  sent: number;
  inflightBytes: number;
  /** `acked` at the last tick. If it has not moved while entries are in flight, some may have been lost. */
  ackedAtTick: number;
  /** Position and time of the last resend after a reported gap, so that one loss causes only one resend. */
  rewound: { readonly length: number; readonly at: Micros } | null;
  told: number;
  /** Latest read confirmation round that the acceptor acknowledged in this ballot. */
  round: number;
}

/** The state of a leader in its ballot. It adopts a log in the prepare phase and extends it in the accept phase. */
export interface LeaderState {
  readonly ballot: Ballot;
  phase: 'prepare' | 'accept';
  readonly promises: Map<NodeId, PromiseMessage>;
  /** The adopted log: the ballot in which it was last accepted, and its length. */
  adopted: { readonly from: Ballot; readonly length: number };
  readonly acceptors: Map<NodeId, AcceptorProgress>;
  /** Whether a write quorum has accepted the initial log. After that, lower ballots can decide nothing outside it. */
  opened: boolean;
  round: number;
  /** Reads awaiting confirmation, keyed by origin, incarnation and read ID. */
  readonly reads: Map<string, LeaderRead>;
  readonly seen: Map<NodeId, SeenForwards>;
  undecidedBytes: number;
  stopInLog: boolean;
  /** Client operations in the log that are not yet delivered locally. `sessions` covers the delivered ones. */
  readonly undelivered: Set<string>;
}

function newProgress(): AcceptorProgress {
  return {
    mode: 'promise',
    sync: null,
    acked: 0,
    sent: 0,
    inflightBytes: 0,
    ackedAtTick: 0,
    rewound: null,
    told: 0,
    round: 0,
  };
}

/** Phase 1a: starts leading `ballot`. Prepare is sent only after this node's own promise is durable. */
export function lead(node: PaxosNode, ballot: Ballot): void {
  promiseTo(node, ballot);
  node.pull = null;
  node.following = ballot;
  node.leading = {
    ballot,
    phase: 'prepare',
    promises: new Map(),
    adopted: { from: node.accepted, length: 0 },
    acceptors: new Map(node.peers.map((peer) => [peer, newProgress()])),
    opened: false,
    round: 0,
    reads: new Map(),
    seen: new Map(),
    undecidedBytes: 0,
    stopInLog: false,
    undelivered: new Set(),
  };
  send(node, 'all', { type: 'prepare', ballot }, 'acceptor');
}

export function onPromise(node: PaxosNode, from: NodeId, m: PromiseMessage): void {
  const progress = progressOf(node, from, m.ballot);
  if (progress === null || progress.mode !== 'promise') return;
  node.leading!.promises.set(from, m);
  if (node.leading!.phase === 'accept') startSync(node, from, progress, m);
}

export function progressOf(node: PaxosNode, from: NodeId, ballot: Ballot): AcceptorProgress | null {
  const { leading } = node;
  return leading !== null && sameBallot(leading.ballot, ballot) ? (leading.acceptors.get(from) ?? null) : null;
}

/**
 * Adopts a log once a read quorum has promised. Among the promises, the longest log of the highest accepted ballot
 * contains every decided entry (section 4.2 of the paper).
 */
export function tryAdopt(node: PaxosNode): void {
  const { leading } = node;
  if (leading === null || leading.phase !== 'prepare' || node.pull !== null || !isAcceptorDurable(node)) return;
  if (leading.promises.size + 1 < node.settings.readQuorum) return;
  let best: { readonly pid: NodeId; readonly accepted: Ballot; readonly length: number } = {
    pid: node.self,
    accepted: node.accepted,
    length: node.log.length,
  };
  for (const [pid, { accepted, length }] of leading.promises) {
    const order = compareBallots(accepted, best.accepted);
    if (order > 0 || (order === 0 && length > best.length)) best = { pid, accepted, length };
  }
  leading.adopted = { from: best.accepted, length: best.length };
  if (best.pid === node.self) adopt(node, leading);
  else {
    // Undecided local entries can be kept only if both logs were accepted in the same ballot.
    const from = sameBallot(best.accepted, node.accepted) ? node.log.length : node.decided;
    startPull(node, { peer: best.pid, ballot: leading.ballot, from, to: best.length }, []);
  }
}

/** Accepts the complete initial log in this ballot and starts synchronizing every acceptor that has promised. */
export function adopt(node: PaxosNode, leading: LeaderState): void {
  node.accepted = leading.ballot;
  node.acceptorDirty = true;
  leading.phase = 'accept';
  for (const { decided } of leading.promises.values()) decide(node, Math.min(decided, node.log.length));
  for (let index = node.delivered + 1; index <= node.log.length; index++) {
    const entry = node.log.at(index);
    if (entry === undefined) continue;
    trackEntry(leading, entry);
    if (index > node.decided) leading.undecidedBytes += sizeOfEntry(entry);
  }
  if (node.sealedAt > 0) leading.stopInLog = true;
  for (const [peer, promise] of leading.promises) startSync(node, peer, leading.acceptors.get(peer)!, promise);
  submitQueued(node);
  resendReads(node);
}

/**
 * Starts synchronizing an acceptor from the index up to which its log is known to match: its end if it was accepted in
 * this ballot or the adopted one, otherwise its decided index.
 */
function startSync(node: PaxosNode, peer: NodeId, progress: AcceptorProgress, promise: PromiseMessage): void {
  const { ballot, adopted } = node.leading!;
  let from = Math.min(promise.decided, node.log.length);
  if (sameBallot(promise.accepted, ballot)) from = promise.length;
  else if (sameBallot(promise.accepted, adopted.from)) from = Math.min(promise.length, adopted.length);
  progress.mode = 'sync';
  progress.sync = { from, to: node.log.length };
  sendSync(node, peer, progress, true);
}

/**
 * Sends AcceptSync. The first one carries as many entries as fit, usually all of them. The acceptor fetches the rest.
 */
function sendSync(node: PaxosNode, peer: NodeId, { sync }: AcceptorProgress, first: boolean): void {
  const { from, to } = sync!;
  const { ballot } = node.leading!;
  const entries = first && from >= node.log.base ? node.log.slice(from, to, node.settings.maxAcceptBytes) : [];
  send(node, peer, { type: 'sync', ballot, from, to, entries }, 'acceptor', 'bulk');
}

/** Phase 2a: appends one entry to the leader's log. */
export function appendOwn(node: PaxosNode, entry: Entry): void {
  const leading = node.leading!;
  node.log.append([entry]);
  leading.undecidedBytes += sizeOfEntry(entry);
  trackEntry(leading, entry);
}

function trackEntry(leading: LeaderState, entry: Entry): void {
  if (entry.kind === 'stop') leading.stopInLog = true;
  if (entry.session !== 0) leading.undelivered.add(operationKey(entry));
}

/**
 * Returns whether the operation is already in the leader's log, in which case a retry is not appended. Leaders only
 * adopt whole logs and extend them, so no log contains an operation twice, and the log index equals the decision index.
 */
export function hasOperation(node: PaxosNode, leading: LeaderState, { session, sequence }: OperationId): boolean {
  if (session === 0) return false;
  return (
    leading.undelivered.has(operationKey({ session, sequence })) ||
    node.sessions.find(session, sequence, node.delivered) > 0
  );
}

export function onAccepted(node: PaxosNode, from: NodeId, m: AcceptedMessage): void {
  const progress = progressOf(node, from, m.ballot);
  if (progress === null) return;
  if (node.leading!.phase !== 'accept' || m.length > node.log.length) {
    node.dropped++;
    return;
  }
  if (progress.mode !== 'accept') {
    progress.mode = 'accept';
    progress.sync = null;
    progress.sent = m.length;
    progress.inflightBytes = 0;
  }
  progress.acked = Math.max(progress.acked, m.length);
  progress.sent = Math.max(progress.sent, progress.acked);
  if (progress.sent === progress.acked) progress.inflightBytes = 0;
  if (m.gap && m.length === progress.acked) rewind(node, progress);
}

function rewind({ now, settings }: PaxosNode, progress: AcceptorProgress): void {
  const { acked, rewound } = progress;
  if (rewound !== null && rewound.length === acked && now - rewound.at < settings.electionTimeout) return;
  progress.rewound = { length: acked, at: now };
  progress.sent = acked;
  progress.inflightBytes = 0;
}

/** Decides the longest prefix that a write quorum has durably accepted in this ballot. */
export function advanceDecided(node: PaxosNode): void {
  const { leading } = node;
  if (leading === null || leading.phase !== 'accept') return;
  if (leading.opened && node.decided === node.log.length) return;
  const { writeQuorum } = node.settings;
  const lengths = isAcceptorDurable(node) ? [node.log.durableLength] : [];
  for (const { mode, acked } of leading.acceptors.values()) if (mode === 'accept') lengths.push(acked);
  if (lengths.length < writeQuorum) return;
  lengths.sort((a, b) => b - a);
  const accepted = lengths[writeQuorum - 1]!;
  if (accepted >= leading.adopted.length && !leading.opened) {
    leading.opened = true;
    node.opened = { ballot: leading.ballot, initial: leading.adopted.length };
    // Acceptors resubmit their proposals when a Decide tells them so, which must not wait for the next tick.
    for (const progress of leading.acceptors.values()) progress.told = 0;
  }
  for (let index = node.decided + 1; index <= accepted; index++)
    leading.undecidedBytes -= sizeOfEntry(node.log.at(index)!);
  decide(node, accepted);
}

/** Sends each synchronized acceptor its missing entries, within its in-flight limit, and the decided index. */
export function replicate(node: PaxosNode): void {
  const { leading } = node;
  if (leading === null || leading.phase !== 'accept') return;
  for (const [peer, progress] of leading.acceptors) {
    if (progress.mode !== 'accept') continue;
    if (progress.sent < node.log.base) resync(node, peer, progress);
    else sendMissingEntries(node, peer, progress);
    const known = Math.min(progress.acked, node.decided);
    if (known > progress.told) sendDecide(node, leading, peer, progress);
  }
}

/** Resynchronizes an acceptor whose next entries have been trimmed. It will fetch a snapshot. */
function resync(node: PaxosNode, peer: NodeId, progress: AcceptorProgress): void {
  progress.mode = 'sync';
  progress.sync = { from: progress.acked, to: node.log.length };
  sendSync(node, peer, progress, true);
}

function sendMissingEntries(node: PaxosNode, peer: NodeId, progress: AcceptorProgress): void {
  const { maxAcceptBytes, maxInflightBytes } = node.settings;
  while (progress.sent < node.log.length && progress.inflightBytes < maxInflightBytes)
    sendAccept(node, peer, progress, node.log.slice(progress.sent, node.log.length, maxAcceptBytes));
}

/** Sends Accept. An empty one is a probe, and also uses the bulk lane so that it cannot overtake earlier entries. */
function sendAccept(node: PaxosNode, peer: NodeId, progress: AcceptorProgress, entries: readonly Entry[]): void {
  const { ballot } = node.leading!;
  const from = progress.sent;
  progress.sent += entries.length;
  for (const entry of entries) progress.inflightBytes += sizeOfEntry(entry);
  const decided = Math.min(node.decided, progress.sent);
  progress.told = Math.max(progress.told, Math.min(decided, progress.acked));
  send(node, peer, { type: 'accept', ballot, from, decided, entries }, 'acceptor', 'bulk');
}

function sendDecide(node: PaxosNode, leading: LeaderState, peer: NodeId, progress: AcceptorProgress): void {
  progress.told = Math.min(progress.acked, node.decided);
  const { ballot, opened, adopted } = leading;
  const message = { type: 'decide', ballot, decided: progress.told, initial: adopted.length, opened } as const;
  send(node, peer, message, 'none');
}

/**
 * Runs on every tick: resends unanswered Prepare and AcceptSync messages, announces the decided index and probes
 * stalled acceptors. Entries are resent only if the acceptor reports a gap, which avoids adding load to a slow link.
 */
export function leaderTick(node: PaxosNode): void {
  const { leading } = node;
  if (leading === null) return;
  for (const [peer, progress] of leading.acceptors) {
    if (progress.mode === 'promise') send(node, peer, { type: 'prepare', ballot: leading.ballot }, 'acceptor');
    else if (progress.mode === 'sync') sendSync(node, peer, progress, false);
    else {
      if (progress.sent > progress.acked && progress.acked === progress.ackedAtTick)
        sendAccept(node, peer, progress, []);
      keepLogFor(node, progress);
      progress.ackedAtTick = progress.acked;
      sendDecide(node, leading, peer, progress);
    }
  }
}

/** Returns whether this node is in the accept phase with a live write quorum that still follows its ballot. */
export function isServing({ leading, election, settings }: PaxosNode): boolean {
  if (leading === null || leading.phase !== 'accept') return false;
  const inStep = election.alive.filter((peer) => leading.acceptors.get(peer)?.mode === 'accept');
  return inStep.length + 1 >= settings.writeQuorum;
}

/** Stops replicating to an acceptor that has promised a higher ballot. */
export function awaitNewPromise(progress: AcceptorProgress): void {
  progress.mode = 'promise';
  progress.sync = null;
}
