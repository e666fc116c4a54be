import type { NodeId } from '@hypersync/interface';
import type { Hint, Operation } from './node-types.ts';
import { registerOf, send, writeGate, type QuorumNode } from './node.ts';
import type { Register } from './register.ts';

/** Registers sent per round to a responsive member. A silent member gets one, as a probe. */
const BATCH = 64;

/**
 * Records a hint for the members that did not acknowledge the register. After a read without write-back, these are the
 * members that replied with an older register or already had a hint.
 */
export function leaveHint(node: QuorumNode, { id, key, sent, replies, stored }: Operation): void {
  const known = node.hints.get(key);
  const lacks = (peer: NodeId): boolean => sent || replies.has(peer) || known?.missing.has(peer) === true;
  const missing = new Set(node.peers.filter((peer) => !stored.has(peer) && lacks(peer)));
  if (known !== undefined) node.hintIds.delete(known.id);
  node.hints.delete(key);
  if (missing.size === 0 || node.hints.size >= node.settings.maxHints) return;
  if (node.hints.size === 0) node.repairAt = node.now + node.settings.repairInterval;
  node.hints.set(key, { id, missing });
  node.hintIds.set(id, key);
}

/** Handles a late acknowledgement of a completed operation, or the acknowledgement of a repair. */
export function onRepaired(node: QuorumNode, from: NodeId, id: number): void {
  const key = node.hintIds.get(id);
  const hint = key === undefined ? undefined : node.hints.get(key);
  if (key === undefined || hint === undefined) return;
  const missing = new Set(hint.missing);
  missing.delete(from);
  if (missing.size > 0) node.hints.set(key, { id, missing });
  else forget(node, key, hint);
}

function forget(node: QuorumNode, key: string, { id }: Hint): void {
  node.hints.delete(key);
  node.hintIds.delete(id);
}

/** Runs a repair round if one is due, sending the newest local register for each hint. */
export function repair(node: QuorumNode): void {
  if (node.hints.size === 0 || node.now < node.repairAt) return;
  node.repairAt = node.now + node.settings.repairInterval;
  const left = new Map(node.peers.map((peer) => [peer, node.heard.has(peer) ? BATCH : 1]));
  node.heard.clear();
  for (const [key, { id, missing }] of node.hints) {
    for (const peer of missing) {
      const more = left.get(peer) ?? 0;
      if (more === 0) continue;
      left.set(peer, more - 1);
      resend(node, peer, id, key, registerOf(node, key));
    }
  }
}

function resend(node: QuorumNode, peer: NodeId, id: number, key: string, register: Register): void {
  send(node, peer, { type: 'store', boot: node.boot, id, key, register }, writeGate(node), 'bulk');
}

/** Gives the hints new IDs, because the peers will ignore stores with the old ones. */
export function renumberHints(node: QuorumNode): void {
  node.hintIds.clear();
  for (const [key, { missing }] of node.hints) {
    const id = node.nextOperation++;
    node.hints.set(key, { id, missing });
    node.hintIds.set(id, key);
  }
}

/** Drops all hints at the end of the epoch. The sealed state brings all members up to date. */
export function forgetHints(node: QuorumNode): void {
  node.hints.clear();
  node.hintIds.clear();
}
