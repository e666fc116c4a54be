import type { Micros, NodeId } from '@hypersync/interface';
import { canServe } from './config.ts';
import { send, type QuorumNode } from './node.ts';

/**
 * Records whether a peer is reachable. Safety does not depend on this. It determines `ready` in the status, so that
 * clients can be routed to members that reach a quorum, and whether the end of an epoch waits for the peer.
 */
export function notePresence(node: QuorumNode, peer: NodeId, { isReachable }: { readonly isReachable: boolean }): void {
  if (node.present.has(peer) === isReachable || !node.peers.includes(peer)) return;
  if (isReachable) node.present.add(peer);
  else node.present.delete(peer);
  const hadQuorums = node.hasQuorums;
  node.hasQuorums = canServe(node.quorums, [node.self, ...node.present]);
  if (hadQuorums && !node.hasQuorums) node.helloAt = node.now + node.settings.retransmit;
}

/** Probes the unreachable peers at intervals, while this member has no quorum. */
export function probePeers(node: QuorumNode): void {
  if (node.now < helloDeadline(node)) return;
  node.helloAt = node.now + node.settings.retransmit;
  for (const peer of node.peers) if (!node.present.has(peer)) sendHello(node, peer, { asks: true });
}

/** Sends a liveness probe. With `asks`, the peer replies with a probe of its own. */
export function sendHello(node: QuorumNode, peer: NodeId, { asks }: { readonly asks: boolean }): void {
  send(node, peer, { type: 'hello', boot: node.boot, asks }, 'none');
}

/** Returns when to probe next. Open operations already contact every peer, so they make probes unnecessary. */
export function helloDeadline(node: QuorumNode): Micros {
  return node.hasQuorums || node.frozen !== null || node.operations.size > 0 ? Infinity : node.helloAt;
}
