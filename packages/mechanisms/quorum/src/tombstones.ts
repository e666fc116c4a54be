/**
 * @file Frees the space of deleted keys. A member that holds tombstones takes all members through three steps:
 *
 * 1. `spread`: each stores the tombstones. Every operation that begins afterwards finds them, or something newer.
 * 2. `drain`: each finishes its open operations, moves its timestamps above the tombstones, and names its next one.
 * 3. `purge`: each drops the tombstones, and from then on ignores the stores of the operations before the named ones.
 *
 * An older value can then neither be read nor be written back. With `faultyStores`, a member could not trust the word
 * that a step is complete, so tombstones stay until the epoch ends.
 */
import type { Micros, NodeId } from '@hypersync/interface';
import type { Collect, CollectReply } from './messages.ts';
import { adopt, forget, gateOfAll, registerOf, send, type QuorumNode } from './node.ts';
import { sendHello } from './presence.ts';
import { compareRegisters, isEarlier, type OperationId } from './register.ts';
import { renumberHints } from './repair.ts';

const BATCH = 2048;

export function collectionDeadline(node: QuorumNode): Micros {
  const hasWork = node.collection !== null || node.tombstones.size > 0;
  return hasWork && node.frozen === null && node.settings.faultyStores === 0 ? node.collectAt : Infinity;
}

/** Starts a collection or resends its request when that is due, and moves on after each completed step. */
export function driveCollection(node: QuorumNode): void {
  if (node.frozen !== null) return;
  if (node.now >= collectionDeadline(node)) {
    if (node.collection === null) beginCollection(node);
    else transmit(node);
  }
  do finishDrains(node);
  while (finishStep(node));
}

function beginCollection(node: QuorumNode): void {
  const keys = node.tombstones.values().take(BATCH);
  const tombstones = [...keys].map((key) => ({ key, register: registerOf(node, key) }));
  beginStep(node, { step: 'spread', tombstones, fences: [] });
}

function beginStep(node: QuorumNode, step: Pick<Collect, 'step' | 'tombstones' | 'fences'>): void {
  const request = { ...step, type: 'collect', boot: node.boot, id: node.nextOperation++ } as const;
  node.collection = { request, replies: new Map() };
  onCollect(node, node.self, request);
  transmit(node);
}

/** A request leaves only when this member's own part in the earlier steps is durable. */
function transmit(node: QuorumNode): void {
  const { request, replies } = node.collection!;
  node.collectAt = node.now + node.settings.repairInterval;
  for (const peer of node.peers.filter((id) => !replies.has(id))) {
    if (node.present.has(peer)) send(node, peer, request, gateOfAll(node), 'bulk');
    else sendHello(node, peer, { asks: true });
  }
}

/** Moves on if every member has answered the current step. Returns whether it did. */
function finishStep(node: QuorumNode): boolean {
  if (node.collection === null || node.collection.replies.size <= node.peers.length) return false;
  const { request, replies } = node.collection;
  const { step, tombstones } = request;
  node.collection = null;
  if (step === 'spread') beginStep(node, { step: 'drain', tombstones, fences: [] });
  else if (step === 'drain') beginStep(node, { step: 'purge', tombstones, fences: [...replies] });
  else if (node.tombstones.size >= BATCH) beginCollection(node);
  return true;
}

/** Carries out this member's part in one step of a collection. */
export function onCollect(node: QuorumNode, from: NodeId, request: Collect): void {
  if (node.settings.faultyStores > 0) {
    node.dropped++;
    return;
  }
  switch (request.step) {
    case 'spread':
      for (const { key, register } of request.tombstones) adopt(node, key, register);
      return reply(node, from, request, node.nextOperation);
    case 'drain': {
      const pending = node.drains.get(from);
      if (pending === undefined || isEarlier(pending.request, request))
        node.drains.set(from, { request, next: node.nextOperation });
      return;
    }
    case 'purge':
      for (const [member, fence] of request.fences) raiseFence(node, member, fence);
      for (const { key, register } of request.tombstones)
        if (compareRegisters(registerOf(node, key), register) === 0) forget(node, key);
      return reply(node, from, request, node.nextOperation);
  }
}

function raiseFence(node: QuorumNode, member: NodeId, fence: OperationId): void {
  if (!node.peers.includes(member) || isEarlier(fence, node.fences.get(member))) return;
  node.fences.set(member, fence);
  node.fencesDirty = true;
}

function finishDrains(node: QuorumNode): void {
  for (const [collector, { request, next }] of node.drains) {
    const oldest = [node.operations, node.scans].map((open) => open.keys().next().value ?? next);
    if (oldest.some((id) => id < next)) continue;

    node.drains.delete(collector);
    for (const { key, register } of request.tombstones) {
      node.floor = Math.max(node.floor, register.tag.ts);
      // Otherwise a read that finds the key purged elsewhere would return the transferred value.
      if (node.inherited.delete(key)) node.disinherited.push(key);
    }
    node.ceiling = Math.max(node.ceiling, node.floor);
    node.ceilingDirty = true;
    renumberHints(node);
    reply(node, collector, request, next);
  }
}

function reply(node: QuorumNode, to: NodeId, { boot, id }: Collect, next: number): void {
  const message = { type: 'collect-reply', boot, id, next: { boot: node.boot, id: next } } as const;
  if (to === node.self) onCollectReply(node, to, message);
  else send(node, to, message, gateOfAll(node));
}

export function onCollectReply({ boot, collection }: QuorumNode, from: NodeId, m: CollectReply): void {
  if (m.boot === boot && m.id === collection?.request.id) collection.replies.set(from, m.next);
}
