/** @file Linearizable reads, which the leader confirms with a write quorum instead of logging them. */
import type { Input, NodeId, Ticket } from '@hypersync/interface';
import { decisionsOf } from './delivery.ts';
import { progressOf } from './leader-log.ts';
import type { Message } from './messages.ts';
import type { LeaderRead, LeaderState } from './node-types.ts';
import { send, type PaxosNode } from './node.ts';
import { leaderOf } from './proposals.ts';

const MAX_LEADER_READS = 65_536;

export function onRead(node: PaxosNode, input: Extract<Input<'total-order'>, { t: 'read' }>): void {
  const { ticket, level } = input;
  node.fx.open(ticket);
  if (level === 'sequential' || level === 'eventual') {
    answer(node, ticket);
  } else if (level !== 'linearizable') {
    node.fx.reject(ticket, 'unsupported');
  } else if (node.sealedAt > 0) {
    node.fx.reject(ticket, 'sealed');
  } else if (node.reads.size >= node.settings.maxPending) {
    node.fx.reject(ticket, 'overloaded', leaderOf(node));
  } else {
    const id = node.nextRead++;
    node.reads.set(id, { ticket, deadline: node.now + node.settings.proposalTimeout, index: null });
    requestReadIndex(node, id);
  }
}

/** Resolves a read with a position. The application reads its own state after applying that position. */
function answer(node: PaxosNode, ticket: Ticket): void {
  const index = decisionsOf(node);
  const position = { class: 'total-order', epoch: node.epoch, index } as const;
  node.fx.resolve(ticket, { kind: 'values', position, values: [] });
}

function requestReadIndex(node: PaxosNode, id: number): void {
  const { leading, following, boot } = node;
  if (leading !== null) registerRead(leading, node.self, boot, id);
  else if (following !== null) send(node, following.pid, { type: 'read', ballot: following, boot, id }, 'boot');
}

/** Resends unconfirmed reads to the current leader. This is safe because any confirmed read index is valid. */
export function resendReads(node: PaxosNode): void {
  for (const [id, read] of node.reads) if (read.index === null) requestReadIndex(node, id);
}

export function hasUnconfirmed(node: PaxosNode): boolean {
  for (const read of node.reads.values()) if (read.index === null) return true;
  return false;
}

export function onReadRequest(node: PaxosNode, from: NodeId, m: Extract<Message, { type: 'read' }>): void {
  if (node.leading !== null) registerRead(node.leading, from, m.boot, m.id);
}

function registerRead(leading: LeaderState, origin: NodeId, boot: number, id: number): void {
  const name = `${origin}/${boot}/${id}`;
  if (leading.reads.has(name) || leading.reads.size >= MAX_LEADER_READS) return;
  leading.reads.set(name, { origin, boot, id, taken: null });
}

/**
 * Assigns a read index to new reads and starts a round to confirm that no higher ballot has taken over. The index
 * covers the whole initial log, because an earlier leader may have decided and acknowledged all of it.
 */
export function startRound(node: PaxosNode): void {
  const { leading } = node;
  if (leading === null || leading.phase !== 'accept') return;
  const index = Math.max(node.decided, leading.adopted.length);
  const taken = { index, round: leading.round + 1 };
  let fresh = false;
  for (const read of leading.reads.values()) {
    if (read.taken !== null) continue;
    read.taken = taken;
    fresh = true;
  }
  if (!fresh) return;
  leading.round++;
  send(node, 'all', { type: 'confirm', ballot: leading.ballot, round: leading.round }, 'none');
}

/** Confirms to the leader that this acceptor has promised no higher ballot. */
export function onConfirm(node: PaxosNode, from: NodeId, m: Extract<Message, { type: 'confirm' }>): void {
  send(node, from, { type: 'confirmed', ballot: m.ballot, round: m.round }, 'acceptor');
}

export function onConfirmed(node: PaxosNode, from: NodeId, m: Extract<Message, { type: 'confirmed' }>): void {
  const progress = progressOf(node, from, m.ballot);
  if (progress !== null && m.round <= node.leading!.round) progress.round = Math.max(progress.round, m.round);
}

/**
 * Replies to reads whose round a write quorum has acknowledged. It intersects every read quorum, so no higher ballot
 * has completed its prepare phase. After the epoch is sealed, all reads are rejected, because the next epoch may have
 * accepted writes.
 */
export function confirmReads(node: PaxosNode): void {
  const { leading } = node;
  if (leading === null || leading.reads.size === 0) return;
  const rounds = [leading.round, ...[...leading.acceptors.values()].map((progress) => progress.round)];
  const confirmed = rounds.sort((a, b) => b - a)[node.settings.writeQuorum - 1]!;
  const sealed = node.sealedAt > 0;
  for (const [name, read] of leading.reads) {
    if (sealed) reply(node, leading, read, null);
    else if (read.taken !== null && read.taken.round <= confirmed) reply(node, leading, read, read.taken.index);
    else continue;
    leading.reads.delete(name);
  }
}

/** Resends the latest confirmation round to acceptors that have not acknowledged it. */
export function resendRound(node: PaxosNode): void {
  const { leading } = node;
  if (leading === null || leading.reads.size === 0 || leading.round === 0) return;
  const { ballot, round } = leading;
  for (const [peer, progress] of leading.acceptors)
    if (progress.round < round) send(node, peer, { type: 'confirm', ballot, round }, 'none');
}

function reply(node: PaxosNode, { ballot }: LeaderState, { origin, boot, id }: LeaderRead, index: number | null): void {
  if (origin === node.self) recordReadIndex(node, id, index);
  else send(node, origin, { type: 'read-reply', ballot, boot, id, index }, 'none');
}

export function onReadReply(node: PaxosNode, m: Extract<Message, { type: 'read-reply' }>): void {
  if (m.boot === node.boot) recordReadIndex(node, m.id, m.index);
}

/** Records the leader's answer to a local read. A null index means that the epoch is sealed. */
function recordReadIndex(node: PaxosNode, id: number, index: number | null): void {
  const read = node.reads.get(id);
  if (read === undefined || read.index !== null) return;
  if (index !== null) {
    read.index = index;
    return;
  }
  node.reads.delete(id);
  node.fx.reject(read.ticket, 'sealed');
}

/**
 * Resolves the reads whose read index has been delivered locally. A read whose index is the stop sign is rejected,
 * because an earlier leader may have decided it long ago and the next epoch may have accepted writes since.
 */
export function answerReads(node: PaxosNode): void {
  for (const [id, read] of node.reads) {
    if (read.index === null || read.index > node.delivered) continue;
    node.reads.delete(id);
    if (node.sealedAt > 0 && read.index === node.sealedAt) node.fx.reject(read.ticket, 'sealed');
    else answer(node, read.ticket);
  }
}

/** Rejects overdue reads, which is always safe because reads have no effect. They are stored in deadline order. */
export function expireReads(node: PaxosNode): void {
  for (const [id, read] of node.reads) {
    if (read.deadline > node.now) return;
    node.reads.delete(id);
    node.fx.reject(read.ticket, 'no-quorum', leaderOf(node));
  }
}
