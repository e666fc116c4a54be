import { codes } from '@hypersync/base';
import type { Operation } from '../operation.ts';

const UNAVAILABLE = [codes.nodeNotReady, codes.nodeNotRunning] as const;

/** Operations on the leader. Any member answers them. */
export const LEADER = {
  getLeader: {
    method: 'GET',
    path: '/v1/cluster/leader',
    tag: 'cluster',
    summary: 'Get the leader, and whether it can be moved',
    role: 'read',
    action: 'cluster:read',
    answers: { 200: { description: 'The leader, as seen by this node.', schema: 'Leader' } },
    errors: UNAVAILABLE,
  },
  moveLeader: {
    method: 'POST',
    path: '/v1/cluster/leader',
    tag: 'cluster',
    summary: 'Move the leadership to another member',
    description:
      'Responds once the target leads. Under a Byzantine mechanism, send the same request to members that together hold more than a third of the weight within 30 s.',
    role: 'admin',
    action: 'cluster:admin',
    body: { schema: 'LeaderTarget', example: {} },
    idempotent: 'node',
    answers: { 200: { description: 'The former and the new leader.', schema: 'LeaderMove' } },
    errors: [
      ...UNAVAILABLE,
      codes.clusterStopped,
      codes.nodeNotInCluster,
      codes.unsupportedOperation,
      codes.unfitLeader,
      codes.leaderNotMoved,
      codes.tooFewAuthorizers,
      codes.storageFailed,
    ],
  },
} as const satisfies Readonly<Record<string, Operation>>;
