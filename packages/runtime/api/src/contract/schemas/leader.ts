import type { Schema } from '../operation.ts';
import { choice, count, flag, object, orNull, text } from '../schema.ts';

/** Schemas for the leader of the cluster. */
export const LEADER_SCHEMAS: Readonly<Record<string, Schema>> = {
  Leader: object('The leader, as seen by the responding node.', {
    mode: choice(
      ['movable', 'fixed', 'rotating', 'none'],
      '`movable`, `fixed` if the leader cannot hand over, `rotating` if the members take turns, or `none`.',
    ),
    leader: orNull(text('Node ID of the leader; null if there is none.')),
    term: count('Current term.'),
    self: flag('Whether the responding node is the leader.'),
    successor: orNull(text('The member that a move without a target chooses; null if there is none.')),
  }),
  LeaderTarget: object(
    'The member that should lead.',
    {
      to: {
        type: 'string',
        minLength: 1,
        maxLength: 64,
        description: 'Node ID. The default is the next healthy member.',
      },
    },
    ['to'],
  ),
  LeaderMove: object('A completed move. Both fields are equal if the target was already the leader.', {
    previous: text('Node ID of the former leader.'),
    leader: text('Node ID of the leader.'),
  }),
};
