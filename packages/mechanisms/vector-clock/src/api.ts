import { BYTES_SCHEMA } from '@hypersync/consensus-kit';
import { MECHANISM_FEATURES, type Json, type OperationSpec } from '@hypersync/interface';

const key = { type: 'string', description: 'The key.' };
const context = {
  type: 'string',
  maxLength: 262_144,
  description: 'The context that siblings.get returned for this key. It stands for the values of that read.',
};

function object(properties: Record<string, Json>, required = Object.keys(properties)): Record<string, Json> {
  return { type: 'object', properties, required, additionalProperties: false };
}

export const API: Readonly<Record<string, OperationSpec>> = {
  'siblings.get': {
    summary: 'Returns the concurrent values of a key, and the context with which a write replaces them.',
    access: 'read',
    input: object({ key }),
    output: object({ values: { type: 'array', items: BYTES_SCHEMA, description: 'The concurrent values.' }, context }),
  },
  'siblings.put': {
    summary: 'Writes a value in place of those that the context stands for, or without a context as one more sibling.',
    access: 'write',
    input: object({ key, value: BYTES_SCHEMA, context }, ['key', 'value']),
    output: object({}),
  },
  'siblings.delete': {
    summary: 'Deletes the values that the context stands for, and keeps any others.',
    access: 'delete',
    input: object({ key, context }),
    output: object({ deleted: { type: 'boolean', description: 'Whether a value was deleted.' } }),
    featureVersion: MECHANISM_FEATURES.stateRequests,
  },
};
