/**
 * @file Limits the log that a leader keeps for acceptors that fetch a snapshot.
 *
 * A snapshot can be the descriptor of a checkpoint, whose gigabytes the acceptor's host fetches before it acknowledges.
 * No affordable log would cover that time. The next checkpoint costs only what has changed meanwhile, so the fetches
 * become shorter while the limit grows, and the leader keeps little more than the last one needs.
 */
import type { AcceptorProgress } from './node-types.ts';
import type { PaxosNode } from './node.ts';
import type { Snapshot } from './storage.ts';

/** The number of snapshots after which an acceptor's backlog may reach `maxSnapshotBytes`. */
const INSTALLS_TO_FULL_BACKLOG = 4;

function limitAfter({ settings }: PaxosNode, installs: number): number {
  return Math.ceil(settings.maxSnapshotBytes / 2 ** Math.max(0, INSTALLS_TO_FULL_BACKLOG - installs));
}

/** Records that an acceptor has asked for the chunk of `snapshot` at `offset`, and so has received the earlier ones. */
export function noteChunk(node: PaxosNode, progress: AcceptorProgress, snapshot: Snapshot, offset: number): void {
  const { limit, installs } = progress.backlog ?? { limit: 0, installs: 0 };
  // A log that is no larger than the snapshot is cheaper to keep than another snapshot is to send.
  const earned = Math.max(snapshot.payload.length, offset > 0 ? limitAfter(node, installs + 1) : 0);
  progress.backlog = { from: snapshot.index, limit: Math.max(limit, earned), installs };
}

/** Doubles an acceptor's limit if its new log length shows that it has installed its snapshot. */
export function noteAccepted(node: PaxosNode, progress: AcceptorProgress, length: number): void {
  const { backlog, acked } = progress;
  if (backlog === null || acked >= backlog.from || length < backlog.from) return;
  const installs = backlog.installs + 1;
  progress.backlog = { ...backlog, limit: Math.max(backlog.limit, limitAfter(node, installs)), installs };
}

/** Returns how much of the log before the newest snapshot is kept, and forgets the acceptors that have caught up. */
export function bytesToRetain(node: PaxosNode): number {
  let bytes = node.settings.retainedBytes;
  for (const progress of node.leading?.acceptors.values() ?? []) {
    if (progress.acked >= node.snapshot.index) progress.backlog = null;
    bytes = Math.max(bytes, backlogBytes(node, progress));
  }
  return bytes;
}

/** Returns the size of the log that an acceptor needs, or 0 if it cannot have all of it. A part would be of no use. */
function backlogBytes({ log, snapshot }: PaxosNode, { backlog, acked }: AcceptorProgress): number {
  if (backlog === null) return 0;
  const from = Math.max(backlog.from, acked);
  if (from < log.base) return 0;
  const bytes = log.memoryBetween(from, snapshot.index);
  return bytes <= backlog.limit ? bytes : 0;
}
