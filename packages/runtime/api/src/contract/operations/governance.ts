import { codes } from '@hypersync/base';
import type { Operation } from '../operation.ts';

const EPOCH = { type: 'integer', minimum: 1, maximum: Number.MAX_SAFE_INTEGER };

/** Operations on stakes and voting weights. */
export const GOVERNANCE = {
  getGovernance: {
    method: 'GET',
    path: '/v1/cluster/governance',
    tag: 'cluster',
    summary: 'Get the stake, reputation and voting weight of each member, the threat level and any forks',
    role: 'read',
    action: 'cluster:read',
    answers: { 200: { description: 'The report, also while governance is off.', schema: 'Governance' } },
    errors: [codes.nodeNotReady, codes.nodeNotRunning],
  },
  getStakeHistory: {
    method: 'GET',
    path: '/v1/cluster/governance/history',
    tag: 'cluster',
    summary: 'List the changes to stakes',
    role: 'read',
    action: 'cluster:read',
    answers: { 200: { description: 'The last 64 changes of each open account.', schema: 'StakeHistory' } },
    errors: [codes.nodeNotReady, codes.nodeNotRunning],
  },
  getConvictionProof: {
    method: 'GET',
    path: '/v1/cluster/governance/proofs/{member}',
    tag: 'cluster',
    summary: 'Get the proof behind a conviction',
    role: 'read',
    action: 'cluster:read',
    parameters: {
      member: {
        in: 'path',
        description: 'ID of the convicted node.',
        schema: { type: 'string', maxLength: 64 },
        example: 'n2',
      },
      epoch: { in: 'query', description: 'The epoch of the conviction. The default is the latest.', schema: EPOCH },
    },
    answers: { 200: { description: 'The conviction and its evidence.', schema: 'ConvictionProof' } },
    errors: [codes.proofNotOnRecord, codes.nodeNotReady, codes.nodeNotRunning],
  },
  getEpochs: {
    method: 'GET',
    path: '/v1/cluster/governance/epochs',
    tag: 'cluster',
    summary: 'List the members, keys and voting weights of past epochs',
    description: 'These verify the certificate of a write offline. They are on record with or without governance.',
    role: 'read',
    action: 'cluster:read',
    parameters: {
      since: {
        in: 'query',
        description: 'The first epoch to list, or the `next` of a page.',
        schema: EPOCH,
        example: 1,
      },
      epoch: { in: 'query', description: 'The only epoch to list, in place of `since`.', schema: EPOCH },
    },
    answers: { 200: { description: 'A page of the record.', schema: 'Epochs' } },
    errors: [codes.epochNotOnRecord, codes.nodeNotReady, codes.nodeNotRunning],
  },
  changeGovernance: {
    method: 'POST',
    path: '/v1/cluster/governance',
    tag: 'cluster',
    summary: 'End the epoch to change governance settings or stakes, or to recompute the voting weights',
    description:
      'Like a migration, the request must reach members that together hold more than a third of the voting weight. Responds when this node has entered the next epoch.',
    role: 'admin',
    action: 'cluster:admin',
    body: { schema: 'GovernanceChange', example: { fromEpoch: 1, stakes: { n1: 5000 } } },
    idempotent: 'node',
    answers: { 200: { description: 'The epoch in which the cluster now runs.', schema: 'Migrated' } },
    errors: [
      codes.governanceUnavailable,
      codes.governanceChangeRefused,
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
