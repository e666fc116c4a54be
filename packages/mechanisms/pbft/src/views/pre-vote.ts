/**
 * @file Decides when a replica leaves its view. A VIEW-CHANGE cannot be withdrawn, so a replica that sent one alone
 * could not vote until the others follow. As in Raft's pre-vote, it therefore first asks them: it sets a flag in its
 * STATUS, which is called a complaint, and keeps voting until over 1/3 of the weight wants to leave. If it only
 * finds the primary unreachable, it waits for over 2/3.
 */
import type { Micros, NodeId } from '@hypersync/interface';
import type { ComplaintReason, State } from '../state.ts';
import { encodeMessage, type StatusReport } from '../wire/messages.ts';
import { startViewChange, viewTimeout } from './view-change-handlers.ts';
import type { ViewChange } from './view-change.ts';

/** Number of timeouts after which latency samples are discarded if too few replicas find the primary slow. */
const SLOW_COMPLAINT_TIMEOUTS = 8;
/** A peer's complaint lasts for this many intervals of `retransmitMs`, or for one timeout if that is longer. */
const COMPLAINT_RETRANSMISSIONS = 2;

/** Raises or withdraws this replica's complaint, and starts a view change if enough replicas share it. */
export function runPreVote(s: State): void {
  if (s.maySign && s.active) trackStragglers(s);
  if (s.complaint?.reason === 'slow' && s.now >= s.complaint.since + SLOW_COMPLAINT_TIMEOUTS * baseTimeout(s))
    s.primaryMonitor.discardSamples(s.now);
  const reason = s.maySign ? reasonToLeave(s) : null;
  if (reason !== null && hasSupport(s, reason)) return leave(s, reason);
  if (reason === (s.complaint?.reason ?? null)) return;
  s.complaint = reason === null ? null : { reason, since: s.now };
  if (reason !== null && reason !== 'unreachable') s.complainedInView = s.view;
  s.heartbeatAt = s.now;
}

/** Records or clears a peer's complaint. It expires unless repeated, because its withdrawal may be lost. */
export function recordComplaint(s: State, from: NodeId, { view, complains }: StatusReport): void {
  if (!complains) return void s.peerComplaints.delete(from);
  const lifetime = Math.max(baseTimeout(s), COMPLAINT_RETRANSMISSIONS * s.setup.config.retransmitMs * 1000);
  s.peerComplaints.set(from, { view, expiresAt: s.now + lifetime });
}

/** Returns whether a request has timed out in the current view and is still not executed. */
export function isStalled(s: State): boolean {
  return s.complaint?.reason === 'timeout' && s.pool.size > 0;
}

/** Returns the next time at which a reason to leave the view arises without any input, or null. */
export function preVoteDeadline(s: State): Micros | null {
  if (!s.maySign) return null;
  const timeout = timeoutAt(s) ?? Infinity;
  const isPending = s.complaint === null || timeout > s.now;
  const earliest = Math.min(isPending ? timeout : Infinity, s.stragglers.nextDeadline(s.now));
  return earliest === Infinity ? null : earliest;
}

function reasonToLeave(s: State): ComplaintReason | null {
  if (s.now >= (timeoutAt(s) ?? Infinity)) return 'timeout';
  if (s.active && s.executed >= s.slots.low && s.primaryMonitor.isTooSlow) return 'slow';
  const waiting = laterChanges(s).filter(({ view }) => view === s.view + 1);
  // A replica may have left because of a complaint that we have since withdrawn, so we follow it at once.
  const follows = waiting.some(({ sender }) => s.complainedInView === s.view || s.stragglers.isDue(s.now, sender));
  if (follows) return 'straggler';
  // A view that has not started is skipped only once a quorum has left the one before.
  const awaitsPrimary = s.active || s.viewDeadline !== null;
  return awaitsPrimary && s.unreachable.has(s.primaryOf(s.view)) ? 'unreachable' : null;
}

/**
 * Returns whether enough replicas want to leave the view. A lost connection is acted on without any wait, so it takes a
 * quorum. Otherwise a Byzantine replica could end a healthy primary's view whenever one backup reconnects.
 */
function hasSupport(s: State, reason: ComplaintReason): boolean {
  const { table } = s.setup;
  const members = wantingToLeave(s);
  return reason === 'unreachable' ? table.hasByzantineQuorum(members) : table.hasOneThird(members);
}

/**
 * Returns when the oldest request or the awaited NEW-VIEW times out, or null if there is none. A quarantined primary
 * gets a quarter of the timeout. Requests do not time out while this replica is behind a stable checkpoint.
 */
function timeoutAt(s: State): Micros | null {
  if (!s.active) return s.viewDeadline;
  if (s.requestTimers.size === 0 || s.executed < s.slots.low) return null;
  const quarantined = s.guard.standingOf(s.now, s.primaryOf(s.view)) === 'quarantined';
  const timeout = viewTimeout(s) / (quarantined ? 4 : 1);
  return Math.min(...s.requestTimers.values()) + Math.floor(timeout);
}

/** Returns this replica, the peers that complain about its view, and those that have already left it. */
function wantingToLeave(s: State): Set<NodeId> {
  const members = new Set([s.setup.self, ...laterChanges(s).map(({ sender }) => sender)]);
  for (const [peer, { view, expiresAt }] of s.peerComplaints) {
    if (view === s.view && s.now < expiresAt) members.add(peer);
  }
  return members;
}

/** Only an overdue or slow primary counts as a failed view, which doubles the timeout. */
function leave(s: State, reason: ComplaintReason): void {
  if (reason === 'timeout' && s.active) s.guard.suspect(s.now, s.primaryOf(s.view), 'silence');
  startViewChange(s, s.view + 1, reason === 'timeout' || reason === 'slow' ? 'failure' : 'handover');
}

/** Relays a straggler's VIEW-CHANGE, so that a faulty one cannot use up each replica's allowance separately. */
function trackStragglers(s: State): void {
  for (const change of laterChanges(s)) {
    s.stragglers.observe(s.now, change.sender);
    if (s.stragglers.confirm(s.now, change.sender))
      s.fx.send('all', encodeMessage({ t: 'VIEW-CHANGE', change }, s.setup.shape));
  }
}

function laterChanges(s: State): ViewChange[] {
  return [...s.changes.values()].filter(({ view }) => view > s.view);
}

function baseTimeout(s: State): Micros {
  return s.setup.config.viewChangeTimeoutMs * 1000;
}
