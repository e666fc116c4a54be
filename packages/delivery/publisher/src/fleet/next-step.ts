import { codes, HyperSyncError } from '@hypersync/base';
import type { Tally } from './tally.ts';

/** How rollouts advance. */
export interface RolloutPolicy {
  /** The percentages to go through, in ascending order. */
  readonly steps: readonly number[];
  /** The least time between two steps. */
  readonly stepMs: number;
  /** The number of distinct licensed customers whose failures halt a rollout. */
  readonly haltAfter: number;
  /**
   * The number of distinct licensed customers who must newly report success at each step.
   * @default 1
   */
  readonly minSuccesses?: number;
}

/** What to do with a rollout. `until` is when a rollout that waits can be widened, and `to` is its next percentage. */
export type NextStep =
  | { readonly action: 'paused' | 'halt' | 'hold' }
  | { readonly action: 'wait'; readonly until: string }
  | { readonly action: 'unconfirmed'; readonly missing: number; readonly awaitedCustomers: readonly string[] }
  | { readonly action: 'widen'; readonly to: number };

interface Progress {
  readonly percent: number;
  readonly paused: boolean;
  readonly changed: string;
}

/** Throws HS-1002 unless the policy is usable. */
export function checkPolicy({ steps, stepMs, haltAfter }: RolloutPolicy): void {
  const isAscending = steps.every((step, i) => Number.isInteger(step) && step > (steps[i - 1] ?? 0) && step <= 100);
  if (steps.length === 0 || !isAscending)
    throw new HyperSyncError(
      codes.invalidUsage,
      '--steps must be ascending whole percentages from 1 to 100, such as 5,25,50,100.',
    );
  if (!Number.isSafeInteger(stepMs) || stepMs < 0)
    throw new HyperSyncError(codes.invalidUsage, '--step-time must be a number and a unit, such as 90m, 24h or 2d.');
  if (!Number.isInteger(haltAfter) || haltAfter < 1)
    throw new HyperSyncError(codes.invalidUsage, '--halt-after must be a number of customers, 1 or more.');
}

/**
 * Decides the next step of a rollout. Reports can only hold a rollout back. A rollout widens only when its step time
 * has passed, and by one step at most.
 */
export function nextStep(rollout: Progress, tally: Tally, policy: RolloutPolicy, now: number): NextStep {
  if (rollout.paused) return { action: 'paused' };
  if (tally.failedCustomers.length >= policy.haltAfter) return { action: 'halt' };
  const to = policy.steps.find((step) => step > rollout.percent);
  // A release for named customers reaches others only when the vendor gives it a percentage.
  if (to === undefined || rollout.percent === 0) return { action: 'hold' };
  const due = Date.parse(rollout.changed) + policy.stepMs;
  if (now < due) return { action: 'wait', until: new Date(due).toISOString() };
  const missing = (policy.minSuccesses ?? 1) - tally.succeededCustomers.length;
  if (missing > 0) return { action: 'unconfirmed', missing, awaitedCustomers: tally.awaitedCustomers };
  return { action: 'widen', to };
}
