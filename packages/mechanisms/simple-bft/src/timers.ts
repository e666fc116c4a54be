import type { Micros, NodeId } from '@hypersync/interface';
import { encodeMessage } from './messages.ts';
import { blockLimits, mayPropose, propose, sendProposal } from './proposing.ts';
import type { State } from './state.ts';
import { resendVotes, skip } from './voting.ts';

/** The iteration timeout doubles at most this many times. */
const MAX_DOUBLINGS = 5;

/**
 * Runs the iteration's timers. An idle replica sends only heartbeats. The timers start when there is an undecided
 * bundle or a vote in this iteration:
 *
 * 1. Immediately, a leader with new bundles proposes them.
 * 2. After Delta, every replica forwards its pending bundles to the leader. Otherwise a faulty origin could send a
 *    bundle to a few replicas and make only those time out. A leader without new bundles proposes an empty block, which
 *    finalizes its parent.
 * 3. After another 3 Delta (the paper's timer T_h), the replica votes for the dummy block. It does so at once if the
 *    leader is unreachable. Only a quorum of such votes skips the leader.
 */
export function runTimers(s: State): void {
  noteWork(s);
  if (s.workSince === null) return;
  if (mayPropose(s)) propose(s, s.now >= graceEnd(s) || cannotFinalizeParent(s));
  if (!s.forwarded && s.now >= graceEnd(s)) forwardToLeader(s);
  if (s.now >= timeoutAt(s) || s.unreachable.has(s.leaderOf(s.iteration))) skip(s);
  if (s.resendAt === null) s.resendAt = s.now + 2 * s.setup.delta;
  else if (s.now >= s.resendAt) resend(s);
}

function noteWork(s: State): void {
  const busy = s.ledger.sealed === null && !s.broken && (s.pool.size > 0 || s.votes.hasVotes(s.iteration));
  if (!busy) {
    s.workSince = null;
    s.resendAt = null;
  } else s.workSince ??= s.now;
}

/** Whether we voted to skip the parent's height, so that it may take a child to finalize the parent. */
function cannotFinalizeParent(s: State): boolean {
  const parent = s.chain.parentFor(s.iteration);
  return parent !== null && s.ballots.at(parent.height).dummy;
}

function graceEnd(s: State): Micros {
  return s.workSince! + s.setup.delta;
}

/**
 * Returns the iteration timeout. The paper uses 3 Delta. In case Delta is too small, it doubles for every two leader
 * rotations without a finalized block.
 */
export function iterationTimeout(s: State): Micros {
  const open = s.iteration - 1 - s.chain.tip.height;
  const doublings = Math.min(MAX_DOUBLINGS, Math.floor(open / (2 * s.setup.table.size)));
  return 3 * s.setup.delta * 2 ** doublings;
}

function timeoutAt(s: State): Micros {
  return graceEnd(s) + iterationTimeout(s);
}

function forwardToLeader(s: State): void {
  s.forwarded = true;
  const leader = s.leaderOf(s.iteration);
  const parent = s.chain.parentFor(s.iteration);
  if (leader === s.setup.self || s.proposals.has(s.iteration) || parent === null) return;
  const bundles = s.pool.select(blockLimits(s), s.chain.bundlesBelow(parent), s.iteration);
  if (bundles.length > 0) s.fx.send(leader, encodeMessage({ t: 'bundles', bundles }, s.setup.table), { lane: 'bulk' });
}

/** Retransmits our votes and status. A leader also resends its proposal to the members that voted for no block. */
function resend(s: State): void {
  s.resendAt = s.now + 2 * s.setup.delta;
  resendVotes(s);
  const own = s.proposals.get(s.iteration);
  if (own !== undefined && s.ballots.at(s.iteration).proposed === own.block.key) {
    const latestWrite = [...s.pendingStatements.values()].reduce((latest, { token }) => Math.max(latest, token), 0);
    for (const id of s.setup.table.ids)
      if (!s.votes.hasCast(id, s.iteration, 'notarize')) sendProposal(s, own, latestWrite, id);
  }
  sendStatus(s);
}

/** Tells one peer, or all of them, how far this replica is. A broadcast postpones the next heartbeat. */
export function sendStatus(s: State, to: NodeId = 'all'): void {
  const { tip, completeHeight: complete } = s.chain;
  const status = { t: 'status', iteration: s.iteration, finalized: tip.height, complete } as const;
  s.fx.send(to, encodeMessage(status, s.setup.table));
  if (to === 'all') s.heartbeatAt = s.now + s.setup.config.heartbeatMs * 1000;
}

/** Returns the earliest time at which `runTimers` has work to do, or null if the replica is idle. */
export function nextTimerDeadline(s: State): Micros | null {
  if (s.workSince === null) return null;
  const times = [s.resendAt ?? s.now];
  if (!s.forwarded || (mayPropose(s) && s.now < graceEnd(s))) times.push(graceEnd(s));
  const { dummy, finalized } = s.ballots.at(s.iteration);
  if (!dummy && finalized === '') times.push(timeoutAt(s));
  return Math.min(...times);
}
