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
  node.log.compact(point.index, bytesToRetain(node));
}

/** Returns how much of the log before the newest snapshot is kept. */
function bytesToRetain(node: RaftNode): number {
  const { log, settings, snapshot } = node;
  if (node.role !== 'leader') return settings.retainedBytes;
  // A follower that only waits for the next release must not need a snapshot.
  let bytes = Math.max(settings.retainedBytes, log.memoryBetween(node.entryFanout.released, snapshot.point.index));
  for (const p of node.progress.values()) bytes = Math.max(bytes, keepLogFor(node, p));
  return bytes;
}

/**
 * Returns the size of the log that a follower needs after its snapshot, or 0 if that exceeds its limit. A part of that
 * log would be of no use, so nothing is kept for the follower from then on, until it shows progress.
 */
function keepLogFor({ log, snapshot }: RaftNode, p: Progress): number {
  if (p.match >= snapshot.point.index) p.installs = p.backlogLimit = 0;
  const from = p.transfer?.snapshot.point.index ?? p.match;
  // If the log has a gap already, the limit applies to the newer snapshot with which the transfer restarts.
  if (p.backlogLimit === 0 || from < log.base.index) return 0;
  const bytes = log.memoryBetween(from, snapshot.point.index);
  if (bytes <= p.backlogLimit) return bytes;
  p.backlogLimit = 0;
  return 0;
}

/** The number of snapshots after which a follower's backlog may reach `maxSnapshotBytes`. */
const INSTALLS_TO_FULL_BACKLOG = 4;

/**
 * Doubles the backlog limit of a follower that has installed a snapshot.
 *
 * A snapshot can be the descriptor of a checkpoint, whose gigabytes the follower's host fetches before it acknowledges.
 * No affordable log would cover that time. The next checkpoint costs only what has changed meanwhile, so the fetches
 * become shorter while the limit grows, and the leader keeps little more than the last one needs.
 */
export function onSnapshotInstalled(node: RaftNode, p: Progress): void {
  p.backlogLimit = Math.max(p.backlogLimit, backlogLimitAfter(node, ++p.installs));
}

function backlogLimitAfter({ settings }: RaftNode, installs: number): number {
  return Math.ceil(settings.maxSnapshotBytes / 2 ** Math.max(0, INSTALLS_TO_FULL_BACKLOG - installs));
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

/** Returns whether the log still continues from a transfer's snapshot. If not, a newer one is better. */
function isResumable({ log }: RaftNode, { snapshot }: SnapshotTransfer): boolean {
  return snapshot.point.index >= log.base.index;
}

/** Resends the current chunk after an election timeout. Resending sooner would flood a slow link with duplicates. */
export function resendChunk(node: RaftNode, p: Progress): void {
  if (node.now - p.transfer!.sentAt < node.settings.electionTimeout) return;
  if (isResumable(node, p.transfer!)) sendChunk(node, p);
  else startTransfer(node, p);
}

/** Sends the next chunk. Only one is in flight at a time. */
function sendChunk(node: RaftNode, p: Progress): void {
  p.transfer!.sentAt = node.now;
  const { snapshot, acked } = p.transfer!;
  // A log that is no larger than the snapshot is cheaper to keep than another snapshot is to send.
  if (node.now - p.contactAt < node.settings.electionTimeout)
    p.backlogLimit = Math.max(p.backlogLimit, snapshot.payload.length);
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
  p.backlogLimit = Math.max(p.backlogLimit, backlogLimitAfter(node, p.installs + 1));
  sendChunk(node, p);
}
