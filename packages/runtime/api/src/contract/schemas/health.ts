import type { Schema } from '../operation.ts';
import { choice, count, flag, list, object, orNull, ref, refOrNull, text } from '../schema.ts';

/** Schemas for a node's judgement of its cluster. */
export const HEALTH_SCHEMAS: Readonly<Record<string, Schema>> = {
  ClusterHealth: object('The judgement that `/readyz`, the metrics and the dashboard also use.', {
    ready: flag('Whether a write sent to this node can commit.'),
    reason: refOrNull('Unreadiness', 'Null if the node is ready.'),
    mayStillFail: { type: 'integer', description: 'How many more members may fail. Negative if the quorum is lost.' },
    members: list(ref('MemberHealth'), 'Sorted by node ID.'),
  }),
  Unreadiness: object('Why a node is not ready.', {
    kind: choice(['removed', 'not-running', 'stalled', 'no-quorum', 'behind', 'waiting'], 'The kind of reason.'),
    message: text('The reason as a sentence.'),
  }),
  MemberHealth: object('The condition of a member.', {
    id: text('Node ID.'),
    address: text('`host:port` for peer connections; empty if it is unknown.'),
    state: choice(['up', 'behind', 'failed', 'unreachable'], 'Only a member that is `up` counts toward the quorum.'),
    problem: orNull(text('Why the member is not up; null if it is.')),
    votingWeight: count('The weight that the mechanism currently gives to the votes of this member.'),
    lag: orNull(count('Decisions or updates that the member lacked at its last report; null if that is not known.')),
    versions: refOrNull('MemberVersions', 'Null if the member has not reported them.'),
  }),
  MemberVersions: object('The software that a member runs.', {
    runtime: text('Runtime version.'),
    plugin: text('Plugin version.'),
  }),
  MigrationReadiness: object('The epoch that a migration leads to.', {
    epoch: count('Number of the target epoch.'),
    mechanism: text('Target mechanism.'),
    members: list(
      object('A member of the target epoch.', {
        id: text('Node ID.'),
        ready: flag('Whether it has passed its preflight checks or, in the `draining` phase, entered the epoch.'),
      }),
      'Sorted by node ID.',
    ),
  }),
};
