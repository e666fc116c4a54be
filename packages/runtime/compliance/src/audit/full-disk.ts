import { codes, HyperSyncError } from '@hypersync/base';
import { ACTIONS, wrapDecisions, type Action, type DecisionPoint } from '@hypersync/access';

/** What a node refuses while its audit log cannot be written, besides the actions that must be logged first. */
export type FullDiskPolicy = 'continue' | 'refuse-writes' | 'refuse-all';

/** The actions that are always allowed, because operators need them to find out what is wrong. */
const DIAGNOSTIC: readonly Action[] = ['cluster:read', 'metrics:read'];

/**
 * Wraps a decision point so that, while the audit log cannot be written, it throws HS-2624 for the actions that
 * `whenFull` refuses.
 */
export function refusingWhenFull(
  policy: DecisionPoint,
  audit: { readonly problem: unknown },
  whenFull: FullDiskPolicy,
): DecisionPoint {
  if (whenFull === 'continue') return policy;
  const isRefused = (action: Action): boolean =>
    whenFull === 'refuse-all' ? !DIAGNOSTIC.includes(action) : ACTIONS[action] !== 'read';
  return wrapDecisions(policy, (requester, permissions) => {
    const denial = policy.decide(requester, permissions);
    if (denial !== null || audit.problem === null || !permissions.some(({ action }) => isRefused(action)))
      return denial;
    throw new HyperSyncError(
      codes.auditUnavailable,
      'This node refuses the request until it can write its audit log.',
      { details: { retryable: true } },
    );
  });
}
