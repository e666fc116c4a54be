import type { Schema } from '../operation.ts';
import { choice, list, object, orNull, ref, text } from '../schema.ts';

/** Schemas for the ID of the cluster, and for peers that are not who they claim to be. */
export const IDENTITY_SCHEMAS: Readonly<Record<string, Schema>> = {
  Identity: object('The identity of the cluster and its members.', {
    clusterId: orNull(text('The random ID; null until the cluster is founded.')),
    waiting: orNull(text('If this node has lost its data, why it has not rejoined yet and what to do.')),
    withoutData: list(text('Node ID.'), 'The connected members that have lost their data.'),
    alarms: list(ref('IdentityAlarm'), 'The peers that are not who they should be.'),
  }),
  IdentityAlarm: object('A peer belongs to another cluster, runs twice, or claims an epoch without proof.', {
    kind: choice(['foreign-cluster', 'duplicate-member', 'unproven-epoch'], 'The kind of alarm.'),
    peer: text('The name of the peer.'),
    message: text('What is wrong, and what to do.'),
  }),
};
