import { ByteWriter, invariant } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { becomeFollower } from './election.ts';
import type { AppendMessage, Message, SnapshotChunk } from './messages.ts';
import type { IncomingSnapshot } from './node-types.ts';
import { resetElectionTimer, send, type RaftNode } from './node.ts';
import { forgetCovered } from './proposals.ts';
import { decodePayload } from './storage.ts';

/**
 * Records contact with the leader of `term`. Returns false if the message must be ignored, because its term is stale or
 * the term already has a different leader.
 */
export function acceptLeader(node: RaftNode, from: NodeId, term: number): boolean {
  if (term < node.term) {
    // A failed election may have raised our term above a live leader's. Replying with our term makes that leader step
    // down, which forces a new election.
    send(node, from, { type: 'append-reply', term: node.term, ok: false, index: 0, hint: 0, hintTerm: 0 }, 'hard');
    return false;
  }
  const hasOtherLeader = term === node.term && node.leader !== null && node.leader !== from;
  if (hasOtherLeader) {
    node.dropped++;
    return false;
  }
  if (node.role !== 'follower' || term > node.term || node.leader !== from) becomeFollower(node, term, from);
  node.leaderHeardAt = node.now;
  resetElectionTimer(node);
  return true;
}

/** Handles AppendEntries (figure 2). The success reply is sent only after the entries are durable. */
export function onAppend(node: RaftNode, from: NodeId, m: AppendMessage): void {
  const { log } = node;
  if (m.prevIndex < node.commit) {
    // Stale or duplicate request. Every later leader has our committed entries, so the logs match up to `commit`.
    replyAppended(node, from, node.commit);
    return;
  }
  if (log.termAt(m.prevIndex) !== m.prevTerm) {
    const hint = log.lastNotAfter(m.prevIndex, m.prevTerm);
    const hintTerm = log.termAt(hint) ?? 0;
    send(node, from, { type: 'append-reply', term: node.term, ok: false, index: m.prevIndex, hint, hintTerm }, 'hard');
    return;
  }
  let index = m.prevIndex + 1;
  let alreadyHeld = 0;
  while (alreadyHeld < m.entries.length && log.termAt(index) === m.entries[alreadyHeld]!.term) {
    index++;
    alreadyHeld++;
  }
  if (alreadyHeld < m.entries.length) {
    invariant(index > node.commit, 'a committed entry is never replaced', { index, commit: node.commit });
    if (index <= log.lastIndex) log.truncateFrom(index);
    log.append(alreadyHeld === 0 ? m.entries : m.entries.slice(alreadyHeld));
  }
  const last = m.prevIndex + m.entries.length;
  learnCommit(node, Math.min(m.commit, last));
  replyAppended(node, from, last);
}

export function replyAppended(node: RaftNode, to: NodeId, index: number): void {
  send(node, to, { type: 'append-reply', term: node.term, ok: true, index, hint: 0, hintTerm: 0 }, 'all');
}

export function onHeartbeat(node: RaftNode, from: NodeId, m: Extract<Message, { type: 'heartbeat' }>): void {
  learnCommit(node, m.commit);
  send(node, from, { type: 'heartbeat-reply', term: node.term, round: m.round }, 'hard');
}

/** Advances the commit index. `commit` must not exceed the index up to which this log matches the leader's. */
export function learnCommit(node: RaftNode, commit: number): void {
  node.commit = Math.max(node.commit, Math.min(commit, node.log.lastIndex));
}

export function onSnapshotChunk(node: RaftNode, from: NodeId, m: SnapshotChunk): void {
  if (m.index <= node.commit) {
    // The snapshot is stale. Installing it would discard newer entries.
    node.incoming = null;
    replyAppended(node, from, node.commit);
    return;
  }
  node.stateTooLarge = m.total > node.settings.maxSnapshotBytes;
  if (node.stateTooLarge) {
    node.dropped++;
    return;
  }
  const incoming = continues(node.incoming, from, m) ? node.incoming! : begin(node, from, m);
  if (m.offset === incoming.received) {
    incoming.chunks.push(m.bytes);
    incoming.received += m.bytes.length;
  }
  if (incoming.received === m.total) install(node, from, m, joined(incoming.chunks, m.total));
  else
    send(node, from, { type: 'snapshot-reply', term: node.term, index: m.index, received: incoming.received }, 'hard');
}

function continues(incoming: IncomingSnapshot | null, from: NodeId, m: SnapshotChunk): boolean {
  return (
    incoming !== null &&
    incoming.from === from &&
    incoming.term === m.term &&
    incoming.index === m.index &&
    incoming.indexTerm === m.indexTerm &&
    incoming.total === m.total
  );
}

function begin(node: RaftNode, from: NodeId, m: SnapshotChunk): IncomingSnapshot {
  const { term, index, indexTerm, total } = m;
  node.incoming = { from, term, index, indexTerm, total, received: 0, chunks: [] };
  return node.incoming;
}

function install(node: RaftNode, from: NodeId, m: SnapshotChunk, payload: Uint8Array): void {
  invariant(m.index > node.commit, 'a snapshot never replaces newer entries', { index: m.index, commit: node.commit });
  node.incoming = null;
  const content = decodePayload(payload);
  if (content === null) {
    node.dropped++;
    return;
  }
  if (node.log.termAt(m.index) === m.indexTerm) {
    // The log already contains the snapshot's entries, so only the commit index needs to advance.
    node.commit = m.index;
  } else {
    const point = { index: m.index, term: m.indexTerm };
    node.snapshot = { point, decision: m.decision, payload };
    node.snapshotState = content.state;
    node.sessions = content.sessions;
    node.decidedAt = [];
    node.snapshotDirty = true;
    node.log.reset(point, content.configuration);
    node.commit = node.delivered = m.index;
    node.installWanted = m.decision > Math.max(node.applied, node.decisions);
    node.decisions = m.decision;
    forgetCovered(node, m.indexTerm);
  }
  replyAppended(node, from, m.index);
}

function joined(chunks: readonly Uint8Array[], total: number): Uint8Array {
  const writer = new ByteWriter(total);
  for (const chunk of chunks) writer.raw(chunk);
  return writer.finish();
}
