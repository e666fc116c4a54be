/** @file Builds the decision point for security settings. It loads the compliance code only if they need it. */
import {
  DEFAULT_POLICY,
  wrapDecisions,
  type Action,
  type DecisionPoint,
  type Permission,
  type Requester,
} from '@hypersync/access';
import { codes, HyperSyncError } from '@hypersync/base';
import type { AuditLog, SecuritySettings } from '@hypersync/host';

/** A decision point, with the resources that it holds. */
export interface Enforcement extends Disposable {
  readonly point: DecisionPoint;
}

export interface EnforcementDeps {
  readonly audit: AuditLog | null;
  readonly recoveryAdmin?: string | undefined;
}

/** What a client needs to change the policy with `hypersync access apply`. */
export const POLICY_ADMINISTRATION: readonly Action[] = ['access:admin', 'cluster:read'];
const ALL_PERSONAL_DATA: readonly Permission[] = [
  { action: 'personal-data:write', personal: {} },
  { action: 'personal-data:erase', personal: {} },
];
/** The actions that only show the state of the cluster. */
export const DIAGNOSTIC: readonly Action[] = ['cluster:read', 'metrics:read'];

/**
 * Builds the decision point that enforces a policy and the audit requirements.
 *
 * @param policy The text of a policy, or a decision point that the caller keeps open.
 * @throws HS-1007, HS-1008 or HS-1104 if the text is invalid.
 */
export async function buildEnforcement(
  policy: string | DecisionPoint,
  { audit: { whenFull, reads, writes }, personalData }: Omit<SecuritySettings, 'policy'>,
  { audit, recoveryAdmin }: EnforcementDeps,
): Promise<Enforcement> {
  using opened = new DisposableStack();
  let point = typeof policy === 'string' ? await openPolicy(policy, audit, opened) : policy;
  if (personalData) point = guardingRestores(point);
  point = withRecoveryAdmin(point, recoveryAdmin);
  if (audit !== null && whenFull !== 'continue') {
    const { refusingWhenFull } = await import('@hypersync/compliance/audit');
    point = refusingWhenFull(point, audit, whenFull);
  }
  if (audit !== null && reads.length + writes.length > 0) {
    const { KeyAccessLog } = await import('@hypersync/compliance/audit');
    const recorder = opened.adopt(new KeyAccessLog(audit, { reads, writes }), (log) => log.close());
    point = { ...wrapDecisions(point, point.decide.bind(point)), recorder: () => recorder };
  }
  const owned = opened.move();
  return { point, [Symbol.dispose]: () => owned.dispose() };
}

async function openPolicy(text: string, audit: AuditLog | null, opened: DisposableStack): Promise<DecisionPoint> {
  const { AccessController, Policy } = await import('@hypersync/compliance/access');
  const controller = new AccessController(await Policy.parse(text, "the cluster's policy"), { audit });
  opened.defer(() => controller.close());
  return controller;
}

/** Returns the decision point of a node that lacks the cluster's policy. It allows only diagnostics. */
export function withoutPolicy({ recoveryAdmin }: EnforcementDeps): DecisionPoint {
  const closed: DecisionPoint = {
    decide(requester, permissions) {
      if (permissions.every(({ action }) => DIAGNOSTIC.includes(action)))
        return DEFAULT_POLICY.decide(requester, permissions);
      const message = "The node has not put the cluster's security settings in force yet.";
      throw new HyperSyncError(codes.nodeNotReady, message, { details: { retryable: true } });
    },
    allows: () => false,
    onChange: () => () => {},
  };
  return withRecoveryAdmin(closed, recoveryAdmin);
}

/** Makes a restore also require the rights to all personal data, because a restore can replace or delete all of it. */
function guardingRestores(policy: DecisionPoint): DecisionPoint {
  return wrapDecisions(policy, (requester, permissions) => {
    const restores = permissions[0]?.action === 'backup:restore';
    return policy.decide(requester, restores ? [...permissions, ...ALL_PERSONAL_DATA] : permissions);
  });
}

function withRecoveryAdmin(policy: DecisionPoint, client: string | undefined): DecisionPoint {
  if (client === undefined) return policy;
  const isExempt = ({ name, role }: Requester): boolean => name === client && role === 'admin';
  return wrapDecisions(policy, (requester, permissions) =>
    isExempt(requester) && permissions.every(({ action }) => POLICY_ADMINISTRATION.includes(action))
      ? null
      : policy.decide(requester, permissions),
  );
}
