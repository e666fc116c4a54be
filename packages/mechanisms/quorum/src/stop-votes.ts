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
 *
 * Concurrent stop requests can name different signs. Unlike in Bracha's broadcast, a member may therefore change its
 * vote, so that the votes do not stay split, and its newest vote replaces its earlier one. A member moves only to a
 * sign that its own host requests or that has f + 1 votes, so Byzantine members cannot win with a sign of their own.
 * See `nextVote`.
 */
export function recordStopVote(node: QuorumNode, from: NodeId, sign: StopSign): StopSign | null {
  const previous = node.stopVotes.get(node.self);
  // Share one object per distinct sign, because signs can be large and every member sends one.
  const heard = node.stopVotes.values().find((vote) => compareSigns(vote, sign) === 0) ?? sign;
  node.stopVotes.set(from, heard);
  const next = nextVote(node, heard);
  if (next === undefined) return null;
  if (next !== previous) {
    node.stopVotes.set(node.self, next);
    node.stopVoteDirty = true;
    node.stopVoteAt = node.now;
  }
  return countVotes(node, next) > 2 * node.settings.faultyStores ? next : null;
}

/**
 * Returns the sign that this member votes for after it has counted a vote for `heard`. If both its own sign and
 * `heard` have a correct voter, the smaller sign wins.
 */
function nextVote(node: QuorumNode, heard: StopSign): StopSign | undefined {
  const own = node.stopVotes.get(node.self);
  const hasCorrectVoter = (sign: StopSign): boolean => countVotes(node, sign) > node.settings.faultyStores;
  if (!hasCorrectVoter(heard)) return own;
  return own === undefined || !hasCorrectVoter(own) || compareSigns(heard, own) < 0 ? heard : own;
}

/** Counts the votes for a sign. Weights are ignored, because `faultyStores` counts members. */
function countVotes({ stopVotes }: QuorumNode, sign: StopSign): number {
  return [...stopVotes.values()].filter((vote) => vote === sign).length;
}

/** Orders stop signs by epoch, then by metadata, so that concurrent stops resolve to the same sign everywhere. */
export function compareSigns(a: StopSign, b: StopSign): number {
  return a.nextEpoch - b.nextEpoch || compareBytes(a.metadata, b.metadata);
}

/** Whether this member has voted to end the epoch and is waiting for more votes. */
export function isWaiting({ stopVotes, self, frozen }: QuorumNode): boolean {
  return frozen === null && stopVotes.has(self);
}

/** Retransmits this member's vote while it waits for more. */
export function driveStopVote(node: QuorumNode): void {
  if (node.now < stopVoteDeadline(node)) return;
  rejectExpiredStops(node);
  const sign = node.stopVotes.get(node.self)!;
  node.awake.clear();
  node.stopVoteAt = node.now + IDLE_BACKOFF * node.settings.retransmit;
  const gate = node.stopVoteDirty ? 'step' : Math.max(node.stopVoteToken, node.bootToken);
  send(node, 'all', { type: 'frontier', boot: node.boot, sign, after: null }, gate);
}

/** Rejects timed-out stops, with a hint naming a live member that has not voted. This member's vote stands. */
function rejectExpiredStops(node: QuorumNode): void {
  const late = node.stops.filter(({ deadline }) => deadline <= node.now);
  if (late.length === 0) return;
  const hint = node.peers.find((peer) => node.awake.has(peer) && !node.stopVotes.has(peer)) ?? null;
  for (const { ticket } of late) node.fx.reject(ticket, 'no-quorum', hint);
  node.stops = node.stops.filter((stop) => !late.includes(stop));
}

export function stopVoteDeadline(node: QuorumNode): Micros {
  return isWaiting(node) ? node.stopVoteAt : Infinity;
}
