/** @file The end of the prepare phase: the leader adopts a log and synchronizes the acceptors with it. */
import type { NodeId } from '@hypersync/interface';
import { sameBallot } from './ballot.ts';
import { sizeOfEntry } from './entry.ts';
import { trackEntry } from './leader-log.ts';
import type { PromiseMessage } from './messages.ts';
import type { AcceptorProgress, LeaderState } from './node-types.ts';
import { assertPromised, decide, send, type PaxosNode } from './node.ts';
import { submitQueued } from './proposals.ts';
import { resendReads } from './reads.ts';

/** Accepts the complete initial log in this ballot and starts synchronizing every acceptor that has promised. */
export function adopt(node: PaxosNode, leading: LeaderState): void {
  assertPromised(node, leading.ballot);
  node.accepted = leading.ballot;
  node.acceptorDirty = true;
  leading.phase = 'accept';
  for (const { decided } of leading.promises.values()) decide(node, Math.min(decided, node.log.length));
  for (let index = node.delivered + 1; index <= node.log.length; index++) {
    const entry = node.log.at(index);
    if (entry === undefined) continue;
    trackEntry(leading, entry);
    if (index > node.decided) leading.undecidedBytes += sizeOfEntry(entry);
  }
  if (node.sealedAt > 0) leading.stopInLog = true;
  for (const [peer, promise] of leading.promises) startSync(node, peer, leading.acceptors.get(peer)!, promise);
  submitQueued(node);
  resendReads(node);
}

/**
 * Starts synchronizing an acceptor from the index up to which its log is known to match. A log accepted in this
 * ballot matches to its end. A log accepted in the same ballot as the adopted log matches as far as both reach. Any
 * other log matches only up to its decided index.
 */
export function startSync(node: PaxosNode, peer: NodeId, progress: AcceptorProgress, promise: PromiseMessage): void {
  const { ballot, adopted } = node.leading!;
  let from = Math.min(promise.decided, node.log.length);
  if (sameBallot(promise.accepted, ballot)) from = promise.length;
  else if (sameBallot(promise.accepted, adopted.from)) from = Math.min(promise.length, adopted.length);
  progress.mode = 'sync';
  progress.sync = { from, to: node.log.length };
  sendSync(node, peer, progress, 'first');
}

/**
 * Sends AcceptSync. The first one carries as many entries as fit, usually all of them. The acceptor fetches the rest.
 */
export function sendSync(node: PaxosNode, peer: NodeId, { sync }: AcceptorProgress, attempt: 'first' | 'repeat'): void {
  const { from, to } = sync!;
  const { ballot } = node.leading!;
  const entries =
    attempt === 'first' && from >= node.log.base ? node.log.slice(from, to, node.settings.maxAcceptBytes) : [];
  send(node, peer, { type: 'sync', ballot, from, to, entries }, 'acceptor', 'bulk');
}
