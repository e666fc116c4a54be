import type { Input, Micros } from '@hypersync/interface';
import type { State } from '../state.ts';
import { startViewChange } from './view-change-handlers.ts';

/** Handles a `transfer` input. The order of primaries is fixed, so the request cannot name a successor. */
export function resign(s: State, { ticket, to }: Extract<Input<'total-order'>, { t: 'transfer' }>): void {
  s.fx.open(ticket);
  if (to !== null) return s.fx.reject(ticket, 'unsupported');
  if (s.resignation !== null) return s.fx.reject(ticket, 'overloaded');
  if (!s.isPrimary) return s.fx.reject(ticket, 'not-leader', s.primaryOf(s.view));
  const timeout = s.setup.config.viewChangeTimeoutMs * 1000;
  s.resignation = { ticket, leaveAt: s.now + timeout / 8, deadline: s.now + timeout };
}

/** Leaves the view once its batches are executed, and resolves the request once the next view works. */
export function advanceResignation(s: State): void {
  if (s.resignation === null) return;
  const { ticket, leaveAt, deadline } = s.resignation;
  if (mustLeave(s) && (s.executed >= s.assigned || s.now >= leaveAt)) startViewChange(s, s.view + 1, 'handover');
  if (isReplaced(s)) {
    const position = { class: 'total-order', epoch: s.setup.epoch, index: s.ledger.index } as const;
    s.fx.resolve(ticket, { kind: 'committed', position });
  } else if (s.now >= deadline) s.fx.resolve(ticket, { kind: 'unknown' });
  else return;
  s.resignation = null;
}

/** A primary whose view has not started yet starts it first, because backups follow only the primary of their view. */
function mustLeave(s: State): boolean {
  return s.isPrimary && s.active && s.maySign;
}

/** Returns whether another primary has executed a batch of its own, or has nothing to propose. */
function isReplaced(s: State): boolean {
  if (s.isPrimary || !s.active) return false;
  return s.executed > s.newViewHigh || (s.executed === s.newViewHigh && s.pool.size === 0);
}

/** Returns when `advanceResignation` has work to do, or null if no request is pending. */
export function resignationDeadline(s: State): Micros | null {
  if (s.resignation === null) return null;
  return mustLeave(s) ? s.resignation.leaveAt : s.resignation.deadline;
}
