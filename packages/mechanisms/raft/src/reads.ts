/** @file Linearizable reads through ReadIndex (thesis 6.4), and lease reads. */
import type { Input, Micros, NodeId, Ticket } from '@hypersync/interface';
import { quorumValue } from './configuration.ts';
import { release, releaseDeadline, withFastest } from './fanout.ts';
import { freshClock, leaseHolds, NOOP } from './lease.ts';
import type { Message } from './messages.ts';
import type { LeaderRead, PendingRead } from './node-types.ts';
import { send, type RaftNode } from './node.ts';
import { appendOwn, awaitCommit, sendHeartbeat } from './replication.ts';

const MAX_LEADER_READS = 65_536;

export function onRead(node: RaftNode, input: Extract<Input<'total-order'>, { t: 'read' }>): void {
  const { ticket, level } = input;
  node.fx.open(ticket);
  if (level === 'sequential' || level === 'eventual') {
    answer(node, ticket);
  } else if (level !== 'linearizable' && level !== 'lease') {
    node.fx.reject(ticket, 'unsupported');
  } else if (node.sealedAt > 0) {
    node.fx.reject(ticket, 'sealed');
  } else if (node.reads.size >= node.settings.maxPending) {
    node.fx.reject(ticket, 'overloaded', node.leader);
  } else {
    const id = node.nextRead++;
    const deadline = node.now + node.settings.proposalTimeout;
    const read = { ticket, deadline, lease: level === 'lease', index: null };
    node.reads.set(id, read);
    requestReadIndex(node, id, read);
  }
}

/** Resolves a read with a position. The application reads its own state after applying that position. */
function answer(node: RaftNode, ticket: Ticket): void {
  const index = Math.max(node.decisions, node.applied);
  const position = { class: 'total-order', epoch: node.epoch, index } as const;
  node.fx.resolve(ticket, { kind: 'values', position, values: [] });
}

function requestReadIndex(node: RaftNode, id: number, { lease }: PendingRead): void {
  if (node.role === 'leader') registerRead(node, node.self, node.boot, id, lease);
  else if (node.leader !== null)
    send(node, node.leader, { type: 'read', term: node.term, boot: node.boot, id, lease }, 'boot');
}

/** Resends unconfirmed reads to the current leader. This is safe because any confirmed read index is valid. */
export function resendReads(node: RaftNode): void {
  for (const [id, read] of node.reads) if (read.index === null) requestReadIndex(node, id, read);
}

export function hasUnconfirmed(node: RaftNode): boolean {
  for (const read of node.reads.values()) if (read.index === null) return true;
  return false;
}

export function onReadRequest(node: RaftNode, from: NodeId, m: Extract<Message, { type: 'read' }>): void {
  if (node.role === 'leader') registerRead(node, from, m.boot, m.id, m.lease);
}

function registerRead(node: RaftNode, origin: NodeId, boot: number, id: number, lease: boolean): void {
  const name = `${origin}/${boot}/${id}`;
  if (node.leaderReads.has(name) || node.leaderReads.size >= MAX_LEADER_READS) return;
  node.leaderReads.set(name, { origin, boot, id, lease, taken: null });
}

/** Answers the reads that a lease or a quorum has confirmed, and asks the followers to confirm the others. */
export function serveReads(node: RaftNode): void {
  readUnderLease(node);
  takeReadIndex(node);
  confirmReads(node);
  sendRound(node);
}

/**
 * Records the commit index for new reads, and the round that will confirm leadership. It waits until an entry of this
 * term is committed, because before that the commit index can trail a write that an earlier leader acknowledged (thesis
 * 6.4, step 1).
 */
function takeReadIndex(node: RaftNode): void {
  if (node.log.termAt(node.commit) !== node.term) return;
  const taken = { index: node.commit, round: node.round + 1 };
  for (const read of node.leaderReads.values()) read.taken ??= taken;
}

/** Sends the newest round that a read waits for to the fastest followers, and to the others when it is released. */
function sendRound(node: RaftNode): void {
  const round = awaitedRound(node);
  if (round === 0) return;
  node.round = Math.max(node.round, round);
  if (node.now >= releaseDeadline(node.roundFanout, round)) node.roundFanout = release(node, node.roundFanout, round);
  const { fastest, released } = node.roundFanout;
  for (const p of node.progress.values())
    if (p.roundSent < (fastest.includes(p.peer) ? round : released)) sendHeartbeat(node, p);
}

/** Returns the newest round that a read waits for, or 0. */
function awaitedRound(node: RaftNode): number {
  let round = 0;
  for (const { taken } of node.leaderReads.values()) round = Math.max(round, taken?.round ?? 0);
  return round;
}

/** Returns when the followers that have not been asked get a round that is still unconfirmed. */
export function roundDeadline(node: RaftNode): Micros {
  return releaseDeadline(node.roundFanout, awaitedRound(node));
}

/** Serves lease reads without a heartbeat round while the lease is valid. */
function readUnderLease(node: RaftNode): void {
  if (node.sealedAt > 0) return;
  const waiting = [...node.leaderReads].filter(([, read]) => read.lease && read.taken === null);
  if (waiting.length === 0) return;
  if (!leaseHolds(node)) return renewLease(node);
  for (const [name, read] of waiting) {
    reply(node, read, node.commit);
    node.leaderReads.delete(name);
  }
}

export function onHeartbeatReply(node: RaftNode, from: NodeId, m: Extract<Message, { type: 'heartbeat-reply' }>): void {
  const p = node.progress.get(from);
  if (p === undefined) return;
  p.contactAt = node.now;
  if (m.round <= node.round) p.round = Math.max(p.round, m.round);
}

/**
 * Replies to reads whose round a quorum has acknowledged. After the epoch is sealed, it rejects all reads, because the
 * next epoch may have accepted writes.
 */
function confirmReads(node: RaftNode): void {
  const rounds = new Map<NodeId, number>();
  const sealed = node.sealedAt > 0;
  for (const [name, read] of node.leaderReads) {
    const { origin } = read;
    const confirmed = rounds.get(origin) ?? confirmedRound(node, origin);
    rounds.set(origin, confirmed);
    if (sealed) reply(node, read, null);
    else if (read.taken !== null && read.taken.round <= confirmed) reply(node, read, read.taken.index);
    else continue;
    node.leaderReads.delete(name);
    // A read that needed no round says nothing about the followers' speed.
    if (confirmed > node.round) continue;
    node.roundFanout = withFastest(node, node.roundFanout, (p) => p.round >= confirmed || p.peer === origin);
  }
}

/**
 * Returns the newest round that a quorum has acknowledged for a read from `origin`. The origin itself counts for every
 * round. It sent its term after the read began, and a later term would have deposed this leader. So the origin had not
 * voted for a successor, which is all that its answer to a heartbeat would show.
 */
function confirmedRound(node: RaftNode, origin: NodeId): number {
  const roundOf = (id: NodeId): number =>
    id === node.self || id === origin ? node.round + 1 : (node.progress.get(id)?.round ?? 0);
  return quorumValue(node.log.configuration, roundOf);
}

function reply(node: RaftNode, { origin, boot, id }: LeaderRead, index: number | null): void {
  if (origin === node.self) return recordReadIndex(node, id, index);
  if (index !== null) awaitCommit(node, origin, index);
  send(node, origin, { type: 'read-reply', term: node.term, boot, id, index }, 'none');
}

export function onReadReply(node: RaftNode, m: Extract<Message, { type: 'read-reply' }>): void {
  if (m.boot === node.boot) recordReadIndex(node, m.id, m.index);
}

/** Records the leader's answer to a local read. A null index means that the epoch is sealed. */
function recordReadIndex(node: RaftNode, id: number, index: number | null): void {
  const read = node.reads.get(id);
  if (read === undefined || read.index !== null) return;
  if (index !== null) {
    read.index = index;
    return;
  }
  node.reads.delete(id);
  node.fx.reject(read.ticket, 'sealed');
}

/** Resolves the reads whose read index has been delivered locally. */
export function answerReads(node: RaftNode): void {
  for (const [id, read] of node.reads) {
    if (read.index === null || read.index > node.delivered) continue;
    node.reads.delete(id);
    answer(node, read.ticket);
  }
}

/** Rejects overdue reads, which is always safe because reads have no effect. They are stored in deadline order. */
export function expireReads(node: RaftNode): void {
  for (const [id, read] of node.reads) {
    if (read.deadline > node.now) return;
    node.reads.delete(id);
    node.fx.reject(read.ticket, 'no-quorum', node.leader);
  }
}

/**
 * Maximum number of lease renewals since the last snapshot. Only decisions trigger snapshots, so a read-only workload
 * would otherwise grow the log without bound.
 */
const MAX_RENEWALS = 65_536;

/** Renews an expired lease by appending a no-op entry. Called when a lease read is waiting. */
export function renewLease(node: RaftNode): void {
  const { settings, log, commit, snapshot, decidedAt } = node;
  const clock = freshClock(node);
  if (node.transfer !== null || clock === null || clock.latest - clock.earliest >= settings.lease) return;
  if (commit !== log.lastIndex || node.stopInLog) return;
  if (commit - snapshot.point.index - decidedAt.length < MAX_RENEWALS) appendOwn(node, NOOP);
}
