import { hashKey, invariant, type Signed } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import { becomeStable } from '../checkpointing.ts';
import { executeReady, hasBatch } from '../executing.ts';
import { sendGated } from '../sending.ts';
import type { State } from '../state.ts';
import { ACCOUNT, encodeMessage } from '../wire/messages.ts';
import { prepareStatements } from '../wire/prepare-certificate.ts';
import { encodeStatement, NO_SIGNATURE } from '../wire/statements.ts';
import { acceptNewViewSlots } from './new-view-slots.ts';
import { forgetCertificates, knownCertificates, requestCertificates } from './proving.ts';
import {
  chooseChanges,
  makeNewView,
  makeViewChange,
  planOf,
  viewChangeStatements,
  type NewView,
  type NewViewPlan,
  type ViewChange,
} from './view-change.ts';

/** Maximum number of times that consecutive failed views double the timeout. */
const MAX_DOUBLINGS = 6;

/** Returns the timeout for a pending request or an awaited NEW-VIEW. It doubles with each consecutive failed view. */
export function viewTimeout(s: State): Micros {
  return s.setup.config.viewChangeTimeoutMs * 1000 * 2 ** Math.min(s.attempts, MAX_DOUBLINGS);
}

/**
 * Starts a view change to `view`. From now on, only COMMITs and CHECKPOINTs of the old view are accepted. A handover
 * says nothing about message delays, so it does not double the timeout.
 */
export function startViewChange(s: State, view: number, cause: 'failure' | 'handover' = 'failure'): void {
  if (view <= s.view || !s.maySign) return;
  s.view = view;
  s.active = false;
  if (cause === 'failure') s.attempts++;
  s.viewDeadline = null;
  s.offered = null;
  s.chosen = [];
  forgetCertificates(s);
  s.awaiting.clear();
  s.inFlight.clear();
  s.flow.reset();
  s.primaryMonitor.leave();
  endPreVote(s);
  for (const slot of s.slots.all()) slot.leaveView(view);
  s.viewChanged = true;
  s.writes.push(s.setup.journal.view(view, false, s.attempts));
  announceChange(s);
}

/** Ends our complaint and the stragglers' waits, both of which belong to the view that is ending. */
function endPreVote(s: State): void {
  s.complaint = null;
  for (const { member, count } of s.stragglers.leaveView(s.now))
    s.writes.push(s.setup.journal.readmissions(member, count));
}

/** Sends a VIEW-CHANGE with everything prepared (P) and pre-prepared (Q) above the stable checkpoint. */
export function announceChange(s: State): void {
  const slots = s.slots.sorted();
  const change = makeViewChange({
    sender: s.setup.self,
    view: s.view,
    stable: s.stable,
    prepared: slots.flatMap((slot) => slot.preparedClaim ?? []),
    prePrepared: slots.flatMap((slot) => [...slot.prePreparedClaims.values()].sort((a, b) => a.view - b.view)),
  });
  s.outbox.push({ t: 'VIEW-CHANGE', change });
}

/**
 * Returns whether a peer's VIEW-CHANGE is new and for a view that has not started. Otherwise it is counted as dropped.
 */
export function isChangeWanted(s: State, change: ViewChange): boolean {
  if (change.sender === s.setup.self) return false;
  const known = s.changes.get(change.sender);
  const stale = change.view < s.view || (change.view === s.view && s.active);
  if (stale || (known !== undefined && !isNewer(change, known))) {
    s.drop('view', change.sender);
    return false;
  }
  return true;
}

/** A member may send two VIEW-CHANGEs for one view. The one with the higher stable checkpoint is then the newer. */
function isNewer(change: ViewChange, known: ViewChange): boolean {
  if (change.view !== known.view) return change.view > known.view;
  return change.stable.statement.number > known.stable.statement.number;
}

/** Handles a VIEW-CHANGE with verified signatures. */
export function onViewChange(s: State, change: ViewChange): void {
  if (change.stable.statement.number > s.slots.low) becomeStable(s, change.stable);
  recordChange(s, change);
}

/** Keeps a member's latest VIEW-CHANGE, and leaves the view or builds a NEW-VIEW if that is now due. */
export function recordChange(s: State, change: ViewChange): void {
  const known = s.changes.get(change.sender);
  if (known !== undefined && !isNewer(change, known)) return;
  s.changes.set(change.sender, change);
  followPrimary(s);
  joinOthers(s);
  considerNewView(s);
}

/**
 * Leaves the view once its primary has, because that primary will propose nothing more. The next view is always the
 * following one, whichever the primary asks for, so a Byzantine primary cannot choose its successor. Its VIEW-CHANGE is
 * relayed, so it cannot make only some backups leave either.
 */
function followPrimary(s: State): void {
  const change = s.changes.get(s.primaryOf(s.view));
  if (!s.active || !s.maySign || change === undefined || change.view <= s.view) return;
  s.fx.send('all', encodeMessage({ t: 'VIEW-CHANGE', change }, s.setup.shape));
  startViewChange(s, s.view + 1, 'handover');
}

/** Joins a view change once over 1/3 of the weight, and therefore an honest replica, wants a later view. */
function joinOthers(s: State): void {
  const later = [...s.changes.values()].filter(({ view, sender }) => view > s.view && sender !== s.setup.self);
  if (!s.setup.table.hasOneThird(later.map(({ sender }) => sender))) return;
  startViewChange(s, Math.min(...later.map(({ view }) => view)));
}

/**
 * Starts the NEW-VIEW timer once a quorum has left the old view, and builds the NEW-VIEW if this replica is the new
 * primary. A VIEW-CHANGE for a later view counts for the timer, because its sender's earlier one may have been lost,
 * but it cannot be part of the NEW-VIEW.
 */
export function considerNewView(s: State): void {
  if (s.active) return;
  const { table } = s.setup;
  const leaving = [...s.changes.values()].filter(({ view }) => view >= s.view);
  if (!table.hasByzantineQuorum(leaving.map(({ sender }) => sender))) return;
  s.viewDeadline ??= s.now + viewTimeout(s);
  const wanting = leaving.filter(({ view }) => view === s.view);
  if (!s.isPrimary || s.offered !== null || !s.maySign || !wanting.some(({ sender }) => sender === s.setup.self))
    return;
  const choice = chooseChanges(wanting, table, knownCertificates(s));
  if (choice === null) return requestCertificates(s);
  // Condition A3: the primary must have every chosen batch, because later views rely on it having pre-prepared them.
  s.chosen = choice.plan.digests.map(hashKey);
  if (!s.chosen.every((key) => hasBatch(s, key))) return;
  s.offered = makeNewView(s.view, choice.changes, NO_SIGNATURE, choice.plan.certificates);
  s.outbox.push({ t: 'NEW-VIEW', newView: s.offered });
}

/**
 * Enters the view of our signed NEW-VIEW. The message is sent only once durable, so a restart cannot produce a second
 * one.
 */
export function enterOffered(s: State, newView: NewView): void {
  if (s.active || s.view !== newView.view || s.offered === null) return;
  const plan = planOf(newView, s.setup.shape);
  if (plan === null) return;
  enterView(s, newView, plan);
  s.mustBroadcastNewView = true;
}

/** Returns whether a NEW-VIEW is for a view that this replica has not entered. Otherwise it is counted as dropped. */
export function isNewViewWanted(s: State, { view }: NewView): boolean {
  if (view > s.view || (view === s.view && !s.active)) return true;
  s.drop('view', s.primaryOf(view));
  return false;
}

/** Returns the signed statements in a NEW-VIEW: the primary's own, and those of its VIEW-CHANGEs and certificates. */
export function newViewStatements(s: State, { view, digest, signature, changes, certificates }: NewView): Signed[] {
  const own = { signer: s.primaryOf(view), payload: encodeStatement({ t: 'NEW-VIEW', view, digest }), signature };
  return [own, ...changes.flatMap(viewChangeStatements), ...certificates.flatMap(prepareStatements)];
}

/** Handles a NEW-VIEW with verified signatures, recomputing the view's initial state from its VIEW-CHANGEs. */
export function onNewView(s: State, newView: NewView): void {
  if (newView.view < s.view || (newView.view === s.view && s.active)) return;
  const plan = planOf(newView, s.setup.shape);
  if (plan === null) return s.guard.suspect(s.now, s.primaryOf(newView.view), 'malformed');
  enterView(s, newView, plan);
}

function enterView(s: State, newView: NewView, plan: NewViewPlan): void {
  const isAhead = newView.view > s.view || (newView.view === s.view && !s.active);
  invariant(isAhead, 'views are entered once and in order', { from: s.view, to: newView.view });
  const start = plan.stable.statement.number;
  s.view = newView.view;
  s.active = true;
  s.newView = newView;
  s.newViews = [...s.newViews, newView].slice(-ACCOUNT.newViews);
  s.offered = null;
  s.chosen = [];
  forgetCertificates(s);
  s.viewDeadline = null;
  s.awaiting.clear();
  s.inFlight.clear();
  if (start > s.slots.low) becomeStable(s, plan.stable);
  for (const slot of s.slots.all()) slot.leaveView(s.view);
  s.viewStart = startOf(s.view, plan);
  s.newViewHigh = start + plan.digests.length;
  s.assigned = Math.max(s.newViewHigh, s.slots.low, s.executed);
  s.viewChanged = true;
  s.writes.push(s.setup.journal.view(s.view, true, s.attempts), s.setup.journal.newView(newView));
  acceptNewViewSlots(s);
  for (const origin of s.requestTimers.keys()) s.requestTimers.set(origin, s.now);
  s.forwardedAt.clear();
  for (const [sender, change] of s.changes) if (change.view <= s.view) s.changes.delete(sender);
  s.primaryMonitor.enter(s.now);
  endPreVote(s);
  s.resendAt = null;
  // PRE-PREPAREs that arrived while the NEW-VIEW was being verified were dropped. A STATUS has them resent at once.
  // It also tells the others which of the NEW-VIEW's batches this replica still needs votes for.
  if (!s.isPrimary || s.executed < s.newViewHigh) s.heartbeatAt = s.now;
  executeReady(s);
  followPrimary(s);
}

/** Returns the summary of a view's initial state that `State.viewStart` holds. */
export function startOf(view: number, { stable, digests }: NewViewPlan): State['viewStart'] {
  return { view, stable: stable.statement.number, digests, keys: digests.map(hashKey) };
}

/** Broadcasts our NEW-VIEW once the write that records the view is durable. */
export function broadcastNewView(s: State): void {
  s.mustBroadcastNewView = false;
  if (s.newView !== null) sendGated(s, 'all', { t: 'NEW-VIEW', newView: s.newView }, s.viewToken);
}
