/** @file Leadership transfer (thesis 3.10). */
import type { Input, NodeId, Ticket } from '@hypersync/interface';
import { hasId, isVoter } from './configuration.ts';
import { becomeFollower, startElection } from './election.ts';
import type { Message } from './messages.ts';
import { send, type RaftNode } from './node.ts';
import { submitQueued } from './proposals.ts';
import { releaseEntries } from './replication.ts';

export function onTransfer(node: RaftNode, input: Extract<Input<'total-order'>, { t: 'transfer' }>): void {
  const { ticket } = input;
  node.fx.open(ticket);
  if (node.role !== 'leader') return node.fx.reject(ticket, 'not-leader', node.leader);
  if (node.transfer !== null || node.handOver !== null) return node.fx.reject(ticket, 'overloaded', node.self);
  const to = input.to ?? successor(node);
  if (to === node.self) return node.fx.resolve(ticket, { kind: 'committed', position: currentPosition(node) });
  if (to === null || !hasId(node.log.configuration.voters, to)) return node.fx.reject(ticket, 'invalid');
  beginTransfer(node, to, ticket);
}

/** Starts a transfer to `to`. `ticket` is null if the leader hands over because it has left the configuration. */
export function beginTransfer(node: RaftNode, to: NodeId, ticket: Ticket | null): void {
  node.transfer = { ticket, to, deadline: node.now + node.settings.electionTimeout, told: false };
  releaseEntries(node);
}

/** Returns the other voter with the highest match index, or null if there is none. */
export function successor(node: RaftNode): NodeId | null {
  let best: NodeId | null = null;
  for (const { id } of node.log.configuration.voters) {
    const match = node.progress.get(id)?.match ?? -1;
    if (match >= 0 && (best === null || match > node.progress.get(best)!.match)) best = id;
  }
  return best;
}

/** Sends TimeoutNow once the target has the whole log, or aborts the transfer at its deadline. */
export function advanceTransfer(node: RaftNode): void {
  const { transfer } = node;
  if (transfer === null) return;
  const p = node.progress.get(transfer.to);
  if (node.now >= transfer.deadline || p === undefined) {
    node.transfer = null;
    if (transfer.ticket !== null) node.fx.reject(transfer.ticket, 'no-quorum', node.self);
    if (isVoter(node.log.configuration, node.self)) submitQueued(node);
    else becomeFollower(node, node.term, null);
    return;
  }
  if (transfer.told || p.match < node.log.lastIndex) return;
  transfer.told = true;
  // If an entry of this term is committed, all earlier leases have expired, so releasing ours leaves none.
  if (node.log.termAt(node.commit) === node.term) node.released = node.log.lastIndex;
  send(node, transfer.to, { type: 'timeout-now', term: node.term, released: node.released }, 'hard');
}

/** Starts an election immediately. It skips the pre-vote and leader stickiness, because the leader requested it. */
export function onTimeoutNow(node: RaftNode, m: Extract<Message, { type: 'timeout-now' }>): void {
  if (node.role === 'leader' || !hasId(node.log.configuration.voters, node.self)) return;
  startElection(node, { released: m.released });
}

/** Resolves the transfer request of a former leader, once a new leader is known or the deadline has passed. */
export function completeHandOver(node: RaftNode): void {
  const { handOver } = node;
  if (handOver === null) return;
  if (node.leader !== null) node.fx.resolve(handOver.ticket, { kind: 'committed', position: currentPosition(node) });
  else if (node.now >= handOver.deadline) node.fx.resolve(handOver.ticket, { kind: 'unknown' });
  else return;
  node.handOver = null;
}

function currentPosition(node: RaftNode) {
  return { class: 'total-order', epoch: node.epoch, index: node.decisions } as const;
}
