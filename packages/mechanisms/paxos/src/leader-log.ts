/** @file The leader's bookkeeping: its own log entries and the progress of each acceptor. */
import { NO_SESSION_ID, type NodeId } from '@hypersync/interface';
import { sameBallot, type Ballot } from './ballot.ts';
import { operationKey, sizeOfEntry, type Entry, type OperationId } from './entry.ts';
import type { AcceptorProgress, LeaderState } from './node-types.ts';
import type { PaxosNode } from './node.ts';

/** Returns the replication state of acceptor `from`, or null unless this node leads `ballot`. */
export function progressOf(node: PaxosNode, from: NodeId, ballot: Ballot): AcceptorProgress | null {
  const { leading } = node;
  return leading !== null && sameBallot(leading.ballot, ballot) ? (leading.acceptors.get(from) ?? null) : null;
}

/** Phase 2a: appends one entry to the leader's log. */
export function appendOwn(node: PaxosNode, entry: Entry): void {
  const leading = node.leading!;
  node.log.append([entry]);
  leading.undecidedBytes += sizeOfEntry(entry);
  trackEntry(leading, entry);
}

/** Records that the leader's log holds this stop sign or client operation. */
export function trackEntry(leading: LeaderState, entry: Entry): void {
  if (entry.kind === 'stop') leading.stopInLog = true;
  if (entry.session !== NO_SESSION_ID) leading.undelivered.add(operationKey(entry));
}

/**
 * Returns whether the operation is among the leader's undelivered entries or the recent decisions that `sessions`
 * remembers, in which case a retry is not appended. Leaders only adopt whole logs and extend them, so delivery need not
 * check for retries again, and the log index equals the decision index.
 */
export function hasOperation(node: PaxosNode, leading: LeaderState, { session, sequence }: OperationId): boolean {
  if (session === NO_SESSION_ID) return false;
  return (
    leading.undelivered.has(operationKey({ session, sequence })) ||
    node.sessions.find(session, sequence, node.delivered) > 0
  );
}
