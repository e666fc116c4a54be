import type { NodeId } from '@hypersync/interface';
import type { Message } from './messages.ts';
import { send, type RaftNode } from './node.ts';
import type { Progress, SnapshotTransfer } from './progress.ts';
import { encodePayload, type Snapshot } from './storage.ts';

/**
 * Snapshots `state`, the application state at decision `index`, and compacts the log (section 7). If the snapshot
 * exceeds `maxSnapshotBytes`, the log is kept: followers would reject the snapshot and could never catch up.
 */
export function compact(node: RaftNode, index: number, state: Uint8Array): void {
  if (index <= node.snapshot.decision || index > node.decisions) return;
  const at = node.decidedAt[index - node.snapshot.decision - 1]!;
  const point = { index: at, term: node.log.termAt(at)! };
  const payload = encodePayload(node.log.configurationAt(at), node.sessions, index, state);
  node.sessions.forgetBefore(index);
  node.stateTooLarge = payload.length > node.settings.maxSnapshotBytes;
  if (node.stateTooLarge) return;
  node.decidedAt = node.decidedAt.slice(index - node.snapshot.decision);
  node.snapshot = { point, decision: index, payload };
  // Use a view into the payload, so that the state is held in memory only once.
  node.snapshotState = payload.subarray(payload.length - state.length);
  node.snapshotDirty = true;
  const { retainedBytes, maxSnapshotBytes } = node.settings;
  const isNeeded = node.now < node.keepsLogUntil;
  node.log.compact(point.index, isNeeded ? Math.max(retainedBytes, maxSnapshotBytes) : retainedBytes);
}

/** Starts sending a snapshot to a follower whose next entries have been compacted. */
export function startTransfer(node: RaftNode, p: Progress): void {
  p.mode = 'snapshot';
  p.inflight = [];
  p.inflightBytes = 0;
  p.transfer = { snapshot: snapshotToSend(node), acked: 0, sentAt: node.now };
  sendChunk(node, p);
}

/** Prefers a snapshot that is already being sent, so that at most one is in memory besides the newest. */
function snapshotToSend(node: RaftNode): Snapshot {
  for (const { transfer } of node.progress.values())
    if (transfer !== null && isResumable(node, transfer)) return transfer.snapshot;
  return node.snapshot;
}

/**
 * Returns whether a transfer has started and the log still continues from its snapshot. If not, a newer one is better.
 */
function isResumable({ log }: RaftNode, { snapshot, acked }: SnapshotTransfer): boolean {
  return acked > 0 && snapshot.point.index >= log.base.index;
}

/** Resends the current chunk after an election timeout. Resending sooner would flood a slow link with duplicates. */
export function resendChunk(node: RaftNode, p: Progress): void {
  if (node.now - p.transfer!.sentAt < node.settings.electionTimeout) return;
  if (isResumable(node, p.transfer!)) sendChunk(node, p);
  else startTransfer(node, p);
}

/**
 * Number of election timeouts for which the log is retained for a follower that is receiving a snapshot, or the entries
 * after it, and makes no progress.
 */
const RETENTION_TIMEOUTS = 10;

/** Extends log retention while a follower that installed a snapshot keeps making progress, however slowly. */
export function keepLogFor(node: RaftNode, p: Progress): void {
  if (node.now >= node.keepsLogUntil || p.match <= p.matchAtTick || p.match >= node.snapshot.point.index) return;
  node.keepsLogUntil = node.now + RETENTION_TIMEOUTS * node.settings.electionTimeout;
}

/** Sends the next chunk. Only one is in flight at a time. */
function sendChunk(node: RaftNode, p: Progress): void {
  const { electionTimeout } = node.settings;
  if (node.now - p.contactAt < electionTimeout) node.keepsLogUntil = node.now + RETENTION_TIMEOUTS * electionTimeout;
  p.transfer!.sentAt = node.now;
  const { snapshot, acked } = p.transfer!;
  const { index, term: indexTerm } = snapshot.point;
  const bytes = snapshot.payload.slice(acked, acked + node.settings.snapshotChunkBytes);
  const [total, { decision }] = [snapshot.payload.length, snapshot];
  send(
    node,
    p.peer,
    { type: 'snapshot', term: node.term, index, indexTerm, decision, total, offset: acked, bytes },
    'hard',
    'bulk',
  );
}

export function onSnapshotReply(node: RaftNode, from: NodeId, m: Extract<Message, { type: 'snapshot-reply' }>): void {
  const p = node.progress.get(from);
  if (p === undefined) return;
  p.contactAt = node.now;
  const transfer = p.transfer;
  if (transfer === null || m.index !== transfer.snapshot.point.index) return;
  if (m.received === transfer.acked || m.received > transfer.snapshot.payload.length) return;
  transfer.acked = m.received;
  sendChunk(node, p);
}
