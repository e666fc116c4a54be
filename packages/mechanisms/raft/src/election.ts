/** @file Leader election, with pre-vote, leader stickiness and CheckQuorum. */
import { invariant } from '@hypersync/consensus-kit';
import { SUSPECT_PHI, type NodeId } from '@hypersync/interface';
import { allMembers, isQuorum } from './configuration.ts';
import { sizeOfEntry } from './entry.ts';
import { NEW_FANOUT } from './fanout.ts';
import { guardAgainstOldLease, NOOP } from './lease.ts';
import type { Message } from './messages.ts';
import {
  isFirstOfNewGroup,
  isHardStateDurable,
  resetElectionTimer,
  send,
  sendToVoters,
  setTerm,
  type RaftNode,
} from './node.ts';
import { newProgress } from './progress.ts';
import { submitQueued } from './proposals.ts';
import { resendReads } from './reads.ts';
import { appendOwn } from './replication.ts';

type Vote = Extract<Message, { type: 'vote' }>;
type VoteReply = Extract<Message, { type: 'vote-reply' }>;

/** Converts to follower, adopting `term` if it is higher (figure 2, rules for servers). */
export function becomeFollower(node: RaftNode, term: number, leader: NodeId | null): void {
  if (term > node.term) setTerm(node, term, null);
  if (node.role === 'leader') {
    node.progress.clear();
    node.seen.clear();
    node.leaderReads.clear();
    node.change = null;
    node.leaseGuard = null;
    endTransfer(node);
    resetElectionTimer(node);
  }
  const known = node.leader;
  node.role = 'follower';
  node.leader = leader;
  node.votes.clear();
  if (leader !== null && leader !== known) {
    submitQueued(node);
    resendReads(node);
  }
}

/** Handles a report of the host's failure detector. */
export function onSuspicion(node: RaftNode, peer: NodeId, phi: number): void {
  if (peer === node.leader) onLeaderSuspected(node, phi);
  // The members of the first epoch start at different times, so a suspicion says little there.
  else if (node.term === 0 && node.epoch > 1 && peer !== node.self) setAbsent(node, peer, phi >= SUSPECT_PHI);
}

/**
 * Moves the first election of an epoch to the first voter that can hold it. Clients are waiting, and the voters before
 * it may be down, or may have joined and still be fetching the state.
 */
function setAbsent(node: RaftNode, peer: NodeId, isAbsent: boolean): void {
  const wasFirst = isFirstOfNewGroup(node);
  const others = node.absent.filter((id) => id !== peer);
  node.absent = isAbsent ? [...others, peer].sort() : others;
  if (isFirstOfNewGroup(node) === wasFirst) return;
  // A pre-vote in progress is abandoned, because two candidates could split the vote.
  becomeFollower(node, node.term, null);
  resetElectionTimer(node);
}

/**
 * Shortens the election timer when the host's failure detector suspects the leader. A false suspicion is harmless:
 * either the other nodes still hear the leader and deny the pre-vote, or this node hears it before the timer fires.
 */
function onLeaderSuspected(node: RaftNode, phi: number): void {
  if (phi < SUSPECT_PHI || node.role === 'leader') return;
  node.leaderHeardAt = null;
  const wait = node.rng.nextInt(Math.ceil(node.settings.electionTimeout / 4));
  node.electionAt = Math.min(node.electionAt, node.now + wait);
}

/** Starts a pre-vote, which checks whether an election could be won without disrupting a leader (thesis 9.6). */
export function startPreVote(node: RaftNode): void {
  node.role = 'pre-candidate';
  node.leader = null;
  node.votes = new Set([node.self]);
  resetElectionTimer(node);
  sendToVoters(node, voteRequest(node, { pre: true, transfer: false }), 'none');
  if (hasWon(node)) startElection(node);
}

/**
 * Increments the term and requests votes.
 * @param transfer Present if the current leader requested this election. `released` is the log index up to which that
 * leader has released its lease.
 */
export function startElection(node: RaftNode, transfer?: { readonly released: number }): void {
  node.leader = null;
  node.released = transfer?.released ?? 0;
  setTerm(node, node.term + 1, node.self);
  node.role = 'candidate';
  node.votes = new Set();
  resetElectionTimer(node);
  sendToVoters(node, voteRequest(node, { pre: false, transfer: transfer !== undefined }), 'hard');
}

function hasWon(node: RaftNode): boolean {
  return isQuorum(node.log.configuration, (id) => node.votes.has(id));
}

function voteRequest(node: RaftNode, { pre, transfer }: Pick<Vote, 'pre' | 'transfer'>): Vote {
  const term = pre ? node.term + 1 : node.term;
  return { type: 'vote', pre, transfer, term, lastIndex: node.log.lastIndex, lastTerm: node.log.lastTerm };
}

/** Counts a candidate's own vote once it is durable. */
export function onHardStateDurable(node: RaftNode): void {
  if (node.role !== 'candidate' || !isHardStateDurable(node)) return;
  node.votes.add(node.self);
  countVotes(node);
}

function countVotes(node: RaftNode): void {
  if (hasWon(node)) becomeLeader(node);
}

/** Handles RequestVote, or a pre-vote, which changes neither the term nor the vote. */
export function onVote(node: RaftNode, from: NodeId, m: Vote): void {
  // Leader stickiness: ignore the request while a leader is active, so that a partitioned or removed node cannot depose
  // it on reconnecting (section 6, thesis 4.2.3). Leadership transfers are exempt.
  if (!m.transfer && hearsLeader(node)) return;
  if (m.pre) {
    const granted = m.term > node.term && isUpToDate(node, m);
    send(node, from, { type: 'vote-reply', pre: true, term: granted ? m.term : node.term, granted }, 'none');
    if (node.role === 'follower' && !isUpToDate(node, m)) hastenElection(node);
    return;
  }
  if (m.term > node.term) becomeFollower(node, m.term, null);
  const granted =
    m.term === node.term &&
    (node.votedFor === null || node.votedFor === from) &&
    node.leader === null &&
    isUpToDate(node, m);
  if (granted) {
    if (node.votedFor === null) setTerm(node, node.term, from);
    resetElectionTimer(node);
  }
  send(node, from, { type: 'vote-reply', pre: false, term: node.term, granted }, 'hard');
}

/**
 * Shortens the election timer when a node with an older log has timed out first. Under load, only the followers of the
 * last quorum may have the newest entries, and waiting for their full timeout would lengthen a failover. The fewer such
 * followers there are, the lower the risk of a split vote, and the more the timer is shortened. With three voters there
 * is only one such follower, which campaigns at once.
 */
function hastenElection(node: RaftNode): void {
  const rivals = Math.max(1, node.log.configuration.voters.length >>> 1);
  node.electionAt -= Math.floor(Math.max(0, node.electionAt - node.now) / rivals);
}

function hearsLeader(node: RaftNode): boolean {
  if (node.role === 'leader') return true;
  const heard = node.leaderHeardAt;
  return node.leader !== null && heard !== null && node.now - heard < node.settings.electionTimeout;
}

/** The election restriction (section 5.4.1): compares last terms first, then log lengths. */
function isUpToDate(node: RaftNode, m: Vote): boolean {
  const { lastIndex, lastTerm } = node.log;
  return m.lastTerm > lastTerm || (m.lastTerm === lastTerm && m.lastIndex >= lastIndex);
}

export function onVoteReply(node: RaftNode, from: NodeId, m: VoteReply): void {
  if (!m.granted) {
    if (m.term > node.term) becomeFollower(node, m.term, null);
    return;
  }
  if (m.pre) {
    if (node.role !== 'pre-candidate' || m.term !== node.term + 1) return;
    node.votes.add(from);
    if (hasWon(node)) startElection(node);
  } else if (node.role === 'candidate' && m.term === node.term) {
    node.votes.add(from);
    countVotes(node);
  }
}

/** Becomes leader and appends a no-op, so that entries from earlier terms get committed (section 8). */
export function becomeLeader(node: RaftNode): void {
  invariant(node.votedFor === node.self, 'a leader has voted for itself', { term: node.term });
  node.role = 'leader';
  node.leader = node.self;
  node.votes.clear();
  node.seen.clear();
  node.leaderReads.clear();
  const peers = allMembers(node.log.configuration).filter((id) => id !== node.self);
  node.progress = new Map(peers.map((peer) => [peer, newProgress(peer, node.log.lastIndex, node.now)]));
  node.entryFanout = node.roundFanout = NEW_FANOUT;
  guardAgainstOldLease(node);
  node.heartbeatAt = node.now;
  node.noticeAt = Number.POSITIVE_INFINITY;
  node.quorumCheckAt = node.now + node.settings.electionTimeout;
  node.uncommittedBytes = 0;
  node.stopInLog = node.sealedAt > 0;
  for (let index = node.commit + 1; index <= node.log.lastIndex; index++) {
    const entry = node.log.at(index)!;
    node.uncommittedBytes += sizeOfEntry(entry);
    if (entry.kind === 'stop') node.stopInLog = true;
  }
  appendOwn(node, NOOP);
  submitQueued(node);
  resendReads(node);
}

/**
 * Excludes the time by which a heartbeat is overdue from CheckQuorum, because followers cannot answer what the leader
 * has not sent. Reads and leases do not depend on when a leader steps down.
 */
export function discountLateHeartbeat(node: RaftNode): void {
  const delay = node.now - node.heartbeatAt;
  node.quorumCheckAt += delay;
  for (const p of node.progress.values()) p.contactAt = Math.min(node.now, p.contactAt + delay);
}

/** CheckQuorum: steps down if no quorum responded within an election timeout, so that clients notice (thesis 6.2). */
export function checkQuorum(node: RaftNode): void {
  node.quorumCheckAt = node.now + node.settings.electionTimeout;
  const since = node.now - node.settings.electionTimeout;
  const reached = (id: NodeId): boolean => id === node.self || (node.progress.get(id)?.contactAt ?? -1) >= since;
  if (isQuorum(node.log.configuration, reached)) return;
  becomeFollower(node, node.term, null);
  node.leaderHeardAt = null;
  resetElectionTimer(node);
}

/** Ends the transfer on stepping down. Its outcome is reported once a new leader is known. */
export function endTransfer(node: RaftNode): void {
  const { transfer } = node;
  node.transfer = null;
  node.released = 0;
  if (transfer === null || transfer.ticket === null) return;
  node.handOver = { ticket: transfer.ticket, deadline: node.now + node.settings.electionTimeout };
}
