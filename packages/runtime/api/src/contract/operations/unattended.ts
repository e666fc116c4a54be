import { codes } from '@hypersync/base';
import type { Operation } from '../operation.ts';

/** Operations on the policy of unattended upgrades. */
export const UNATTENDED = {
  getUnattendedUpgrades: {
    method: 'GET',
    path: '/v1/cluster/upgrade/auto',
    tag: 'cluster',
    summary: 'Get the policy of unattended upgrades, its next window and why no upgrade starts',
    role: 'read',
    action: 'cluster:read',
    answers: { 200: { description: 'The report, also while they are off.', schema: 'UnattendedUpgrades' } },
    errors: [codes.nodeNotReady, codes.nodeNotRunning],
  },
  changeUnattendedUpgrades: {
    method: 'POST',
    path: '/v1/cluster/upgrade/auto',
    tag: 'cluster',
    summary: 'End the epoch to set or remove the policy of unattended upgrades',
    description:
      'Like a migration, under a Byzantine mechanism the request must reach members that together hold more than a third of the voting weight. Responds when this node has entered the next epoch.',
    role: 'admin',
    action: 'cluster:admin',
    body: {
      schema: 'UpgradePolicyChange',
      example: {
        policy: {
          channel: 'stable',
          window: { days: ['sat', 'sun'], start: '02:00', minutes: 180, timeZone: 'Europe/Berlin' },
          onRecall: 'now',
          allowDowntime: false,
        },
      },
    },
    idempotent: 'node',
    answers: { 200: { description: 'The epoch in which the cluster now runs.', schema: 'Migrated' } },
    errors: [
      codes.unsupportedOperation,
      codes.upgradeInProgress,
      codes.requestTimeout,
      codes.operationRejected,
      codes.nodeNotRunning,
      codes.clusterStopped,
      codes.storageFailed,
      codes.nodeNotInCluster,
      codes.migrationNotPossible,
      codes.migrationSuperseded,
      codes.migrationCancelled,
      codes.nodeNotReady,
      codes.staleEpoch,
    ],
  },
} as const satisfies Readonly<Record<string, Operation>>;
