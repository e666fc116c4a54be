/** @file Ballot Leader Election. `Election` in node-types.ts describes the algorithm and its state. */
import { SUSPECT_PHI, type NodeId } from '@hypersync/interface';
import { compareBallots, NO_BALLOT, sameBallot, type Ballot } from './ballot.ts';
import { progressOf } from './leader-log.ts';
import { awaitNewPromise, lead } from './leader.ts';
import type { ElectionMessage, NackMessage } from './messages.ts';
import type { Election } from './node-types.ts';
import { send, stepDown, type PaxosNode } from './node.ts';

/** A node with up to this many peers polls all of them in every round. */
const FEW_PEERS = 6;

/** Ends the round, or polls all peers if the leader has not answered a poll of the leader alone. */
export function onElectionTimer(node: PaxosNode): void {
  if (node.election.polls === 'leader') continueRound(node, 'all');
  else endRound(node);
}

function endRound(node: PaxosNode): void {
  const { election, settings } = node;
  [election.enough, election.hurried] = [null, false];
  if (election.round > 0 && election.polls === 'all') evaluate(node);
  if (sameBallot(election.leader, NO_BALLOT)) election.enough = expectedReplies(node);
  const pollsAll = node.peers.length <= FEW_PEERS || !isSettled(node);
  election.round++;
  election.replies = new Map();
  election.polls = pollsAll ? 'all' : 'leader';
  election.endsAt = node.now + (pollsAll ? settings.electionTimeout : settings.heartbeatInterval);
  send(node, pollsAll ? 'all' : election.leader.pid, { type: 'heartbeat', round: election.round }, 'none');
}

/**
 * Whether this node follows a quorum-connected leader, knows no higher ballot and could take over. Such a node need not
 * poll its other peers, because a peer that leads a higher ballot announces itself with a Prepare.
 */
function isSettled(node: PaxosNode): boolean {
  const { election, promise } = node;
  const isHighest = sameBallot(election.leader, promise) && compareBallots(election.leader, election.ballot) > 0;
  return isHighest && hasLeaderConfirmed(election) && formsQuorum(node, election.alive.length);
}

function hasLeaderConfirmed({ leader, replies }: Election): boolean {
  const reply = replies.get(leader.pid);
  return reply !== undefined && reply.connected && sameBallot(reply.ballot, leader);
}

function formsQuorum({ settings }: PaxosNode, peers: number): boolean {
  return peers + 1 >= Math.max(settings.readQuorum, settings.writeQuorum);
}

/** Ends the wait for the leader. The round keeps its usual length, so a failure is detected no later. */
function continueRound(node: PaxosNode, polls: 'all' | 'nobody'): void {
  const { election, settings } = node;
  election.polls = polls;
  election.endsAt = Math.max(election.endsAt, node.now) + settings.electionTimeout - settings.heartbeatInterval;
  resendHeartbeats(node);
}

/** Until the first leader is elected, a round ends once a quorum has replied, including every peer that is present. */
function expectedReplies({ election, peers, settings }: PaxosNode): number {
  const present = peers.length - (election.absent?.length ?? 0);
  return Math.max(present, settings.readQuorum - 1, settings.writeQuorum - 1);
}

/**
 * Records whether the host suspects a peer before the first election of a later epoch. Clients are waiting then, so the
 * round does not wait for a peer that is down or is still fetching the state.
 */
function setAbsent(node: PaxosNode, peer: NodeId, isAbsent: boolean): void {
  const { election } = node;
  election.absent = node.peers.filter((id) => (id === peer ? isAbsent : election.absent?.includes(id)));
  election.enough = expectedReplies(node);
  if (election.replies.size >= election.enough) election.endsAt = node.now;
}

/** Acts on the replies of a round that polled all peers, and stops following a leader that did not reply. */
function evaluate(node: PaxosNode): void {
  const { election } = node;
  election.connected = formsQuorum(node, election.replies.size);
  election.alive = node.peers.filter((peer) => election.replies.has(peer));
  election.candidates = node.peers.filter((peer) => election.replies.get(peer)?.connected === true);
  if (election.connected) checkLeader(node);
  const heard = node.following;
  if (heard !== null && heard.pid !== node.self && !election.replies.has(heard.pid)) node.following = null;
}

/** Whether this node stands for election. A node that is behind stands only if no peer with a more recent log can. */
export function isCandidate({ connected, fit, ahead, candidates }: Election): boolean {
  return connected && fit && !ahead.some((peer) => candidates.includes(peer));
}

/**
 * Compares the highest ballot among this round's candidates with the elected one. If it is lower, the leader did
 * not reply or no longer stands for election. If it is higher, it is elected.
 */
function checkLeader(node: PaxosNode): void {
  const { election } = node;
  let highest = isCandidate(election) ? election.ballot : NO_BALLOT;
  for (const { ballot, connected } of election.replies.values())
    if (connected && compareBallots(ballot, highest) > 0) highest = ballot;
  const order = compareBallots(highest, election.leader);
  if (order < 0) replaceLeader(election);
  else if (order > 0) elect(node, highest);
  else if (highest.pid === node.self && isPreemptedByFailedLeader(node)) leadAbove(node, node.promise);
}

/** Raises this node's ballot after the leader failed. The next round ends as soon as the same number of peers reply. */
function replaceLeader(election: Election): void {
  raiseAbove(election, election.leader);
  election.enough = election.replies.size;
}

/**
 * Shortens the round when the host's failure detector suspects the leader, giving it a quarter of a round to reply.
 * This happens at most once per round, so that a flapping connection cannot keep extending the round.
 */
export function onSuspicion(node: PaxosNode, suspect: NodeId, phi: number): void {
  const { election } = node;
  // The members of the first epoch start at different times, so a suspicion says little there.
  if (node.epoch > 1 && sameBallot(election.leader, NO_BALLOT)) return setAbsent(node, suspect, phi >= SUSPECT_PHI);
  if (phi < SUSPECT_PHI) return;
  // A node that polls only its leader has no other way to learn that it is losing its quorum.
  if (election.polls !== 'all') election.alive = election.alive.filter((peer) => peer !== suspect);
  if (suspect !== election.leader.pid || election.hurried) return;
  election.hurried = true;
  election.replies.delete(suspect);
  election.endsAt = node.now + Math.ceil(node.settings.electionTimeout / 4);
  send(node, election.polls === 'all' ? suspect : 'all', { type: 'heartbeat', round: election.round }, 'none');
  election.polls = 'all';
}

/**
 * Returns whether this node, although elected, has restarted, or stepped down for a higher ballot whose owner has since
 * failed. If the owner had replied in the last full round, its ballot would have been elected.
 */
function isPreemptedByFailedLeader({ leading, election, promisedInRound }: PaxosNode): boolean {
  return leading === null && election.round >= promisedInRound + 2;
}

/** Starts leading a ballot higher than `ballot`. */
function leadAbove(node: PaxosNode, ballot: Ballot): void {
  const { election } = node;
  raiseAbove(election, ballot);
  election.leader = election.ballot;
  lead(node, election.ballot);
}

/**
 * Succeeds the leader of `ballot` at that leader's request. A node that misses the old leader before it hears of the
 * new leader raises its ballot by one, so the new ballot skips a number to stay ahead.
 */
export function takeOver(node: PaxosNode, ballot: Ballot): void {
  leadAbove(node, { ...ballot, n: ballot.n + 1 });
  node.leading!.isSuccessor = true;
}

function raiseAbove(election: Election, ballot: Ballot): void {
  election.ballot = { n: ballot.n + 1, pid: election.ballot.pid };
}

/** Records the elected ballot. If it is this node's own but not above its promise, the node leads a higher one. */
function elect(node: PaxosNode, ballot: Ballot): void {
  const { election } = node;
  election.leader = ballot;
  if (ballot.pid !== node.self) {
    stepDown(node);
  } else if (compareBallots(ballot, node.promise) > 0) {
    lead(node, ballot);
  } else {
    leadAbove(node, node.promise);
  }
}

/** Resends unanswered heartbeats within the round, so that a lossy link is not mistaken for a failed one. */
export function resendHeartbeats(node: PaxosNode): void {
  const { round, polls, replies } = node.election;
  if (polls !== 'all') return;
  for (const peer of node.peers) if (!replies.has(peer)) send(node, peer, { type: 'heartbeat', round }, 'none');
}

export function onElectionMessage(node: PaxosNode, from: NodeId, m: ElectionMessage): void {
  const { election } = node;
  if (m.type === 'heartbeat') {
    const { ballot } = election;
    send(node, from, { type: 'heartbeat-reply', round: m.round, ballot, connected: isCandidate(election) }, 'none');
  } else if (m.round === election.round && m.ballot.pid === from) {
    election.replies.set(from, { ballot: m.ballot, connected: m.connected });
    if (election.polls === 'leader' && hasLeaderConfirmed(election)) continueRound(node, 'nobody');
    if (election.enough !== null && election.replies.size >= election.enough) election.endsAt = node.now;
  }
}

/**
 * Handles a nack. With `raise`, the acceptor promised a higher ballot whose leader has failed, and only a still higher
 * ballot can win it back. Without `raise`, another leader is active and must not be disrupted (the paper's chained
 * scenario).
 */
export function onNack(node: PaxosNode, from: NodeId, m: NackMessage): void {
  const progress = progressOf(node, from, m.ballot);
  if (progress === null || compareBallots(m.promised, m.ballot) <= 0) return;
  awaitNewPromise(progress);
  if (m.raise) leadAbove(node, m.promised);
}
