import { decodeStopSign, sizeOfEntry, type Entry } from './entry.ts';
import { onConfigurationCommitted } from './membership.ts';
import type { RaftNode } from './node.ts';
import { markCommitWaiters } from './replication.ts';
import { rejectSealed, requeueSuperseded, resolveCommitted } from './proposals.ts';

const NOTHING = new Uint8Array(0);

/** Delivers a newly received snapshot, if any, and then each committed entry once, in order. */
export function deliver(node: RaftNode): void {
  if (node.installWanted) {
    node.fx.install({ index: node.snapshot.decision, state: node.snapshotState });
    node.installWanted = false;
  }
  while (node.delivered < node.commit) {
    const before = node.log.termAt(node.delivered)!;
    const entry = node.log.at(node.delivered + 1)!;
    node.delivered++;
    if (node.role === 'leader') {
      node.uncommittedBytes -= sizeOfEntry(entry);
      markCommitWaiters(node, entry, node.delivered);
    }
    if (entry.kind === 'append') decide(node, entry);
    if (entry.kind === 'config') onConfigurationCommitted(node, entry);
    if (entry.kind === 'stop' && node.sealedAt === 0) seal(node, entry);
    if (entry.term > before) requeueSuperseded(node, entry.term);
  }
}

/** Turns an entry into a decision. A client retry is deduplicated and resolves to the original's index (thesis 6.3). */
function decide(node: RaftNode, entry: Entry): void {
  const { proposer, session, sequence, value } = entry;
  const earlier = node.sessions.find(session, sequence, node.decisions);
  if (earlier > 0) {
    resolveCommitted(node, entry, earlier);
    return;
  }
  const index = ++node.decisions;
  node.decidedAt.push(node.delivered);
  node.sessions.remember(session, sequence, index);
  resolveCommitted(node, entry, index);
  if (index <= node.applied) return;
  const position = { class: 'total-order', epoch: node.epoch, index } as const;
  node.fx.deliver({ position, proposer, session, sequence, key: '', value, certificate: NOTHING });
}

/** Ends the epoch at a committed stop sign. No leader appends a value after one, so no decision can follow. */
function seal(node: RaftNode, entry: Entry): void {
  node.sealedAt = node.delivered;
  resolveCommitted(node, entry, node.decisions);
  rejectSealed(node);
  const sign = decodeStopSign(entry.value)!;
  const position = { class: 'total-order', epoch: node.epoch, index: node.decisions } as const;
  node.fx.seal({ sign, position, state: NOTHING });
}
