import type { NodeId } from '@hypersync/interface';
import { compareBallots, sameBallot, type Ballot } from './ballot.ts';
import type { AcceptMessage, DecideMessage, SyncMessage } from './messages.ts';
import { assertPromised, decide, promiseTo, replyAccepted, send, stepDown, type PaxosNode } from './node.ts';
import { submitQueued } from './proposals.ts';
import { resendReads } from './reads.ts';
import { startPull } from './transfer.ts';

/**
 * Phase 1b: promises to ignore lower ballots. The reply waits until the promise and the log it describes are durable.
 */
export function onPrepare(node: PaxosNode, from: NodeId, ballot: Ballot): void {
  if (ballot.pid !== from || compareBallots(ballot, node.promise) < 0) {
    sendNack(node, from, ballot);
    return;
  }
  if (!sameBallot(ballot, node.promise)) {
    promiseTo(node, ballot);
    stepDown(node);
    node.pull = null;
  }
  follow(node, ballot);
  const { accepted, decided } = node;
  send(node, from, { type: 'promise', ballot, accepted, length: node.log.length, decided }, 'all');
}

/** Returns whether `from` leads the promised ballot, and follows it if so. The leader of a lower ballot gets a nack. */
export function acceptLeader(node: PaxosNode, from: NodeId, ballot: Ballot): boolean {
  if (ballot.pid !== from || !sameBallot(ballot, node.promise)) {
    sendNack(node, from, ballot);
    return false;
  }
  follow(node, ballot);
  return true;
}

function follow(node: PaxosNode, ballot: Ballot): void {
  if (node.following !== null && sameBallot(node.following, ballot)) return;
  node.following = ballot;
  submitQueued(node);
  resendReads(node);
}

/**
 * Nacks a ballot lower than the promised one. If that lower ballot is still the elected leader a full election round
 * after the promise, the promised leader has failed, so the nack asks the sender to raise its ballot.
 */
function sendNack(node: PaxosNode, to: NodeId, ballot: Ballot): void {
  if (compareBallots(ballot, node.promise) >= 0) {
    node.dropped++;
    return;
  }
  const { leader, alive, round } = node.election;
  const raise = alive.includes(to) && sameBallot(leader, ballot) && round >= node.promisedInRound + 2;
  send(node, to, { type: 'nack', ballot, promised: node.promise, raise }, 'acceptor');
}

/**
 * Handles AcceptSync. A ballot's initial log is accepted atomically, because a partial one could hide entries that an
 * earlier ballot decided.
 */
export function onSync(node: PaxosNode, from: NodeId, m: SyncMessage): void {
  const { length } = node.log;
  const inStep = sameBallot(node.accepted, m.ballot);
  if (inStep && length >= m.to) {
    replyAccepted(node, from);
    return;
  }
  if (node.pull !== null && sameBallot(node.pull.ballot, m.ballot)) return;
  const start = inStep ? length : m.from;
  if (start < node.decided || start > length) {
    node.dropped++;
    return;
  }
  const known = start >= m.from ? m.entries.slice(start - m.from) : [];
  startPull(node, { peer: from, ballot: m.ballot, from: start, to: m.to }, known);
}

/** Phase 2b. Within a ballot, logs only grow, so entries that are already present are identical and are skipped. */
export function onAccept(node: PaxosNode, from: NodeId, m: AcceptMessage): void {
  assertPromised(node, m.ballot);
  if (!sameBallot(node.accepted, m.ballot)) return;
  const { length } = node.log;
  if (m.from <= length) {
    node.log.append(m.entries.slice(length - m.from));
    learnDecided(node, m.decided);
  }
  replyAccepted(node, from, { gap: m.from > length });
}

export function onDecide(node: PaxosNode, m: DecideMessage): void {
  if (!sameBallot(node.accepted, m.ballot)) return;
  learnDecided(node, m.decided);
  if (m.opened) node.opened = { ballot: m.ballot, initial: m.initial };
}

function learnDecided(node: PaxosNode, decided: number): void {
  decide(node, Math.min(decided, node.log.length));
}
