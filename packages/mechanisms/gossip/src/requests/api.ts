import { BYTES_SCHEMA } from '@hypersync/consensus-kit';
import type { Json, OperationSpec } from '@hypersync/interface';

export const MAX_WAIT_MS = 60_000;

const cursor = {
  type: 'string',
  maxLength: 65_536,
  description: 'Stands for the events that were read so far. It is valid at every member.',
};

function object(properties: Record<string, Json>, required = Object.keys(properties)): Record<string, Json> {
  return { type: 'object', properties, required, additionalProperties: false };
}

function objects(description: string): Json {
  return { type: 'array', items: { type: 'object' }, description };
}

export const API: Readonly<Record<string, OperationSpec>> = {
  'members.list': {
    summary: 'Returns the members with their state, as this member sees them.',
    access: 'read',
    input: object({}),
    output: object({ members: objects('Each has an id, a state (alive, suspect, dead or left) and an incarnation.') }),
  },
  'events.publish': {
    summary: 'Stores an event at this member, and spreads it to the others.',
    access: 'write',
    input: object({ value: BYTES_SCHEMA }),
    output: object({}),
  },
  'events.read': {
    summary: 'Returns the next events after a cursor, and gaps for those that are no longer retained.',
    access: 'read',
    input: object(
      {
        cursor,
        from: {
          type: 'string',
          enum: ['start', 'now'],
          description: 'Where to begin without a cursor: start (the default) or now.',
        },
        waitMs: { type: 'integer', minimum: 0, maximum: MAX_WAIT_MS, description: 'How long to wait for an event.' },
      },
      [],
    ),
    output: object({
      events: objects('Each has an id, an origin and a value.'),
      gaps: objects('Each has the origin and the count of missed events. Both are null if they are unknown.'),
      cursor,
    }),
    follows: true,
  },
};
