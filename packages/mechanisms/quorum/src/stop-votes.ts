import { compareBytes } from '@hypersync/consensus-kit';
import type { Micros, NodeId, StopSign } from '@hypersync/interface';
import { send, type QuorumNode } from './node.ts';

/** Factor by which end-of-epoch retransmissions slow down when no request is waiting for them. */
export const IDLE_BACKOFF = 10;

/**
 * Records that `from`, which may be this member, votes to end the epoch with `sign`. Returns the stop sign to freeze
 * with, or null if it has too few votes.
 *
 * With `faultyStores` = f, this is Bracha's reliable broadcast (1987). A member echoes a sign that has f + 1 votes,
 * because one of them is correct. It freezes at 2f + 1, because every correct member then sees f + 1. So all correct
 * members freeze or none does, and until then they keep serving. With f = 0, one vote is enough.
 */
export function recordStopVote(node: QuorumNode, from: NodeId, sign: StopSign): StopSign | null {
  const before = node.claims.get(node.self);
  // Share one object per distinct sign, because signs can be large and every member sends one.
  const heard = node.claims.values().find((claim) => compareSigns(claim, sign) === 0) ?? sign;
  node.claims.set(from, heard);
  const own = node.claims.get(node.self);
  const { faultyStores } = node.settings;
  const isShared = (claim: StopSign): boolean => countVotes(node, claim) > faultyStores;
  const isWanted = own === undefined || !isShared(own) || compareSigns(heard, own) < 0;
  const next = isWanted && isShared(heard) ? heard : own;
  if (next === undefined) return null;
  if (next !== before) {
    node.claims.set(node.self, next);
    node.claimDirty = true;
    node.claimAt = node.now;
  }
  return countVotes(node, next) > 2 * faultyStores ? next : null;
}

/** Counts the votes for a sign. Weights are ignored, because `faultyStores` counts members. */
function countVotes({ claims }: QuorumNode, sign: StopSign): number {
  return [...claims.values()].filter((claim) => claim === sign).length;
}

/** Orders stop signs by epoch, then by metadata, so that concurrent stops resolve to the same sign everywhere. */
export function compareSigns(a: StopSign, b: StopSign): number {
  return a.nextEpoch - b.nextEpoch || compareBytes(a.metadata, b.metadata);
}

/** Whether this member has voted to end the epoch and is waiting for more votes. */
export function isWaiting({ claims, self, frozen }: QuorumNode): boolean {
  return frozen === null && claims.has(self);
}

/** Retransmits this member's vote while it waits for more. */
export function driveStopVote(node: QuorumNode): void {
  if (node.now < stopVoteDeadline(node)) return;
  rejectExpiredStops(node);
  const sign = node.claims.get(node.self)!;
  node.awake.clear();
  node.claimAt = node.now + IDLE_BACKOFF * node.settings.retransmit;
  const gate = node.claimDirty ? 'step' : Math.max(node.claimToken, node.bootToken);
  send(node, 'all', { type: 'frontier', boot: node.boot, sign, after: null }, gate);
}

/** Rejects timed-out stops, with a hint naming a live member that has not voted. This member's vote stands. */
function rejectExpiredStops(node: QuorumNode): void {
  const late = node.stops.filter(({ deadline }) => deadline <= node.now);
  if (late.length === 0) return;
  const hint = node.peers.find((peer) => node.awake.has(peer) && !node.claims.has(peer)) ?? null;
  for (const { ticket } of late) node.fx.reject(ticket, 'no-quorum', hint);
  node.stops = node.stops.filter((stop) => !late.includes(stop));
}

export function stopVoteDeadline(node: QuorumNode): Micros {
  return isWaiting(node) ? node.claimAt : Infinity;
}
