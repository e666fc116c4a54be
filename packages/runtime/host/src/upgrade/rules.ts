/** @file A member's next step in an upgrade, as a function of what it knows. */
import type { JobStatus, Order } from '@hypersync/base/updater';
import type { UpgradeOutcome, UpgradeStep } from './api.ts';
import { stopped, stoppedInPlace, targetText, type Part } from './part.ts';
import { hasTimedOut, waitingFor } from './progress.ts';
import { isTurnToRevert, mayAdvance, outcomeOf, quoted, type Situation } from './turn.ts';

/** How long an upgrade goes on after a member has withdrawn. The upgrade cannot finish without that member. */
const WITHDRAWAL_SECONDS = 20;
/** How long after the timeout of a step a Byzantine cluster stops waiting for a member to go back. */
const GIVE_UP_SECONDS = 60;

/** Returns the part that this member should store next. */
export function advance(stored: Part, situation: Situation): Part {
  const { self, job, cluster, now } = situation;
  const part = job === null ? stored : { ...stored, step: stepAfterJob(stored, job, situation), warning: job.warning };
  const failure =
    job?.problem == null ? null : `Node "${self}" failed with ${targetText(part.upgrade)}. ${job.problem}`;
  if (part.end !== null) {
    const isUndone = part.end.outcome === 'done' && failure !== null;
    return isUndone ? stoppedInPlace(part, failure, now) : part;
  }
  if (job?.state === 'kept') return stoppedInPlace(part, `Node "${self}" stays as it is. ${job.problem}`, now);
  if (cluster.fingerprint !== part.upgrade.cluster && isFingerprintCurrent(situation))
    return stoppedInPlace(part, 'The mechanism, the feature version or the members changed during the upgrade.', now);
  const reason = failure ?? reasonToStop(part, situation);
  const current = reason === null ? part : stopped(part, reason);
  const next = { ...current, step: ownStep(current, situation) };
  // `hasStoppedAlone` describes the stored part, so a new stop must be stored before it can end the upgrade.
  if (cluster.canAuthorize !== undefined) return next.stop === stored.stop ? endedIfDue(next, situation) : next;
  const outcome = outcomeOf(next, situation);
  return outcome === null ? next : ended(next, outcome, situation);
}

/**
 * Ends an upgrade among members that may be Byzantine. An upgrade in progress holds off the migration that would remove
 * a faulty member, so the others do not wait for that member forever.
 */
function endedIfDue(part: Part, situation: Situation): Part {
  const { timeoutSeconds, soakSeconds } = part.upgrade;
  const isOverdue = part.stop !== null && situation.idleMs > 1000 * (timeoutSeconds + soakSeconds + GIVE_UP_SECONDS);
  const outcome = situation.hasStoppedAlone ? null : outcomeOf(part, situation);
  if (outcome !== null) return ended(part, outcome, situation);
  return isOverdue
    ? stoppedInPlace(part, `Going back was given up. ${waitingFor(part, situation)}`, situation.now)
    : part;
}

/**
 * Ends an upgrade. A member that has lost both its record and its updater's journal believes that it never changed, so
 * the steps alone do not show that every member has gone back.
 */
function ended(part: Part, outcome: UpgradeOutcome, { runsTarget, now }: Situation): Part {
  const changed = (part.upgrade.outdated ?? []).filter(runsTarget);
  if (outcome === 'done' || changed.length === 0) return { ...part, end: { outcome, at: now } };
  return stoppedInPlace(part, `These members still run ${targetText(part.upgrade)}: ${quoted(changed)}.`, now);
}

/** Whether this member's view of the cluster is up to date. A member that is behind may merely have missed an epoch. */
const isFingerprintCurrent = ({ self, cluster }: Situation): boolean => cluster.isReady && cluster.up.includes(self);

/**
 * Returns the step that follows from the updater's journal. This also restores the step of a member whose own record
 * was lost.
 */
function stepAfterJob({ step }: Part, job: JobStatus, { self, cluster, generation }: Situation): UpgradeStep {
  switch (job.state) {
    case 'preparing':
    case 'kept':
      return step;
    case 'prepared':
      return step === 'preparing' ? 'prepared' : step;
    case 'active':
      if (step === 'reverting') return step;
      return generation === job.generation ? 'soaking' : 'restarting';
    case 'confirmed':
      return step === 'reverting' ? step : 'upgraded';
    case 'reverting':
      return 'reverting';
    case 'reverted':
      return step === 'reverted' || (generation === job.previous && cluster.up.includes(self))
        ? 'reverted'
        : 'reverting';
    case 'dropped':
      return 'unchanged';
  }
}

function reasonToStop(part: Part, situation: Situation): string | null {
  const { self, cluster, job, now } = situation;
  const { order, notAfter, timeoutSeconds } = part.upgrade;
  const target = targetText(part.upgrade);
  const hasRestarted = part.step === 'soaking' || part.step === 'upgraded';
  if (hasRestarted && cluster.fault !== null) return `Node "${self}" failed with ${target}. ${cluster.fault}`;
  // Another installation on the host can have a generation with the same number. A node that needed no restart may run
  // the release's contents under another number.
  const hasNewGeneration = job?.generation === situation.generation && job.generation !== job.previous;
  if (hasRestarted && hasNewGeneration && !situation.runsTarget(self))
    return `Node "${self}" does not run ${target} after its restart. Check the restart command of its updater.`;
  const isWaiting = part.step === 'preparing' || part.step === 'prepared';
  if (order[0] === self && isWaiting && notAfter !== null && now > notAfter)
    return 'The maintenance window ended before the first restart.';
  if (situation.withdrawn.size > 0 && situation.idleMs > 1000 * WITHDRAWAL_SECONDS) return waitingFor(part, situation);
  if (!hasTimedOut(part, situation)) return null;
  return `The upgrade made no progress for ${timeoutSeconds} s. ${waitingFor(part, situation)}`;
}

function ownStep(part: Part, situation: Situation): UpgradeStep {
  const { step, stop } = part;
  if (stop === null) return step === 'prepared' && mayAdvance(part, situation) ? 'restarting' : step;
  if (step === 'preparing' || step === 'prepared') {
    // A member that already runs the release may have lost its record, and then only its updater knows its step.
    const isUnsure = situation.job === null && situation.runsTarget(situation.self);
    return isUnsure ? step : 'unchanged';
  }
  if (step === 'restarting' || step === 'soaking') return 'reverting';
  return step === 'upgraded' && isTurnToRevert(part, situation) ? 'reverting' : step;
}

/** Returns what the updater should do for a stored part. */
export function actionFor({ step, end, upgrade }: Part, { job, readyMs }: Situation): Order['action'] {
  // A failed change of tier says nothing about the release, which the hosts go on running.
  if (end !== null) return end.outcome === 'rolled-back' && upgrade.selector.tier === undefined ? 'decline' : 'end';
  switch (step) {
    case 'preparing':
    case 'prepared':
    case 'unchanged':
      return 'prepare';
    case 'restarting':
      return 'activate';
    case 'soaking': {
      const wasRestarted = job === null || job.generation !== job.previous;
      return readyMs > (wasRestarted ? 1000 * upgrade.soakSeconds : 0) ? 'confirm' : 'activate';
    }
    case 'upgraded':
      return 'confirm';
    case 'reverting':
    case 'reverted':
      return 'revert';
  }
}
