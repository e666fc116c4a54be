import type { SignedBatch } from '@hypersync/consensus-kit';
import { runHeartbeat } from '@hypersync/consensus-kit/heartbeat';
import type { Micros, NodeId } from '@hypersync/interface';
import { mayPropose } from './normal-case.ts';
import { IN_FLIGHT, stopTimer } from './request-timers.ts';
import type { State } from './state.ts';
import { sendStatus } from './recovery/status.ts';
import { isStalled, preVoteDeadline, runPreVote } from './views/pre-vote.ts';
import { requestCertificates } from './views/proving.ts';
import { encodeMessage } from './wire/messages.ts';

/**
 * Runs the view-change, retransmission and heartbeat timers. A replica asks for a view change if a request times out or
 * the primary is too slow. Each origin has one timer, which restarts whenever one of its requests is executed. So the
 * primary cannot starve an origin, and an origin that floods it delays only itself.
 */
export function runTimers(s: State): void {
  noteWaiting(s);
  runPreVote(s);
  // A replica that changes views, complains or lags keeps retransmitting, even if no request is pending.
  const needsPeers = !s.active || s.complaint !== null || s.executed < s.slots.low;
  if (!needsPeers && s.requestTimers.size === 0) s.resendAt = null;
  else if (s.resendAt === null) s.resendAt = s.now + retransmitTime(s);
  else if (s.now >= s.resendAt) {
    const due = needsPeers ? s.now : Math.min(...s.requestTimers.values()) + retransmitTime(s);
    if (due <= s.now) resend(s);
    else {
      // Requests are being executed, so only forward those that the primary may have missed.
      s.resendAt = due;
      forward(s, s.pool.origins.length);
    }
  }
  runHeartbeat(s, sendStatus);
}

/**
 * Returns the retransmission timeout. It grows with the typical latency, because early retransmissions only add load.
 */
function retransmitTime(s: State): Micros {
  const { retransmitMs, viewChangeTimeoutMs } = s.setup.config;
  const adaptive = Math.min(4 * s.primaryMonitor.typical, (viewChangeTimeoutMs * 1000) / 2);
  return Math.max(retransmitMs * 1000, adaptive);
}

function noteWaiting(s: State): void {
  const waiting = new Set<NodeId>(s.pool.origins);
  if (s.active && s.assigned > s.executed) waiting.add(IN_FLIGHT);
  for (const origin of waiting) if (!s.requestTimers.has(origin)) s.requestTimers.set(origin, s.now);
  for (const origin of s.requestTimers.keys()) if (!waiting.has(origin)) stopTimer(s, origin);
}

/** Retransmits our STATUS and pending requests. */
function resend(s: State): void {
  s.resendAt = s.now + retransmitTime(s);
  sendStatus(s);
  requestCertificates(s);
  forward(s, s.setup.config.maxBatch);
}

/**
 * Forwards up to `count` overdue requests to the primary, each origin's oldest first. During a view change, it sends
 * only our own, to all replicas, because they may be in a view that we have not entered. After a timeout, it
 * sends every origin's to all replicas, even if they are in a batch, so that the others time out too.
 */
function forward(s: State, count: number): void {
  const { self, config } = s.setup;
  const isTimedOut = s.active && isStalled(s);
  const to = s.active && !isTimedOut ? s.primaryOf(s.view) : 'all';
  if (to === self) return;
  const due = s.now - retransmitTime(s);
  // Rotate the starting origin, so that one with large requests cannot block the others forever.
  const start = Math.floor(s.now / retransmitTime(s));
  const bundles = s.pool
    .select({ bytes: config.maxBatchBytes, count }, isTimedOut ? new Set() : s.inFlight, start)
    .filter((bundle) => (s.active || bundle.origin === self) && waitingSince(s, bundle) <= due);
  if (bundles.length === 0) return;
  if (s.active) for (const { origin } of bundles) s.forwardedAt.set(origin, s.forwardedAt.get(origin) ?? s.now);
  s.fx.send(to, encodeMessage({ t: 'REQUEST', bundles }, s.setup.shape), { lane: 'bulk' });
}

/**
 * Returns the earlier of a request's arrival and the start of its origin's timer. Otherwise an origin that keeps
 * sending new requests with lower numbers could prevent any of them from being forwarded.
 */
function waitingSince(s: State, bundle: SignedBatch): Micros {
  return Math.min(s.primaryMonitor.arrivalOf(bundle), s.requestTimers.get(bundle.origin) ?? s.now);
}

/** Returns the earliest time at which `runTimers` or `propose` has work to do. */
export function nextTimerDeadline(s: State): Micros {
  const times = [s.heartbeatAt];
  if (s.resendAt !== null) times.push(s.resendAt);
  const preVoteAt = preVoteDeadline(s);
  if (preVoteAt !== null) times.push(preVoteAt);
  if (s.heldUntil !== null && mayPropose(s)) times.push(s.heldUntil);
  return Math.min(...times);
}
