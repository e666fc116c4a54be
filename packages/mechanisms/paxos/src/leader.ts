import type { NodeId } from '@hypersync/interface';
import { sendSync, startSync } from './adoption.ts';
import { noteAccepted } from './backlog.ts';
import type { Ballot } from './ballot.ts';
import { sizeOfEntry, type Entry } from './entry.ts';
import { progressOf } from './leader-log.ts';
import type { AcceptedMessage, PromiseMessage } from './messages.ts';
import type { AcceptorProgress, LeaderState } from './node-types.ts';
import { decide, isAcceptorDurable, promiseTo, send, type PaxosNode } from './node.ts';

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
    backlog: null,
  };
}

/** Phase 1a: starts leading `ballot`. Prepare is sent only after this node's own promise is durable. */
export function lead(node: PaxosNode, ballot: Ballot): void {
  promiseTo(node, ballot);
  node.pull = null;
  node.following = ballot;
  node.leading = {
    ballot,
    isSuccessor: false,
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
  noteAccepted(node, progress, m.length);
  progress.acked = Math.max(progress.acked, m.length);
  progress.sent = Math.max(progress.sent, progress.acked);
  if (progress.sent === progress.acked) progress.inflightBytes = 0;
  if (m.gap && m.length === progress.acked) rewind(node, progress);
}

/**
 * Resends from the acknowledged length after a gap. Every batch behind a lost one reports the same gap, so the leader
 * returns to the same length at most once per election timeout.
 */
function rewind({ now, settings }: PaxosNode, progress: AcceptorProgress): void {
  const { acked, rewound } = progress;
  if (rewound !== null && rewound.length === acked && now - rewound.at < settings.electionTimeout) return;
  progress.rewound = { length: acked, at: now };
  progress.sent = acked;
  progress.inflightBytes = 0;
}

/**
 * Decides the longest prefix that a write quorum has durably accepted in this ballot, and marks the ballot as `opened`
 * once that prefix covers the initial log.
 */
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
  sendSync(node, peer, progress, 'first');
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
    else if (progress.mode === 'sync') sendSync(node, peer, progress, 'repeat');
    else {
      if (progress.sent > progress.acked && progress.acked === progress.ackedAtTick)
        sendAccept(node, peer, progress, []);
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
