/** @file Leadership transfer. See `Handover`. */
import type { Input, NodeId, Ticket } from '@hypersync/interface';
import { sameBallot, type Ballot } from './ballot.ts';
import { decisionsOf } from './delivery.ts';
import { isCandidate, takeOver } from './election.ts';
import { send, type PaxosNode } from './node.ts';
import { leaderOf } from './proposals.ts';

export function onTransfer(node: PaxosNode, { ticket, to }: Extract<Input<'total-order'>, { t: 'transfer' }>): void {
  node.fx.open(ticket);
  if (node.leading === null) return node.fx.reject(ticket, 'not-leader', leaderOf(node));
  if (node.handover !== null) return node.fx.reject(ticket, 'overloaded', node.self);
  if (to === node.self) return commit(node, ticket);
  if (to !== null && !node.peers.includes(to)) return node.fx.reject(ticket, 'invalid');
  node.handover = { ticket, to, deadline: node.now + node.settings.electionTimeout, attempts: 0 };
  askSuccessor(node);
  // The successor gets a whole interval before the next one is asked.
  node.tickAt = node.now + node.settings.heartbeatInterval;
}

/** Asks the successor to take over. Each attempt tries the next acceptor, starting with the longest log. */
export function askSuccessor(node: PaxosNode): void {
  const { handover, leading } = node;
  if (handover === null || leading === null) return;
  const candidates = [...leading.acceptors]
    .filter(([peer, { mode }]) => mode === 'accept' && (handover.to === null || handover.to === peer))
    .sort(([, a], [, b]) => b.acked - a.acked);
  if (candidates.length === 0) return;
  const [successor] = candidates[handover.attempts % candidates.length]!;
  node.handover = { ...handover, attempts: handover.attempts + 1 };
  send(node, successor, { type: 'take-over', ballot: leading.ballot }, 'none');
}

/**
 * Handles the leader's request to take over. The request counts only while its ballot is the promised ballot, so a
 * duplicate has no effect.
 */
export function onTakeOver(node: PaxosNode, from: NodeId, ballot: Ballot): void {
  if (ballot.pid === from && sameBallot(ballot, node.promise) && isCandidate(node.election)) takeOver(node, ballot);
}

/**
 * Resolves the request once a write quorum has accepted the successor's log. Until then, the successor may need this
 * node's promise or entries.
 */
export function completeHandover(node: PaxosNode): void {
  const { handover, leading, opened } = node;
  if (handover === null) return;
  if (leading === null && opened !== null && opened.ballot.pid !== node.self && sameBallot(opened.ballot, node.promise))
    commit(node, handover.ticket);
  else if (node.now >= handover.deadline) node.fx.resolve(handover.ticket, { kind: 'unknown' });
  else return;
  node.handover = null;
}

function commit(node: PaxosNode, ticket: Ticket): void {
  const position = { class: 'total-order', epoch: node.epoch, index: decisionsOf(node) } as const;
  node.fx.resolve(ticket, { kind: 'committed', position });
}
