/** @file The JSON operations of the mechanism. Their descriptions are the help text. */
import { BYTES_SCHEMA } from '@hypersync/consensus-kit';
import type { Json, OperationSpec } from '@hypersync/interface';
import { FIELD_BYTES, MAX_DEPTH, TYPES } from '../address.ts';

type Fields = Readonly<Record<string, Json>>;

const MAX_CONTEXT_CHARS = 1_048_576;
const MAX_INSERTED_VALUES = 65_536;
const MAX = Number.MAX_SAFE_INTEGER;

const PLACE: Fields = {
  key: { type: 'string', description: 'The key of the object.' },
  path: {
    type: 'array',
    items: { type: 'string', maxLength: FIELD_BYTES },
    maxItems: MAX_DEPTH,
    description: 'The map fields that lead to a nested object.',
  },
};
const CONTEXT_IN = {
  type: 'string',
  maxLength: MAX_CONTEXT_CHARS,
  description: 'The context of the read or edit that this edit is based on. Only what it has seen is removed.',
};
const CONTEXT_OUT = { type: 'string', description: 'The context for the next edit of this key.' };
const element = { type: 'string', maxLength: FIELD_BYTES, description: 'The element.' };
const field = { type: 'string', maxLength: FIELD_BYTES, description: 'The name of the field.' };

function object(required: Fields, optional: Fields = {}): Fields {
  return { type: 'object', properties: { ...required, ...optional }, required: Object.keys(required) };
}

function input(required: Fields, optional: Fields): Fields {
  const properties = { ...PLACE, ...optional, ...required };
  return { type: 'object', properties, required: ['key', ...Object.keys(required)], additionalProperties: false };
}

function edit(access: 'write' | 'delete', summary: string, required: Fields, optional: Fields = {}): OperationSpec {
  return {
    summary,
    access,
    input: input(required, { ...optional, context: CONTEXT_IN }),
    output: object({ context: CONTEXT_OUT }),
  };
}

function integer(minimum: number, description: string): Fields {
  return { type: 'integer', minimum, maximum: MAX, description };
}

function variant(usual: string, other: string): Fields {
  return { type: 'string', enum: [usual, other], description: `The default is the present type, or else ${usual}.` };
}

function insertionIndex(units: string): Fields {
  return { index: integer(0, `The number of ${units} before the insertion. The default is the end.`) };
}

function deletedRange(units: string): Fields {
  return {
    index: integer(0, `The number of ${units} before the first deleted one.`),
    length: integer(1, `The number of ${units} to delete.`),
    context: CONTEXT_IN,
  };
}

/** A key disappears with its last element, so every removal needs the right to delete. */
export const API = {
  'object.get': {
    summary: 'Reads an object of any type, with the context for editing it.',
    access: 'read',
    input: input({}, { contextOnly: { type: 'boolean', description: 'Returns null in place of the value.' } }),
    output: object(
      {
        type: { type: ['string', 'null'], description: 'The data type, or null if there is no object.' },
        value: { description: 'A number, a text, an array, an object or bytes. Of several siblings, it is the last.' },
        context: CONTEXT_OUT,
      },
      {
        siblings: {
          type: 'array',
          items: { type: 'object' },
          description: 'Each {type, value}, if concurrent writes have left several values or types.',
        },
      },
    ),
  },
  'object.repair': edit('delete', 'Keeps one type of a key or field that has several, and removes the others.', {
    keep: { type: 'string', enum: Object.values(TYPES), description: 'The type to keep.' },
  }),
  'counter.add': {
    ...edit(
      'write',
      'Adds to a counter.',
      { amount: integer(-MAX, 'The amount, which may be negative for a pn-counter.') },
      { type: variant('pn-counter', 'g-counter') },
    ),
    output: object({ value: { type: 'integer', description: 'The total at this member.' }, context: CONTEXT_OUT }),
  },
  'set.add': edit('write', 'Adds an element to a set.', { element }),
  'set.remove': edit('delete', 'Removes an element from a set, unless it is added again concurrently.', { element }),
  'map.put': edit('write', 'Writes a value to a field of a map.', { field, value: BYTES_SCHEMA }),
  'map.remove': edit('delete', 'Removes a field of a map, with everything nested in it.', { field }),
  'register.set': edit(
    'write',
    'Writes a register, which keeps the last (lww) or all (mv) of concurrent values.',
    { value: BYTES_SCHEMA },
    { type: variant('lww-register', 'mv-register') },
  ),
  'list.insert': edit(
    'write',
    'Inserts values into a list.',
    {
      values: {
        type: 'array',
        items: BYTES_SCHEMA,
        minItems: 1,
        maxItems: MAX_INSERTED_VALUES,
        description: 'The values, in order.',
      },
    },
    insertionIndex('values'),
  ),
  'list.delete': edit('delete', 'Deletes values that a read has seen from a list.', deletedRange('values')),
  'text.insert': edit(
    'write',
    'Inserts characters into a text.',
    { text: { type: 'string', minLength: 1, description: 'The characters.' } },
    insertionIndex('UTF-16 code units'),
  ),
  'text.delete': edit(
    'delete',
    'Deletes characters that a read has seen from a text.',
    deletedRange('UTF-16 code units'),
  ),
} as const satisfies Readonly<Record<string, OperationSpec>>;
