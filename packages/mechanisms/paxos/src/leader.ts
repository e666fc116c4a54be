import type { Micros, NodeId } from '@hypersync/interface';
import { compareBallots, sameBallot, type Ballot } from './ballot.ts';
import { nameOf, sizeOfEntry, type Entry, type OperationName } from './entry.ts';
import type { AcceptedMessage, PromiseMessage } from './messages.ts';
import { decide, isAcceptorDurable, promiseTo, send, type PaxosNode } from './node.ts';
import { placeQueued, type SeenForwards } from './proposals.ts';
import { askAgain, type LeaderRead } from './reads.ts';
import { keepLogFor, startPull } from './transfer.ts';

/** The leader's replication state for one acceptor. */
export interface Acceptance {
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
export interface Leading {
  readonly ballot: Ballot;
  phase: 'prepare' | 'accept';
  readonly promises: Map<NodeId, PromiseMessage>;
  /** The adopted log: the ballot in which it was last accepted, and its length. */
  adopted: { readonly from: Ballot; readonly length: number };
  readonly acceptors: Map<NodeId, Acceptance>;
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

function newAcceptance(): Acceptance {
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
    acceptors: new Map(node.peers.map((peer) => [peer, newAcceptance()])),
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
  const acceptance = acceptanceIn(node, from, m.ballot);
  if (acceptance === null || acceptance.mode !== 'promise') return;
  node.leading!.promises.set(from, m);
  if (node.leading!.phase === 'accept') startSync(node, from, acceptance, m);
}

export function acceptanceIn(node: PaxosNode, from: NodeId, ballot: Ballot): Acceptance | null {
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
export function adopt(node: PaxosNode, leading: Leading): void {
  node.accepted = leading.ballot;
  node.acceptorDirty = true;
  leading.phase = 'accept';
  for (const { decided } of leading.promises.values()) decide(node, Math.min(decided, node.log.length));
  for (let index = node.delivered + 1; index <= node.log.length; index++) {
    const entry = node.log.at(index);
    if (entry === undefined) continue;
    note(leading, entry);
    if (index > node.decided) leading.undecidedBytes += sizeOfEntry(entry);
  }
  if (node.sealedAt > 0) leading.stopInLog = true;
  for (const [peer, promise] of leading.promises) startSync(node, peer, leading.acceptors.get(peer)!, promise);
  placeQueued(node);
  askAgain(node);
}

/**
 * Starts synchronizing an acceptor from the index up to which its log is known to match: its end if it was accepted in
 * this ballot or the adopted one, otherwise its decided index.
 */
function startSync(node: PaxosNode, peer: NodeId, acceptance: Acceptance, promise: PromiseMessage): void {
  const { ballot, adopted } = node.leading!;
  let from = Math.min(promise.decided, node.log.length);
  if (sameBallot(promise.accepted, ballot)) from = promise.length;
  else if (sameBallot(promise.accepted, adopted.from)) from = Math.min(promise.length, adopted.length);
  acceptance.mode = 'sync';
  acceptance.sync = { from, to: node.log.length };
  sendSync(node, peer, acceptance, true);
}

/**
 * Sends AcceptSync. The first one carries as many entries as fit, usually all of them. The acceptor fetches the rest.
 */
function sendSync(node: PaxosNode, peer: NodeId, { sync }: Acceptance, first: boolean): void {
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
  note(leading, entry);
}

function note(leading: Leading, entry: Entry): void {
  if (entry.kind === 'stop') leading.stopInLog = true;
  if (entry.session !== 0) leading.undelivered.add(nameOf(entry));
}

/**
 * Returns whether the operation is already in the leader's log, in which case a retry is not appended. Leaders only
 * adopt whole logs and extend them, so no log contains an operation twice, and the log index equals the decision index.
 */
export function holds(node: PaxosNode, leading: Leading, { session, sequence }: OperationName): boolean {
  if (session === 0) return false;
  return (
    leading.undelivered.has(nameOf({ session, sequence })) || node.sessions.find(session, sequence, node.delivered) > 0
  );
}

export function onAccepted(node: PaxosNode, from: NodeId, m: AcceptedMessage): void {
  const acceptance = acceptanceIn(node, from, m.ballot);
  if (acceptance === null) return;
  if (node.leading!.phase !== 'accept' || m.length > node.log.length) {
    node.dropped++;
    return;
  }
  if (acceptance.mode !== 'accept') {
    acceptance.mode = 'accept';
    acceptance.sync = null;
    acceptance.sent = m.length;
    acceptance.inflightBytes = 0;
  }
  acceptance.acked = Math.max(acceptance.acked, m.length);
  acceptance.sent = Math.max(acceptance.sent, acceptance.acked);
  if (acceptance.sent === acceptance.acked) acceptance.inflightBytes = 0;
  if (m.gap && m.length === acceptance.acked) rewind(node, acceptance);
}

function rewind({ now, settings }: PaxosNode, acceptance: Acceptance): void {
  const { acked, rewound } = acceptance;
  if (rewound !== null && rewound.length === acked && now - rewound.at < settings.electionTimeout) return;
  acceptance.rewound = { length: acked, at: now };
  acceptance.sent = acked;
  acceptance.inflightBytes = 0;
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
  }
  for (let index = node.decided + 1; index <= accepted; index++)
    leading.undecidedBytes -= sizeOfEntry(node.log.at(index)!);
  decide(node, accepted);
}

/** Sends each synchronized acceptor its missing entries, within its in-flight limit, and the decided index. */
export function replicate(node: PaxosNode): void {
  const { leading } = node;
  if (leading === null || leading.phase !== 'accept') return;
  for (const [peer, acceptance] of leading.acceptors) {
    if (acceptance.mode !== 'accept') continue;
    if (acceptance.sent < node.log.base) resync(node, peer, acceptance);
    else pump(node, peer, acceptance);
    const known = Math.min(acceptance.acked, node.decided);
    if (known > acceptance.told) sendDecide(node, leading, peer, acceptance);
  }
}

/** Resynchronizes an acceptor whose next entries have been trimmed. It will fetch a snapshot. */
function resync(node: PaxosNode, peer: NodeId, acceptance: Acceptance): void {
  acceptance.mode = 'sync';
  acceptance.sync = { from: acceptance.acked, to: node.log.length };
  sendSync(node, peer, acceptance, true);
}

function pump(node: PaxosNode, peer: NodeId, acceptance: Acceptance): void {
  const { maxAcceptBytes, maxInflightBytes } = node.settings;
  while (acceptance.sent < node.log.length && acceptance.inflightBytes < maxInflightBytes)
    sendAccept(node, peer, acceptance, node.log.slice(acceptance.sent, node.log.length, maxAcceptBytes));
}

/** Sends Accept. An empty one is a probe, and also uses the bulk lane so that it cannot overtake earlier entries. */
function sendAccept(node: PaxosNode, peer: NodeId, acceptance: Acceptance, entries: readonly Entry[]): void {
  const { ballot } = node.leading!;
  const from = acceptance.sent;
  acceptance.sent += entries.length;
  for (const entry of entries) acceptance.inflightBytes += sizeOfEntry(entry);
  const decided = Math.min(node.decided, acceptance.sent);
  acceptance.told = Math.max(acceptance.told, Math.min(decided, acceptance.acked));
  send(node, peer, { type: 'accept', ballot, from, decided, entries }, 'acceptor', 'bulk');
}

function sendDecide(node: PaxosNode, leading: Leading, peer: NodeId, acceptance: Acceptance): void {
  acceptance.told = Math.min(acceptance.acked, node.decided);
  const { ballot, opened, adopted } = leading;
  const message = { type: 'decide', ballot, decided: acceptance.told, initial: adopted.length, opened } as const;
  send(node, peer, message, 'none');
}

/**
 * Runs on every tick: resends unanswered Prepare and AcceptSync messages, announces the decided index and probes
 * stalled acceptors. Entries are resent only if the acceptor reports a gap, which avoids adding load to a slow link.
 */
export function repeat(node: PaxosNode): void {
  const { leading } = node;
  if (leading === null) return;
  for (const [peer, acceptance] of leading.acceptors) {
    if (acceptance.mode === 'promise') send(node, peer, { type: 'prepare', ballot: leading.ballot }, 'acceptor');
    else if (acceptance.mode === 'sync') sendSync(node, peer, acceptance, false);
    else {
      if (acceptance.sent > acceptance.acked && acceptance.acked === acceptance.ackedAtTick)
        sendAccept(node, peer, acceptance, []);
      keepLogFor(node, acceptance);
      acceptance.ackedAtTick = acceptance.acked;
      sendDecide(node, leading, peer, acceptance);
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
export function lose(acceptance: Acceptance): void {
  acceptance.mode = 'promise';
  acceptance.sync = null;
}
