import { codes } from '@hypersync/base';
import type { Operation } from '../operation.ts';

const COMMON = { tag: 'cluster', role: 'admin', action: 'access:admin' } as const;
const UNAVAILABLE = [codes.nodeNotReady, codes.nodeNotRunning, codes.unsupportedOperation] as const;
const REFUSED = [
  codes.invalidConfiguration,
  codes.malformedYaml,
  codes.limitExceeded,
  codes.policyLocksOut,
  codes.securitySettingsDiffer,
  codes.securitySettingUnmet,
  codes.policyUnconfined,
] as const;
const BODY = { schema: 'SecurityChange', example: { settings: { audit: { writes: ['tenants/'] } } } } as const;

/** Operations on the access policy, the audit requirements and the other security settings. */
export const SECURITY = {
  getSecuritySettings: {
    ...COMMON,
    method: 'GET',
    path: '/v1/cluster/security',
    summary: 'Get the security settings in force, including the access policy',
    answers: { 200: { description: 'The settings, and who decides them.', schema: 'SecurityState' } },
    errors: UNAVAILABLE,
  },
  getCredentials: {
    ...COMMON,
    method: 'GET',
    path: '/v1/cluster/credentials',
    summary: "List the keys that the cluster's issuer has certified, and the revocations",
    answers: { 200: { description: 'What this node has recorded.', schema: 'Credentials' } },
    errors: UNAVAILABLE,
  },
  planSecuritySettings: {
    ...COMMON,
    method: 'POST',
    path: '/v1/cluster/security/plan',
    summary: 'Check a change of the security settings without making it',
    body: BODY,
    answers: { 200: { description: 'The settings before and after the change.', schema: 'SecurityPlan' } },
    errors: [...UNAVAILABLE, ...REFUSED],
  },
  changeSecuritySettings: {
    ...COMMON,
    method: 'POST',
    path: '/v1/cluster/security',
    summary: 'End the epoch to change the security settings on all members',
    description:
      "The cluster decides the settings from then on, and ignores each member's files. Like a migration, under a Byzantine mechanism the request must reach members that together hold more than a third of the voting weight. Responds when this node has entered the next epoch.",
    body: BODY,
    idempotent: 'node',
    answers: { 200: { description: 'The epoch in which the cluster now runs.', schema: 'SecurityChanged' } },
    errors: [
      ...UNAVAILABLE,
      ...REFUSED,
      codes.securitySettingsChanged,
      codes.upgradeInProgress,
      codes.requestTimeout,
      codes.operationRejected,
      codes.clusterStopped,
      codes.storageFailed,
      codes.nodeNotInCluster,
      codes.migrationNotPossible,
      codes.migrationCancelled,
    ],
  },
} as const satisfies Readonly<Record<string, Operation>>;
