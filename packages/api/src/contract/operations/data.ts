import { codes, LIMITS } from '@hypersync/base';
import type { Operation } from '../operation.ts';

const CALL_ERRORS = [
  codes.limitExceeded,
  codes.requestTimeout,
  codes.operationRejected,
  codes.unsupportedOperation,
  codes.nodeNotRunning,
  codes.clusterStopped,
  codes.nodeNotInCluster,
  codes.nodeNotReady,
] as const;

/** What the cluster holds. */
export const DATA = {
  propose: {
    method: 'POST',
    path: '/v1/proposals',
    tag: 'data',
    summary: 'Have the cluster decide a value',
    description:
      'With an Idempotency-Key a repetition takes effect once where the mechanism has one order of all operations (raft, paxos, pbft, ...), also at another node. Elsewhere it may write the same value again, over what came in between.',
    role: 'write',
    body: { schema: 'Proposal', example: { key: 'color', value: 'blue' } },
    idempotent: 'cluster',
    answers: { 200: { description: 'Decided.', schema: 'Committed' } },
    errors: [...CALL_ERRORS, codes.writeOutcomeUnknown, codes.stateFull],
  },
  read: {
    method: 'GET',
    path: '/v1/values/{key}',
    tag: 'data',
    summary: 'What a key holds',
    role: 'read',
    parameters: {
      key: {
        in: 'path',
        description: 'The key.',
        schema: { type: 'string', maxLength: LIMITS.keyBytes },
        example: 'color',
      },
      level: {
        in: 'query',
        description: 'How fresh the answer is; default: the strongest that the mechanism has.',
        schema: { type: 'string', enum: ['linearizable', 'lease', 'sequential', 'causal', 'eventual'] },
        example: 'linearizable',
      },
      timeoutMs: {
        in: 'query',
        description: 'For all attempts together; default 10,000.',
        schema: { type: 'integer', minimum: 1, maximum: 60_000 },
        example: 2000,
      },
    },
    answers: { 200: { description: 'Also for a key that holds nothing.', schema: 'Reading' } },
    errors: CALL_ERRORS,
  },
  getSnapshot: {
    method: 'GET',
    path: '/v1/snapshot',
    tag: 'data',
    summary: 'Everything that the cluster holds, as of one decision',
    description: 'A line of JSON for each key; the last line counts and digests all before it.',
    role: 'admin',
    answers: { 200: { description: 'No older than the request.', schema: null, type: 'application/x-ndjson' } },
    errors: [...CALL_ERRORS, codes.storageFailed],
  },
  watchDecisions: {
    method: 'GET',
    path: '/v1/decisions',
    tag: 'data',
    summary: 'Every decision from now on, or after one',
    description:
      'In a total order each decision has an id, and a stream goes on after `Last-Event-ID`, as browsers send it, at any node. Where decisions are missing, because the node does not keep them any more or has no order of them, `event: gap` says from where it goes on (`next`): read what you need, the state holds them.',
    role: 'read',
    parameters: {
      after: {
        in: 'query',
        description: 'Id of a decision, `<epoch>-<index>`: the same as `Last-Event-ID`, which counts more.',
        schema: { type: 'string', pattern: '^\\d{1,15}-\\d{1,15}$' },
        example: '1-1',
      },
    },
    answers: { 200: { description: 'As this node delivers them.', schema: null, stream: 'Decision' } },
    errors: [codes.nodeNotReady, codes.rateLimited, codes.nodeNotRunning],
  },
} as const satisfies Readonly<Record<string, Operation>>;
