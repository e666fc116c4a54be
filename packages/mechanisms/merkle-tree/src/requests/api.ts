import { BYTES_SCHEMA, bytesToJson, type Rejection } from '@hypersync/consensus-kit';
import type { CallRequest, Json, OperationSpec } from '@hypersync/interface';
import type { KeyedSet } from '../keyed-set.ts';
import { proveKey } from '../verification/key-prover.ts';
import { keyRejection } from './admission.ts';

type Fields = Readonly<Record<string, Json>>;

function object(properties: Fields, required = Object.keys(properties)): Fields {
  return { type: 'object', properties, required, additionalProperties: false };
}

const root = { type: 'string', description: "The root hash of this member's tree, as 64 hex digits." };
const proven = object(
  {
    root,
    found: { type: 'boolean', description: 'Whether the key has a value.' },
    value: BYTES_SCHEMA,
    proof: {
      type: ['object', 'null'],
      description: 'The proof to verify against a trusted root. It is null if only tree.absence can give one.',
    },
  },
  ['root', 'found', 'proof'],
);

export const API: Readonly<Record<string, OperationSpec>> = {
  'tree.root': {
    summary: 'Returns the root hash, which is equal on members that have the same writes.',
    access: 'read',
    input: object({}),
    output: object({ root }),
  },
  'tree.prove': {
    summary: 'Proves the value of a key or its recent deletion, and reveals only hashes of other rows.',
    access: 'read',
    input: object({ key: { type: 'string', description: 'The key.' } }),
    output: proven,
  },
  'tree.absence': {
    summary: 'Proves that a key has no value by revealing its neighbors, or else proves its value.',
    access: 'read',
    input: object({ of: { type: 'string', description: 'The key. The caller needs the right to read all keys.' } }),
    output: proven,
  },
};

/** Runs one of the operations in `API`. Returns its output, or the reason to reject it. */
export function call(set: KeyedSet, { name, input }: CallRequest): Fields | Rejection {
  if (!Object.hasOwn(API, name)) return 'unsupported';
  if (name === 'tree.root') return { root: set.root() };
  const revealsNeighbors = name === 'tree.absence';
  const key = input[revealsNeighbors ? 'of' : 'key'];
  if (typeof key !== 'string') return 'invalid';
  const badKey = keyRejection(key);
  if (badKey !== null) return badKey;

  const row = set.find(key);
  const proof = row !== undefined || revealsNeighbors ? proveKey(set.tree, key) : null;
  if (row?.kind !== 'value') return { root: set.root(), found: false, proof };
  return { root: set.root(), found: true, value: bytesToJson(row.value), proof };
}
