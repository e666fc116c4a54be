import { codes } from '@hypersync/base';
import { CURSOR_PATTERN } from '@hypersync/network';
import type { Operation } from '../operation.ts';
import {
  CALL_ERRORS,
  KEY_IN_PATH,
  option,
  positive,
  QUERY,
  READ_ERRORS,
  REVISION,
  SESSION,
} from './store-parameters.ts';

/** Operations on the cluster's data. */
export const DATA = {
  propose: {
    method: 'POST',
    path: '/v1/proposals',
    tag: 'data',
    summary: 'Propose a value and wait for the decision',
    description:
      'With an Idempotency-Key, a total-order mechanism (raft, paxos, pbft, ...) applies a retried request once, even at another node. So does crdt, within its limits. Other mechanisms refuse the header, because they would write the value again.',
    role: 'write',
    action: 'keys:write',
    checksKeys: true,
    body: { schema: 'Proposal', carries: 'value', example: { key: 'color', value: 'blue' } },
    idempotent: 'cluster',
    answers: { 200: { description: 'The proposal was decided.', schema: 'Committed' } },
    errors: [...CALL_ERRORS, codes.writeOutcomeUnknown, codes.stateFull, codes.invalidStoreRequest],
  },
  read: {
    method: 'GET',
    path: '/v1/values/{key}',
    tag: 'data',
    summary: 'Read a key',
    role: 'read',
    action: 'keys:read',
    checksKeys: true,
    conditional: true,
    parameters: { ...KEY_IN_PATH, ...REVISION, ...QUERY, ...SESSION },
    answers: { 200: { description: 'The values of the key; an empty list if it has none.', schema: 'Reading' } },
    errors: READ_ERRORS,
  },
  getSnapshot: {
    method: 'GET',
    path: '/v1/snapshot',
    tag: 'data',
    summary: 'Download a snapshot of all keys and values as of one decision',
    description:
      'The snapshot has one JSON line per key. The last line holds the count and digest of the preceding lines. With `revision`, the response continues an interrupted download: it has no header, may contain empty lines, and its last line covers all entries, including the skipped ones.',
    role: 'admin',
    action: 'backup:read',
    parameters: {
      local: option(
        'Saves the copy of this member, without a quorum. It may lack acknowledged writes, and cannot be resumed. Raft and paxos refuse it.',
      ),
      revision: { in: 'query', description: 'To resume: the `revision` in the first line.', schema: positive() },
      hold: { in: 'query', description: 'To resume: the `hold` in the first line.', schema: positive() },
      skip: {
        in: 'query',
        description: 'To resume: the number of entries already received.',
        schema: { ...positive(), minimum: 0 },
      },
    },
    answers: {
      200: {
        description: 'A snapshot that is at least as recent as the request, unless `local` is set.',
        schema: null,
        type: 'application/x-ndjson',
      },
    },
    errors: [...READ_ERRORS, codes.writeOutcomeUnknown, codes.storageFailed],
  },
  watchDecisions: {
    method: 'GET',
    path: '/v1/decisions',
    tag: 'data',
    summary: 'Stream decisions, starting now or after a given one',
    description:
      'Under total order each decision has an ID, and any node resumes the stream after the `Last-Event-ID` header, which browsers send automatically. If decisions are missing, because the node no longer retains them, the ID is from another cluster or the mechanism has no total order, an `event: gap` gives the position at which the stream continues (`next`). The state includes the missed decisions, so read the keys you need.',
    role: 'read',
    action: 'keys:watch',
    parameters: {
      after: {
        in: 'query',
        description:
          'Resume after this event ID, such as `<epoch>-<index>`. The `Last-Event-ID` header takes precedence.',
        schema: { type: 'string', pattern: CURSOR_PATTERN.source },
        example: '1-1',
      },
      ids: {
        in: 'query',
        description:
          'Form of the event IDs. With `checksum` they are `<epoch>-<index>-<checksum>`, so that an ID from another cluster gives a gap even if this cluster has reached its position. Defaults to `position`.',
        schema: { type: 'string', enum: ['position', 'checksum'] },
        example: 'checksum',
      },
    },
    answers: {
      200: {
        description: 'The decisions, in the order in which this node delivers them.',
        schema: null,
        stream: 'Decision',
        notices: ['DecisionGap', 'StreamLag'],
      },
    },
    errors: [codes.nodeNotReady, codes.rateLimited, codes.nodeNotRunning, codes.nodeNotInCluster],
  },
} as const satisfies Readonly<Record<string, Operation>>;
