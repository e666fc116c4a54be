import { codes } from '@hypersync/base';
import type { Operation } from '../operation.ts';

const UNAVAILABLE = [codes.nodeNotReady, codes.nodeNotRunning, codes.upgradeNotPossible] as const;
const NOT_A_MEMBER = [codes.clusterStopped, codes.nodeNotInCluster] as const;
const BYZANTINE =
  'Under a Byzantine mechanism, send the same request to members that together hold more than a third of the weight within 30 s.';

/** Operations that upgrade the cluster to another release. Any member answers them. */
export const UPGRADE = {
  getUpgrade: {
    method: 'GET',
    path: '/v1/cluster/upgrade',
    tag: 'cluster',
    summary: 'Get the progress of an upgrade, and the release of each member',
    description:
      'A member that has just restarted may briefly report no upgrade, an older one, or null steps. Compare `id` with that of the upgrade that you follow.',
    role: 'read',
    action: 'cluster:read',
    answers: { 200: { description: 'The latest upgrade, as seen by this node.', schema: 'UpgradeStatus' } },
    errors: UNAVAILABLE,
  },
  planUpgrade: {
    method: 'POST',
    path: '/v1/cluster/upgrade/plan',
    tag: 'cluster',
    summary: 'Plan an upgrade without starting it',
    description: 'Asks every host what it would install, which can take a minute. Changes no installation.',
    role: 'admin',
    action: 'cluster:admin',
    body: { schema: 'UpgradeTarget', example: { channel: 'stable' } },
    answers: { 200: { description: 'The plan, whether or not the upgrade is possible.', schema: 'UpgradePlan' } },
    errors: [...UNAVAILABLE, ...NOT_A_MEMBER, codes.upgradeInProgress, codes.unknownTier],
  },
  startUpgrade: {
    method: 'POST',
    path: '/v1/cluster/upgrade',
    tag: 'cluster',
    summary: 'Start a rolling upgrade of the cluster',
    description: `Plans the upgrade again, which can take a minute, and responds once it has started. It then runs without the caller, and restarts this node too. ${BYZANTINE}`,
    role: 'admin',
    action: 'cluster:admin',
    body: { schema: 'UpgradeRequest', example: { channel: 'stable', expected: 8 } },
    idempotent: 'node',
    answers: { 200: { description: 'The upgrade that has started.', schema: 'UpgradeProgress' } },
    errors: [
      ...UNAVAILABLE,
      ...NOT_A_MEMBER,
      codes.upgradeInProgress,
      codes.unknownTier,
      codes.tooFewAuthorizers,
      codes.storageFailed,
    ],
  },
  abortUpgrade: {
    method: 'POST',
    path: '/v1/cluster/upgrade/abort',
    tag: 'cluster',
    summary: 'Abort the upgrade in progress',
    description: `The members go back to their former release after the response, unless \`keep\` is set. ${BYZANTINE}`,
    role: 'admin',
    action: 'cluster:admin',
    body: { schema: 'UpgradeAbort', example: { keep: false } },
    answers: { 200: { description: 'The upgrade that is being aborted.', schema: 'UpgradeProgress' } },
    errors: [...UNAVAILABLE, codes.noUpgrade, codes.tooFewAuthorizers, codes.storageFailed],
  },
} as const satisfies Readonly<Record<string, Operation>>;
